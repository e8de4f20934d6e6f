import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { joinConnections } from '../proxy/join-connections.ts';
import { Refusal } from '../proxy/refusal.ts';
import {
  connectToServer,
  type DatabaseLogin,
  type DatabaseTarget,
  databaseLogin,
  requirePlaintextAllowed,
  secured,
} from './database-session.ts';
import { finishLogin, proofOf } from './mysql-login.ts';
import {
  errorIn,
  flags,
  type Greeting,
  greetingIn,
  type LoginRequest,
  loginRequestIn,
  packetOf,
  readPacket,
} from './mysql-packets.ts';
import { requireReadOnlyGrants } from './mysql-read-only.ts';

/** Logs a program in to the database of a service, and then passes everything on. */
export async function serveMysql(
  program: Socket,
  target: DatabaseTarget,
  signal: AbortSignal,
): Promise<void> {
  const socket = await connectToServer(target);
  socket.on('error', () => {});
  program.once('close', () => socket.destroy());
  const { body } = await readPacket(socket);
  const greeting = greetingIn(body);
  if (greeting === undefined) throw new Refusal(502, `The database is not ready: ${errorIn(body)}`);
  // The connection to the program doesn't leave this machine. Packets of the server
  // are passed on as they are, so they can't be compressed for one side alone.
  const offered = greeting.flags & ~(flags.tls | flags.compress | flags.zstd);
  program.write(packetOf(0, greeting.with(offered)));
  const clientLogin = loginRequestIn((await readPacket(program)).body);
  if (clientLogin === undefined) throw new Refusal(400, 'The client is too old for the broker');
  const database = clientLogin.database || target.service.database;
  const login = await databaseLogin(target, database, signal);
  const { server, accepted } = await logIn(
    socket,
    target,
    greeting,
    { ...clientLogin, database },
    login,
  );
  if (target.service.readOnly) await requireReadOnlyGrants(server, clientLogin.flags);
  login.answered(true);
  program.write(packetOf(2, accepted));
  joinConnections(program, server);
}

async function logIn(
  socket: Socket,
  target: DatabaseTarget,
  greeting: Greeting,
  clientLogin: LoginRequest,
  login: DatabaseLogin,
): Promise<{ readonly server: Duplex; readonly accepted: Buffer }> {
  const hasTls = (greeting.flags & flags.tls) !== 0;
  if (!hasTls) requirePlaintextAllowed(target);
  const head = Buffer.alloc(4);
  const agreed =
    (clientLogin.flags & ~(flags.longResponse | flags.withDatabase | flags.tls)) |
    flags.secureConnection |
    flags.pluginAuth |
    (clientLogin.database === '' ? 0 : flags.withDatabase) |
    (hasTls ? flags.tls : 0);
  head.writeUInt32LE(agreed >>> 0);
  const start = Buffer.concat([head, clientLogin.settings]);
  if (hasTls) socket.write(packetOf(1, start));
  const server = hasTls ? await secured(socket, target) : socket;
  const proof = proofOf(greeting.plugin, login.password, greeting.nonce) ?? Buffer.alloc(0);
  server.write(
    packetOf(
      hasTls ? 2 : 1,
      Buffer.concat([
        start,
        Buffer.from(`${login.username}\0`),
        Buffer.of(proof.length),
        proof,
        Buffer.from(clientLogin.database === '' ? '' : `${clientLogin.database}\0`),
        Buffer.from(`${greeting.plugin}\0`),
        clientLogin.rest,
      ]),
    ),
  );
  return { server, accepted: await finishLogin(server, login) };
}
