import {
  type ChannelCredentials,
  type Client,
  type ClientDuplexStream,
  Metadata,
  type MethodDefinition,
  type ServiceDefinition,
} from '@grpc/grpc-js';
import { asBuffer } from '../lib/index.ts';
import { internal } from '../lib/wire/index.ts';
import { openPeerClient } from '../raft/index.ts';

const { FollowRequest, FollowResponse } = internal.internal.v1;

export type FollowRequestMessage = internal.internal.v1.FollowRequest.$Properties;
export type FollowResponseMessage = internal.internal.v1.FollowResponse.$Properties;

interface Codec<T> {
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
  toObject(message: T, options: typeof plain): object;
}

/** 64-bit numbers are decoded as numbers, and missing fields get their default. */
const plain = { defaults: true, arrays: true, longs: Number } as const;

/** Defines a method that streams in both directions. */
export function duplex<Request extends object, Response extends object>(
  path: string,
  request: Codec<Request>,
  response: Codec<Response>,
): MethodDefinition<Request, Response> {
  return {
    path,
    requestStream: true,
    responseStream: true,
    requestSerialize: (message) => asBuffer(request.encode(message).finish()),
    requestDeserialize: (bytes) => request.toObject(request.decode(bytes), plain) as Request,
    responseSerialize: (message) => asBuffer(response.encode(message).finish()),
    responseDeserialize: (bytes) => response.toObject(response.decode(bytes), plain) as Response,
  };
}

export const followMethod = duplex<FollowRequestMessage, FollowResponseMessage>(
  '/strongroom.internal.v1.FeedService/Follow',
  FollowRequest,
  FollowResponse,
);

export const feedService = { follow: followMethod } satisfies ServiceDefinition;

/** The largest message between peers. Both ends reject larger ones. */
const PEER_MESSAGE_BYTES_MAX = 16 * 1024 * 1024;

/** The flow-control window: enough for 25 MB a second with a round trip of 160 ms. */
const FLOW_WINDOW_BYTES = 4 * 1024 * 1024;

/** Opens one connection with one stream on it; closing it closes both. */
export function openStream<Request extends object, Response extends object>(
  address: string,
  credentials: ChannelCredentials,
  method: MethodDefinition<Request, Response>,
  options: Readonly<Record<string, string | number>> = {},
): { readonly client: Client; readonly stream: ClientDuplexStream<Request, Response> } {
  const client = openPeerClient(address, credentials, {
    'grpc.max_receive_message_length': PEER_MESSAGE_BYTES_MAX,
    'grpc.max_send_message_length': PEER_MESSAGE_BYTES_MAX,
    // A peer that vanished silently must be detected while clients are still willing to wait for one node, not after
    // TCP's minutes, so that their requests can go to another one. A healthy peer must not be lost because its event
    // loop, or this one, was busy for a second or two: a response that arrived in the meantime is read only after the
    // timer that waits for it has run.
    'grpc.keepalive_time_ms': 1000,
    'grpc.keepalive_timeout_ms': 2000,
    'grpc.keepalive_permit_without_calls': 1,
    // The most data in transit to this node. The default of 64 KiB would limit a connection between distant regions to
    // 400 KB a second.
    'grpc-node.flow_control_window': FLOW_WINDOW_BYTES,
    ...options,
  });
  const stream = client.makeBidiStreamRequest(
    method.path,
    method.requestSerialize,
    method.responseDeserialize,
    new Metadata(),
  );
  return { client, stream };
}
