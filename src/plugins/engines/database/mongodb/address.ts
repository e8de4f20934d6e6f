import { areLocal } from '../../../../formats/database-setup/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import type { Login } from '../../../account-rotation/index.ts';
import { decodeUrlPart, loginOf, MASK } from '../addresses.ts';
import type { Details } from '../connection-fields.ts';

export interface MongoHost {
  readonly host: string;
  readonly port: number;
}

/** The parsed `connection_url`. */
export interface MongoAddress {
  /** Whether the only host is a name whose SRV records list the servers. */
  readonly isSrv: boolean;
  readonly hosts: readonly MongoHost[];
  /** The database in the path; "" for none. */
  readonly database: string;
  /** The options for the driver, by their names in lower case. */
  readonly options: Readonly<Record<string, string>>;
  /** The login, if the address contains one instead of "{{username}}" and "{{password}}". */
  readonly login: Partial<Login>;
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
const FORM = /^mongodb(\+srv)?:\/\/(?:([^/?]*)@)?([^/?#@]+)(?:\/([^/?#@]*))?(?:\?([^#]*))?$/;

/** @throws StrongroomError `request.invalid` without the address, which may contain a password. */
export function readAddress(text: string): MongoAddress {
  if (text.trim() === '') throw invalidRequest('connection_url cannot be empty');
  const [, srv, login = '', list = '', database = '', query = ''] =
    FORM.exec(text.trim()) ?? refuse();
  const hosts = list.split(',').map(hostOf);
  if (hosts.length > HOSTS_MAX)
    throw invalidRequest(`connection_url may list at most ${HOSTS_MAX} servers`);
  if (srv !== undefined && /[,:]/.test(list))
    throw invalidRequest('connection_url with mongodb+srv:// must have one name, and no port');
  return {
    isSrv: srv !== undefined,
    hosts,
    database: decodeUrlPart(database),
    options: optionsIn(query),
    login: loginOf(login),
  };
}

/** The address without its password. */
export function withoutPassword(text: string): string {
  if (readAddress(text).login.password === undefined) return text;
  return text.trim().replace(/^([^/]+\/\/[^:]*:)[^/?]*@/, `$1${MASK}@`);
}

export function endpointOf({ host, port }: MongoHost): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Whether TLS is on only because a server is remote. The commands that manage users contain their passwords. */
export function isTlsImplied({ isSrv, hosts, options }: MongoAddress): boolean {
  return options['tls'] === undefined && (isSrv || !areLocal(hosts.map(({ host }) => host)));
}

/** The TLS mode, in the words of PostgreSQL's `sslmode`. Certificates in the settings enable TLS, as in Vault. */
export function tlsOf({ tlsCa, tlsCertificateKey }: Details, address: MongoAddress) {
  const isOn = (name: string) => address.options[name] === 'true';
  const isEncrypted = isOn('tls') || isTlsImplied(address);
  if (!isEncrypted && tlsCa === '' && tlsCertificateKey === '') return 'disable';
  if (isOn('tlsinsecure') || isOn('tlsallowinvalidcertificates')) return 'require';
  return isOn('tlsallowinvalidhostnames') ? 'verify-ca' : 'verify-full';
}

export function hostOf(text: string): MongoHost {
  const [, host = '', port = ''] = /^(\[[\da-f:.]+\]|[\w.-]+)(?::(\d+))?$/i.exec(text) ?? refuse();
  const number = Number(port || PORT);
  // The driver takes a name that ends with ".sock" for a socket on the node's own machine.
  if (number < 1 || number > 65_535 || /\.sock$/i.test(host)) refuse();
  return { host: host.replace(/^\[|\]$/g, '').toLowerCase(), port: number };
}

export function optionsIn(query: string): Readonly<Record<string, string>> {
  const options: Record<string, string> = {};
  for (const pair of query.split('&').filter((parameter) => parameter !== '')) {
    const [, written = '', value = ''] = /^(\w{1,64})=(.*)$/s.exec(pair) ?? refuse();
    const name = written.toLowerCase().replace(/^ssl$/, 'tls');
    if (IGNORED.has(name)) continue;
    if (!Object.hasOwn(OPTIONS, name))
      throw invalidRequest(
        `connection_url does not support the option ${written}; certificates are set with tls_ca and tls_certificate_key`,
      );
    options[name] = decodeUrlPart(value);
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
