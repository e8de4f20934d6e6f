import type { Payload } from '../../../lib/index.ts';
import type { MessageOf, MessageSpec } from '../../../vault/index.ts';
import { flag } from '../common-fields.ts';

const text = (about: string, max = 4096) => ({ type: 'string', max, about }) as const;
const pem = (about: string) => text(about, 65_536);
const count = (about: string) => ({ type: 'uint32', about }) as const;

/** The value of `maxIdleConnections` for none: each connection is closed after use. */
export const NO_IDLE = 0xff_ff_ff_ff;

/** Where a database is and how to reach it. Each kind of database supports some of these fields. */
export const detailFields = {
  connectionUrl: {
    ...text(
      'Address, such as "postgresql://{{username}}:{{password}}@db.example:5432/app" or "{{username}}:{{password}}@tcp(db.example:3306)/"',
    ),
    address: 'driver',
  },
  host: {
    ...text('Hosts of all servers, separated by commas: "a.example,b.example:6380" (Redis)'),
    address: 'driver',
    inRules: { isCommaList: true },
  },
  port: count('Port of the servers (Redis)'),
  tls: flag('Use TLS, as is done anyway for remote servers (Redis)'),
  insecureTls: flag("Don't verify the certificate; without tls, don't use TLS at all (Redis)"),
  caCert: pem('CA certificate of the server, in PEM (Redis)'),
  tlsCa: pem('CA certificate of the server, in PEM'),
  tlsCertificate: pem("The vault's client certificate, in PEM (PostgreSQL)"),
  tlsServerName: text('The required name in its certificate (MySQL)'),
  tlsSkipVerify: flag("Don't verify the certificate (MySQL)"),
  maxOpenConnections: count('Maximum number of connections; 0: 4'),
  maxIdleConnections: {
    ...count(`Maximum number of idle connections; 0: the same; ${NO_IDLE}: none`),
    httpOff: NO_IDLE,
  },
  maxConnectionLifetimeMs: { type: 'uint64', about: 'Maximum lifetime; 0: unlimited' },
  usernameTemplate: text('Template for usernames; "": the default'),
  disableEscaping: flag('Put the name and password into the URL without escaping'),
  passwordAuthentication: text('"password" or "scram-sha-256" (PostgreSQL)'),
  writeConcern: text('How many servers must have a change, in JSON; "": a majority (MongoDB)'),
} as const satisfies MessageSpec;

/** The connection details that are stored, but never returned. */
export const secretFields = {
  privateKey: {
    ...pem('The key of the client certificate, in PEM (PostgreSQL)'),
    sensitive: true,
  },
  tlsCertificateKey: {
    ...pem("The vault's client certificate and its key, in PEM (MySQL, MongoDB)"),
    sensitive: true,
  },
} as const satisfies MessageSpec;

export type Details = MessageOf<typeof detailFields> &
  MessageOf<typeof secretFields> & {
    /** The address as it was written, if `connectionUrl` spells it out. */
    readonly writtenUrl?: string;
    /** For an external plug-in: its version, and all its settings but the login, by their names in Vault's API. */
    readonly external?: { readonly version: string; readonly settings: Payload };
  };

export function writtenUrlOf({ writtenUrl, connectionUrl }: Details): string {
  return writtenUrl ?? connectionUrl;
}

/** The name of a detail in Vault's API. */
export function settingName(field: string): string {
  return field.replace(/Ms$/, '').replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
