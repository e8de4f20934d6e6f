import { once } from 'node:events';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { withoutBrackets } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Certificates } from '../certificates.ts';
import { joinConnections } from './join-connections.ts';
import { HANDSHAKE_MS } from './limits.ts';
import type { OutsideServers } from './outside-servers.ts';
import type { Tunnel } from './program-connection.ts';
import { ambiguous, unreachable } from './refusal.ts';
import { authorityOf, type Origin, originOf } from './request-address.ts';

export const ESTABLISHED = 'HTTP/1.1 200 Connection Established\r\n\r\n';
/** The first byte of a TLS connection (RFC 8446 5.1). */
const TLS_HANDSHAKE = 0x16;

/** Connects a program to a host that belongs to no service, without inspecting the traffic. */
export async function passThrough(
  servers: OutsideServers,
  origin: Origin,
  program: Duplex,
): Promise<void> {
  const server = await servers
    .connect(origin, { isNamed: false })
    .catch((error: unknown) => Promise.reject(unreachable(authorityOf(origin), error)));
  program.write(ESTABLISHED);
  joinConnections(program, server);
}

/**
 * Answers the program in place of the service, so that its requests can be read. It may also speak HTTP without TLS,
 * as some clients do for `http://` URLs.
 */
export async function openTunnel(
  program: Duplex,
  { host, port }: Origin,
  certificates: Certificates,
  log: Logger,
): Promise<Pick<Tunnel, 'origin' | 'refusal'> & { readonly socket: Duplex }> {
  program.write(ESTABLISHED);
  const isSecure = (await firstByte(program)) === TLS_HANDSHAKE;
  const origin = { isSecure, host, port };
  if (!isSecure) return { origin, socket: program, refusal: undefined };
  const name = withoutBrackets(host);
  const socket = new TLSSocket(program, {
    isServer: true,
    ALPNProtocols: ['http/1.1'],
    secureContext: await certificates.contextFor(name),
    // A client that names another host in SNI gets a certificate for it, so that it can read the refusal.
    SNICallback: (serverName, done) => {
      const other = originOf(serverName, true)?.host;
      if (other === undefined || isIP(other) !== 0) done(new Error('Invalid host name'));
      else
        certificates.contextFor(other).then(
          (context) => done(null, context),
          (error: Error) => done(error),
        );
    },
  });
  try {
    await handshake(socket);
  } catch (error) {
    const reason = error instanceof Error && 'code' in error ? error.code : 'closed';
    log.warn(
      { host, reason },
      "A program aborted the TLS handshake. Does it trust the broker's CA certificate?",
    );
    program.destroy();
    throw error;
  }
  const requestedName = socket.servername;
  const isSame = !requestedName || originOf(requestedName, true)?.host === host;
  return {
    origin,
    socket,
    refusal: isSame
      ? undefined
      : ambiguous(`The TLS connection is for ${String(requestedName)}, but CONNECT named ${host}`),
  };
}

async function handshake(socket: TLSSocket): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    socket.once('secure', resolve);
    socket.once('error', reject);
    for (const event of ['end', 'close'])
      socket.once(event, () => reject(new Error('The program has closed the connection')));
    socket.setTimeout(HANDSHAKE_MS, () => socket.destroy());
  });
  socket.setTimeout(0);
  socket.removeAllListeners('timeout');
}

/** @throws Error if the program closes the connection, or sends nothing in time. */
async function firstByte(program: Duplex): Promise<number | undefined> {
  try {
    for (;;) {
      const bytes = program.read() as Buffer | null;
      if (bytes !== null) {
        program.unshift(bytes);
        return bytes[0];
      }
      if (program.readableEnded) throw new Error('The program has closed the connection');
      await once(program, 'readable', { signal: AbortSignal.timeout(HANDSHAKE_MS) });
    }
  } catch (error) {
    program.destroy();
    throw error;
  }
}
