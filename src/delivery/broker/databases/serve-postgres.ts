import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { joinConnections } from '../proxy/join-connections.ts';
import { Refusal } from '../proxy/refusal.ts';
import {
  connectToServer,
  type DatabaseTarget,
  databaseLogin,
  requirePlaintextAllowed,
  secured,
} from './database-session.ts';
import { logIn } from './postgres-login.ts';
import {
  type Message,
  messageOf,
  readMessage,
  readStart,
  requests,
  startOf,
  texts,
} from './postgres-messages.ts';
import { requireReadOnly } from './postgres-read-only.ts';
import { readBytes } from './read-bytes.ts';

/** The keys with which open sessions can be cancelled. */
export type CancelKeys = Set<string>;

/** Logs a program in to the database of a service, and then passes everything on. */
export async function servePostgres(
  program: Socket,
  target: DatabaseTarget,
  keys: CancelKeys,
  signal: AbortSignal,
): Promise<void> {
  let start = await readStart(program);
  while (start.code === requests.tls || start.code === requests.gss) {
    // TLS is declined, because this connection doesn't leave the machine.
    program.write('N');
    start = await readStart(program);
  }
  if (start.code === requests.cancel) {
    if (keys.has(start.body.toString('hex')))
      (await openServer(target)).end(startOf(start.code, start.body));
    program.end();
    return;
  }
  const settings = settingsIn(start.body);
  // If no database is named, clients send the user's name in its place.
  const named = settings.get('database') ?? '';
  const isDefault = named === '' || named === settings.get('user');
  const database = isDefault && target.service.database !== '' ? target.service.database : named;
  const login = await databaseLogin(target, database, signal);
  settings.set('user', login.username).set('database', database || login.username);
  // This setting only prevents accidents. `requireReadOnly` gives the guarantee.
  if (target.service.readOnly) settings.set('default_transaction_read_only', 'on');
  const server = await openServer(target);
  try {
    server.write(
      startOf(start.code, Buffer.concat([texts(...[...settings].flat()), Buffer.alloc(1)])),
    );
    const first = [...(await logIn(server, login)), ...(await untilReady(server))];
    if (target.service.readOnly) await requireReadOnly(server);
    login.answered(true);
    const key = first.find(({ type }) => type === 'K')?.body.toString('hex') ?? '';
    keys.add(key);
    server.once('close', () => keys.delete(key));
    program.write(Buffer.concat(first.map(({ type, body }) => messageOf(type, body))));
    joinConnections(program, server);
  } catch (error) {
    server.destroy();
    throw error;
  }
}

async function openServer(target: DatabaseTarget): Promise<Duplex> {
  const socket = await connectToServer(target);
  socket.on('error', () => {});
  socket.write(startOf(requests.tls, Buffer.alloc(0)));
  if ((await readBytes(socket, 1)).toString() === 'S') return await secured(socket, target);
  requirePlaintextAllowed(target);
  return socket;
}

function settingsIn(body: Buffer): Map<string, string> {
  const fields = body.toString().split('\0');
  const settings = new Map<string, string>();
  for (let at = 0; fields[at]; at += 2) settings.set(fields[at] ?? '', fields[at + 1] ?? '');
  return settings;
}

/** Reads the session's settings and cancel key, until the server is ready for a query. */
async function untilReady(server: Duplex): Promise<readonly Message[]> {
  const messages: Message[] = [];
  for (;;) {
    const message = await readMessage(server);
    if (message.type === 'E') throw new Refusal(502, 'The database closed the session');
    messages.push(message);
    if (message.type === 'Z') return messages;
  }
}
