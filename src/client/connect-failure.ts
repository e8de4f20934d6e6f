import { connect } from 'node:tls';
import type { Client, ServiceError } from '@grpc/grpc-js';
import { type ConnectFailure, connectFailureIn, serverNameOf, splitAddress } from '../lib/index.ts';

const PROBE_MS = 1_000;
const UNKNOWN =
  'cannot connect: check that it is a node, and that both sides use TLS or neither does';

/**
 * Returns why the last attempt to connect a channel failed. gRPC reports that only to calls, so this makes one, which
 * fails at once without reaching a server.
 *
 * @param plainTarget the address of a channel without TLS. A server that expects TLS closes such a connection without
 *   a reason, so the address is probed.
 */
export async function whyNotConnected(
  channel: Client,
  plainTarget?: string,
): Promise<ConnectFailure> {
  const found = await failureOfProbe(channel);
  if (found.why !== UNKNOWN || plainTarget === undefined || !(await speaksTls(plainTarget)))
    return found;
  return { why: 'it uses TLS, but the client connected without TLS', isLasting: true };
}

/** Probes whether a server speaks TLS. Its certificate isn't checked, because nothing is sent to it. */
function speaksTls(target: string): Promise<boolean> {
  const { host, port } = splitAddress(target);
  return new Promise((resolve) => {
    const socket = connect({
      host,
      port,
      servername: serverNameOf(host),
      rejectUnauthorized: false,
    });
    const end = (isSecure: boolean) => () => {
      socket.destroy();
      resolve(isSecure);
    };
    socket.setTimeout(PROBE_MS, end(false));
    socket.once('secureConnect', end(true));
    socket.once('error', end(false));
  });
}

function failureOfProbe(channel: Client): Promise<ConnectFailure> {
  return new Promise((resolve) => {
    const answered = (error: ServiceError | null) => {
      resolve(connectFailureIn(error?.details ?? '') ?? { why: UNKNOWN, isLasting: false });
    };
    const raw = (bytes: Buffer) => bytes;
    channel.makeUnaryRequest(
      '/grpc.health.v1.Health/Check',
      raw,
      raw,
      Buffer.alloc(0),
      { deadline: Date.now() + 250 },
      answered,
    );
  });
}
