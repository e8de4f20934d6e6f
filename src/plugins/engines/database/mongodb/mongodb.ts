import { endpointOf } from '../../../../formats/connection-strings/index.ts';
import { readWritten } from '../addresses.ts';
import type { DatabaseKind } from '../database-kind.ts';
import { IGNORED, isTlsImplied, partsOf, readAddress, tlsOf } from './address.ts';
import { writeConcernOf } from './documents.ts';

/** The database kind for MongoDB, from release 4.2. */
export const mongodb: DatabaseKind = {
  plugins: ['mongodb-database-plugin'],
  takes: [
    'connectionUrl',
    'writeConcern',
    'tlsCa',
    'tlsCertificateKey',
    'maxOpenConnections',
    'usernameTemplate',
    'disableEscaping',
  ],
  usernames: {
    template:
      '{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 15) (.RoleName | truncate 15) (random 20) (unix_time) | replace "." "-" | truncate 100 }}',
    lengthMax: 100,
  },
  read(details) {
    const read = readWritten(details, partsOf(details.connectionUrl), IGNORED);
    writeConcernOf(details.writeConcern, readAddress(details.connectionUrl));
    return read;
  },
  plaintextOption: ({ connectionUrl, tlsCa, tlsCertificateKey }) =>
    tlsCa + tlsCertificateKey === '' && isTlsImplied(readAddress(connectionUrl))
      ? 'tls=false in connection_url'
      : undefined,
  namesMembers: true,
  endpoints: ({ connectionUrl }) => readAddress(connectionUrl).hosts.map(endpointOf),
  clientSettings(details) {
    const address = readAddress(details.connectionUrl);
    const kind = address.isSrv ? 'mongodb+srv' : 'mongodb';
    return { kind, database: address.database, tls: tlsOf(details, address) };
  },
  async open(settings) {
    const { MongoDatabase } = await import('./mongo-database.ts');
    return new MongoDatabase(settings);
  },
};
