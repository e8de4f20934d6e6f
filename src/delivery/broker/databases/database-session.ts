import type { Socket } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import {
  type BrokerAccess,
  type BrokeredService,
  databaseAddress,
} from '../../../formats/broker-rules/index.ts';
import { areLocal } from '../../../formats/connection-strings/index.ts';
import { invalidRequest, serverNameOf } from '../../../lib/index.ts';
import { fieldOf } from '../insertion/credential-fields.ts';
import type { OutsideServers } from '../proxy/outside-servers.ts';
import { Refusal, unreachable } from '../proxy/refusal.ts';
import { authorityOf } from '../proxy/request-address.ts';

/** A database service and the program that uses it. */
export interface DatabaseTarget {
  readonly service: BrokeredService;
  readonly access: BrokerAccess;
  readonly servers: OutsideServers;
  readonly host: string;
  readonly port: number;
}

/** @throws StrongroomError `request.invalid` */
export async function databaseTarget(
  name: string,
  access: BrokerAccess,
  servers: OutsideServers,
): Promise<DatabaseTarget> {
  const service = (await access.services()).find(
    (brokeredService) => brokeredService.name === name,
  );
  if (service === undefined || service.kind === 'http')
    throw invalidRequest(`Cannot listen for "${name}": there is no database service of this name`);
  const address = databaseAddress(service);
  if (address === undefined)
    throw invalidRequest(`Cannot listen for "${name}": the service has no valid host`);
  return { service, access, servers, ...address };
}

/** A login that the program may use for one session. */
export interface DatabaseLogin {
  readonly username: string;
  readonly password: string;
  /** Records whether the server has accepted it. */
  readonly answered: (isAccepted: boolean) => void;
}

/** Checks that the program may connect to the database, and returns the login for it. */
export async function databaseLogin(
  { access, service, ...target }: DatabaseTarget,
  database: string,
  signal: AbortSignal,
): Promise<DatabaseLogin> {
  const credential = service.credentials.find(({ insertion }) => insertion === 'login');
  if (credential === undefined)
    throw new Refusal(502, `The service "${service.name}" has no login`);
  const host = authorityOf({ ...target, isSecure: true });
  const path = `/${encodeURIComponent(database)}`;
  const id = await access.use({ service: service.name, method: 'CONNECT', host, path }, signal);
  const fields = await access.fieldsOf(service.name, credential.secret);
  const ready = { credential, fields };
  return {
    username: fieldOf(ready, 'username'),
    password: fieldOf(ready, 'password'),
    answered: (isAccepted) => access.finished(id, isAccepted ? 200 : 401),
  };
}

export async function connectToServer(target: DatabaseTarget): Promise<Socket> {
  const { servers, host, port } = target;
  try {
    return await servers.connectStraight({ host, port }, { isNamed: true });
  } catch (error) {
    throw unreachable(`${host}:${port}`, error);
  }
}

/** Begins TLS. A service's own CA replaces the usual ones. */
export async function secured(socket: Socket, target: DatabaseTarget): Promise<TLSSocket> {
  const { service, servers, host } = target;
  // Bytes that arrived before the handshake could have been injected by an attacker.
  if (socket.readableLength > 0) throw new Refusal(502, 'The database sends data before TLS');
  const secure = connectTls({
    socket,
    servername: serverNameOf(host),
    host: host.replace(/^\[(.*)\]$/, '$1'),
    ...(service.caCert === '' ? { secureContext: servers.usualContext() } : { ca: service.caCert }),
    rejectUnauthorized: needsVerification(target),
  });
  await new Promise<void>((resolve, reject) => {
    secure.once('secureConnect', resolve);
    secure.once('error', (error) => reject(unreachable(`${host}:${target.port}`, error)));
  });
  return secure;
}

/** Call this if the server offers no TLS. @throws Refusal */
export function requirePlaintextAllowed(target: DatabaseTarget): void {
  if (needsVerification(target))
    throw new Refusal(
      502,
      'The database offers no TLS, which is required if it is on another machine or the service has a CA certificate',
    );
}

function needsVerification({ service, host }: DatabaseTarget): boolean {
  return service.caCert !== '' || !areLocal([{ host }]);
}
