import { expect, it } from 'vitest';
import { parseDatabaseAddress } from '../../../../../src/formats/database-setup/index.ts';
import { readAddress as readStored } from '../../../../../src/plugins/engines/database/mongodb/address.ts';
import {
  readStatement,
  writeConcernOf,
} from '../../../../../src/plugins/engines/database/mongodb/documents.ts';
import { mongodb } from '../../../../../src/plugins/engines/database/mongodb/mongodb.ts';
import { detailsOf } from '../details.ts';

const readAddress = (text: string) => ({
  ...readStored(text),
  login: mongodb.read(detailsOf(text)).login,
});
const withoutPassword = (text: string) => mongodb.read(detailsOf(text)).details.connectionUrl;

it('an address lists servers, a database and options, and those for applications are ignored', () => {
  const text =
    'mongodb://{{username}}:{{password}}@A.example,[::1]:1/shop?ssl=true&retryWrites=true';
  expect(readAddress(text)).toEqual({
    isSrv: false,
    hosts: [
      { host: 'a.example', port: 27_017 },
      { host: '::1', port: 1 },
    ],
    database: 'shop',
    options: { tls: 'true' },
    login: {},
  });
});

it.each([
  'db.example/?authMechanism=MONGODB-AWS',
  'db.example/?AUTHMECHANISM=MONGODB%2DOIDC',
  'db.example/?authMechanism=GSSAPI',
  'db.example/?authMechanismProperties=ENVIRONMENT:azure',
  'db.example/?tlsCAFile=ca.pem',
  'db.example/?tlsCertificateKeyFile=key.pem',
  'db.example/?proxyHost=proxy.example',
  'db.example/?constructor=1',
  'db.example/?w=0',
  '%2Ftmp%2Fown.sock',
  'own.sock',
  'db.example:0',
])('%s never reaches the driver, and the error has no password', (rest) => {
  const read = () => readAddress(`mongodb://ana:hunter2@${rest}`);
  expect(read).toThrow(/connection_url/);
  expect(read).not.toThrow(/hunter2/);
});

it('a password in the address is taken out, and the stored address then has none', () => {
  const text = 'mongodb://ana:a%40b@c@db.example/shop?appName=a@b';
  expect(readAddress(text).login).toEqual({ username: 'ana', password: 'a@b@c' });
  expect(withoutPassword(text)).toBe('mongodb://ana:*****@db.example/shop?appName=a@b');
  expect(readAddress(withoutPassword(text)).login).toEqual({ username: 'ana' });
});

it("a statement's roles are in its database unless they name another, and unknown fields are refused", () => {
  const read = (text: string) => readStatement('creation_statements', [text]);
  expect(read('{"DB": "a", "roles": [{"role": "r"}, "s", {"role": "t", "db": "b"}]}')).toEqual({
    db: 'a',
    roles: [
      { role: 'r', db: 'a' },
      { role: 's', db: 'a' },
      { role: 't', db: 'b' },
    ],
  });
  expect(() => read('{"roles": ["r"], "authenticationRestrictions": []}')).toThrow('one JSON');
});

it("a majority must have each write, unless Vault's write_concern or the address says otherwise", () => {
  const concern = (text: string, query = '') =>
    writeConcernOf(text, readAddress(`mongodb://db.example/?${query}`));
  expect(concern('')).toEqual({ w: 'majority', wtimeout: 10_000, j: true });
  expect(concern('', 'w=2&journal=false')).toMatchObject({ w: 2, j: false });
  expect(concern(btoa('{"W": 3, "wtimeout": 5}'), 'w=2')).toEqual({ w: 3, wtimeout: 5, j: true });
  expect(() => concern('majority')).toThrow('write_concern must look like');
});

it('`database connect` takes several servers, requires TLS of remote ones, and refuses the admin database', () => {
  expect(parseDatabaseAddress('mongodb://ana@127.0.0.1:1,b.example:2/shop')).toMatchObject({
    username: 'ana',
    settings: {
      connectionUrl:
        'mongodb://{{username}}:{{password}}@127.0.0.1:1,b.example:2/shop?tls=true&authSource=admin',
    },
  });
  expect(parseDatabaseAddress('mongodb://ana@db.example/admin')).toHaveProperty('problem');
  expect(parseDatabaseAddress('mongodb://ana:b@a.example,b.example/shop')).toHaveProperty(
    'problem',
  );
});
