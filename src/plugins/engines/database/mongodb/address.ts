import {
  areLocal,
  type ConnectionString,
  type Parameter,
  percentDecoded,
  readServers,
  readUrl,
  type Server,
} from '../../../../formats/connection-strings/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import type { Details } from '../connection-fields.ts';

/** The parsed `connection_url`. */
export interface MongoAddress {
  /** Whether the only host is a name whose SRV records list the servers. */
  readonly isSrv: boolean;
  readonly hosts: readonly Server[];
  /** The database in the path; "" for none. */
  readonly database: string;
  /** The options for the driver, by their names in lower case. */
  readonly options: Readonly<Record<string, string>>;
}

const PORT = 27_017;
export const HOSTS_MAX = 50;
const FLAG = /^(?:true|false)$/;
const NAME = /^[^\0]{1,128}$/;
/**
 * The only options that reach the driver, with their values. Others would let it read the node's files (`tlsCAFile`),
 * use a proxy, or log in with the node's own cloud identity from a metadata service (`MONGODB-AWS`, `MONGODB-OIDC`).
 */
const OPTIONS: Readonly<Record<string, RegExp>> = {
  appname: NAME,
  authmechanism: /^(?:SCRAM-SHA-1|SCRAM-SHA-256|MONGODB-X509)$/,
  authsource: NAME,
  directconnection: FLAG,
  journal: FLAG,
  loadbalanced: FLAG,
  replicaset: NAME,
  tls: FLAG,
  tlsallowinvalidcertificates: FLAG,
  tlsallowinvalidhostnames: FLAG,
  tlsinsecure: FLAG,
  w: /^(?!0+$)[\w-]{1,64}$/,
  wtimeoutms: /^\d{1,9}$/,
};
/** Options that tune an application's connections. The vault has its own settings for those that matter. */
export const IGNORED = new Set(
  `compressors connecttimeoutms heartbeatfrequencyms localthresholdms maxconnecting maxidletimems maxpoolsize
  maxstalenessseconds minpoolsize readconcernlevel readpreference readpreferencetags retryreads retrywrites
  serverselectiontimeoutms sockettimeoutms timeoutms waitqueuetimeoutms zlibcompressionlevel`.split(
    /\s+/,
  ),
);

/** @throws StrongroomError `request.invalid` without the address, which may contain a password. */
export function readAddress(text: string): MongoAddress {
  const { scheme, hosts: list, database = '', parameters } = partsOf(text);
  const isSrv = scheme === 'mongodb+srv';
  const hosts = list.split(',').map(hostOf);
  if (hosts.length > HOSTS_MAX)
    throw invalidRequest(`connection_url may list at most ${HOSTS_MAX} servers`);
  if (isSrv && /[,:]/.test(list))
    throw invalidRequest('connection_url with mongodb+srv:// must have one name, and no port');
  return { isSrv, hosts, database: percentDecoded(database), options: optionsIn(parameters) };
}

/** MongoDB's drivers require escapes for all delimiters. @throws StrongroomError `request.invalid` */
export function partsOf(text: string): ConnectionString {
  if (text.trim() === '') throw invalidRequest('connection_url cannot be empty');
  const parts = readUrl(text) ?? refuse();
  const { scheme, username = '', database = '', parameters } = parts;
  const hasDelimiters =
    /[/?]/.test(username) ||
    /[/#@]/.test(database) ||
    parameters.some(({ value }) => value.includes('#'));
  return /^mongodb(?:\+srv)?$/.test(scheme) && !hasDelimiters ? parts : refuse();
}

/** Whether TLS is on only because a server is remote. The commands that manage users contain their passwords. */
export function isTlsImplied({ isSrv, hosts, options }: MongoAddress): boolean {
  return options['tls'] === undefined && (isSrv || !areLocal(hosts));
}

/** The TLS mode, in the words of PostgreSQL's `sslmode`. Certificates in the settings enable TLS, as in Vault. */
export function tlsOf({ tlsCa, tlsCertificateKey }: Details, address: MongoAddress) {
  const isOn = (name: string) => address.options[name] === 'true';
  const isEncrypted = isOn('tls') || isTlsImplied(address);
  if (!isEncrypted && tlsCa === '' && tlsCertificateKey === '') return 'disable';
  if (isOn('tlsinsecure') || isOn('tlsallowinvalidcertificates')) return 'require';
  return isOn('tlsallowinvalidhostnames') ? 'verify-ca' : 'verify-full';
}

export function hostOf(text: string): Server {
  const [server, ...others] = readServers(text, PORT) ?? [];
  // The driver takes a name that ends with ".sock" for a socket on the node's own machine.
  const isHost = /^(?:\[[\da-f:.]+\]|[\w.-]+(?<!\.sock))(?::|$)/i.test(text) && !/\s/.test(text);
  if (server === undefined || others.length > 0 || !isHost) return refuse();
  return { host: server.host.toLowerCase(), port: server.port };
}

export function optionsIn(parameters: readonly Parameter[]): Readonly<Record<string, string>> {
  const options: Record<string, string> = {};
  for (const { name: written, head, value } of parameters.filter((one) => one.head !== '')) {
    if (!/^\w{1,64}=$/.test(head)) refuse();
    const name = written.toLowerCase().replace(/^ssl$/, 'tls');
    if (IGNORED.has(name)) continue;
    if (!Object.hasOwn(OPTIONS, name))
      throw invalidRequest(
        `connection_url does not support the option ${written}; certificates are set with tls_ca and tls_certificate_key`,
      );
    options[name] = percentDecoded(value);
    if (OPTIONS[name]?.test(options[name]) !== true)
      throw invalidRequest(
        name === 'authmechanism'
          ? 'authMechanism in connection_url must be SCRAM-SHA-256, SCRAM-SHA-1 or MONGODB-X509'
          : `connection_url has an invalid value for ${written}`,
      );
  }
  return options;
}

function refuse(): never {
  throw invalidRequest(
    'connection_url must look like "mongodb://{{username}}:{{password}}@a.example:27017,b.example:27017/admin?tls=true"',
  );
}
