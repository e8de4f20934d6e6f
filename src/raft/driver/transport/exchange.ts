import type { ChannelCredentials, ClientDuplexStream } from '@grpc/grpc-js';
import { asBuffer, type Clock, type Timer } from '../../../lib/index.ts';
import type { NodeId } from '../../core/index.ts';
import { alternativeNames, helloMessage, peerUri, type SelfIdentity } from '../hello.ts';
import { ConnectionCredentials } from './connection-credentials.ts';
import { openPeerClient } from './peer-client.ts';
import {
  type ExchangeRequest,
  type ExchangeResponse,
  peerChannelOptions,
  raftService,
} from './raft-service.ts';
import { bulkChannelOptions, watchSilence } from './watch-silence.ts';

/** One stream to a peer, with its own connection. */
export interface Exchange {
  /** Sends a request. @returns false if the next one should wait for `onDrain`. */
  write(request: Uint8Array): boolean;
  /** Closes the stream. The listener is not called any more. */
  close(): void;
}

/** Receives the events of a stream. It is never called from within the call that opens the stream. */
export interface ExchangeListener {
  /** Called when the peer has accepted the greeting. */
  onAccepted(response: ExchangeResponse): void;
  onDrain(): void;
  /** Called when the stream has closed. */
  onEnd(why: string): void;
}

/** Starts to connect to a peer and to greet it. This may take long, or never finish. */
export type OpenExchange = (address: string, listener: ExchangeListener) => Exchange;

export interface GrpcExchangeOptions {
  readonly self: SelfIdentity;
  readonly peer: NodeId;
  readonly credentials: ChannelCredentials;
  readonly requirePeerCertificate: boolean;
  /** Set for a stream that carries entries. */
  readonly bulk?: { readonly clock: Clock } | undefined;
}

/** A gRPC stream whose requests are already encoded. */
type Stream = ClientDuplexStream<Uint8Array, ExchangeResponse>;

export function openGrpcExchange(
  address: string,
  listener: ExchangeListener,
  { self, peer, credentials, requirePeerCertificate, bulk }: GrpcExchangeOptions,
): Exchange {
  const connecting = new ConnectionCredentials(credentials);
  const client = openPeerClient(
    address,
    connecting,
    bulk === undefined ? peerChannelOptions : bulkChannelOptions,
  );
  const { path, requestSerialize, responseDeserialize } = raftService.exchange;
  const stream: Stream = client.makeBidiStreamRequest(path, asBuffer, responseDeserialize);
  let state: 'greeting' | 'accepted' | 'closed' = 'greeting';
  let silence: Timer | undefined;
  const close = () => {
    silence?.cancel();
    if (state === 'greeting') connecting.end();
    state = 'closed';
    stream.cancel();
    client.close();
  };
  const end = (why: string) => {
    if (state === 'closed') return;
    close();
    listener.onEnd(why);
  };
  stream.on('error', (error) => end(error.message));
  stream.on('end', () => end('it closed the stream'));
  stream.on('drain', () => {
    if (state !== 'closed') listener.onDrain();
  });
  stream.on('data', (response: ExchangeResponse) => {
    if (state !== 'greeting') return;
    const uri = peerUri(self.clusterId, peer);
    if (requirePeerCertificate && !isCertified(stream, uri)) {
      end(`its certificate does not carry the name ${uri}`);
      return;
    }
    state = 'accepted';
    silence =
      bulk &&
      watchSilence(connecting, bulk.clock, () => {
        end('it is silent');
        connecting.end();
      });
    listener.onAccepted(response);
  });
  stream.write(requestSerialize({ hello: helloMessage(self, peer) } as ExchangeRequest));
  return { write: (request) => stream.write(request), close };
}

/** Whether the server that accepted the stream is the node that it was opened to. */
export function isCertified(stream: Pick<Stream, 'getAuthContext'>, uri: string): boolean {
  const names = stream.getAuthContext()?.sslPeerCertificate?.subjectaltname ?? '';
  return alternativeNames(names).includes(`URI:${uri}`);
}
