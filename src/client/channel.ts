import { once } from 'node:events';
import { connect } from 'node:net';
import { checkServerIdentity, createSecureContext, type PeerCertificate } from 'node:tls';
import { type ChannelOptions, Client, connectivityState, credentials } from '@grpc/grpc-js';
import { caOption, grpcServerName } from '../lib/index.ts';
import { type Address, isPlaintext } from './address.ts';
import { whyNotConnected } from './connect-failure.ts';
import { unreachable } from './failures.ts';
import { sharedLookup } from './names/resolver.ts';
import { type ClientSettings, clientBounds } from './options.ts';

const common: ChannelOptions = {
  'grpc.max_receive_message_length': clientBounds.messageBytesMax,
  // Keepalive pings limit how long a call to one named node waits on a connection that died without an error.
  'grpc.keepalive_time_ms': 5_000,
  'grpc.keepalive_timeout_ms': 3_000,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1_000,
  // gRPC's own retries are off, because a safe retry needs the request id and the other nodes.
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
};

/** Opens a channel to one node, with TLS 1.3 or, if the user chose it explicitly, in plain text. */
export function openChannel(address: Address, settings: ClientSettings): Client {
  const { host, target } = address;
  const options = { ...common, 'grpc.enable_http_proxy': settings.proxy ? 1 : 0 };
  if (isPlaintext(address, settings))
    return new Client(target, credentials.createInsecure(), options);
  const context = createSecureContext({
    minVersion: 'TLSv1.3',
    maxVersion: 'TLSv1.3',
    ...caOption(settings.ca),
  });
  const checkIdentity = (_: string, certificate: PeerCertificate) =>
    checkServerIdentity(host, certificate);
  return new Client(
    target,
    credentials.createFromSecureContext(context, { checkServerIdentity: checkIdentity }),
    { ...options, ...grpcServerName(settings.serverName ?? host) },
  );
}

/**
 * Resolves when the channel is connected, and rejects after the first failed attempt, because the caller can try other
 * nodes while gRPC retries in the background.
 *
 * @throws StrongroomError `client.unreachable`
 */
export function channelReady(
  channel: Client,
  { target, isPlain }: { readonly target: string; readonly isPlain: boolean },
  waitMs: number,
): Promise<void> {
  const transport = channel.getChannel();
  const until = Date.now() + waitMs;
  return new Promise((resolve, reject) => {
    const look = (): void => {
      const state = transport.getConnectivityState(true);
      switch (state) {
        case connectivityState.READY:
          resolve();
          return;
        case connectivityState.TRANSIENT_FAILURE:
          void whyNotConnected(channel, isPlain ? target : undefined).then(({ why, isLasting }) =>
            reject(refused(target, why, isLasting)),
          );
          return;
        case connectivityState.SHUTDOWN:
          reject(refused(target, 'the client was closed'));
          return;
        case connectivityState.IDLE:
        case connectivityState.CONNECTING:
          transport.watchConnectivityState(state, until, (error) => {
            if (error === undefined) look();
            else reject(noConnection(target, waitMs));
          });
      }
    };
    look();
  });
}

/**
 * Tries a doubtful address without gRPC, which cannot abort a TCP handshake and would keep the process alive for minutes.
 * @throws StrongroomError `client.unreachable`
 */
export async function requireOpenPort(
  { host, target }: Address,
  { proxy }: ClientSettings,
  signal: AbortSignal,
): Promise<void> {
  if (proxy) return;
  const port = Number(target.split(':').at(-1));
  const socket = connect({ host, port, lookup: sharedLookup, timeout: clientBounds.connectMs });
  socket.once('timeout', () => socket.destroy(new Error('Timed out')));
  try {
    await once(socket, 'connect', { signal });
  } catch {
    throw refused(target, 'its advertised address accepts no connection');
  } finally {
    socket.destroy();
  }
}

/** The failure for a node that did not answer at all. */
export function noConnection(target: string, waitMs: number) {
  return refused(target, `no connection within ${Math.round(waitMs)} ms`);
}

function refused(target: string, why: string, isLasting = false) {
  return unreachable(`${target}: ${why}`, { isSent: false, isLasting });
}
