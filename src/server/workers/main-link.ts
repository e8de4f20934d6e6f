import { deserialize, serialize } from 'node:v8';
import { ChannelCredentials, type Client } from '@grpc/grpc-js';
import { callOnBehalf, decodeResponse, takeNotes } from '../../api/index.ts';
import { PipelinedCall } from '../../client/index.ts';
import { type Cancellation, type Clock, StrongroomError } from '../../lib/index.ts';
import { openPeerClient } from '../../raft/index.ts';
import type { VaultRequest, VaultResponse } from '../../vault/index.ts';

const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;
const bounds = {
  inFlightMax: 8192,
  waitingMax: 8192,
  waitingBytesMax: 64 * 1024 * 1024,
  requestBytesMax: MESSAGE_BYTES_MAX,
};

export interface MainLinkOptions {
  readonly socket: string;
  readonly clock: Clock;
  /** Called when the connection is lost. */
  readonly onLost: () => void;
}

/** A worker's connection to the main process of its node. */
export class MainLink {
  readonly channel: Client;
  readonly #session: PipelinedCall;

  constructor({ socket, clock, onLost }: MainLinkOptions) {
    this.channel = openPeerClient(`unix:${socket}`, ChannelCredentials.createInsecure(), {
      'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
      'grpc.max_send_message_length': MESSAGE_BYTES_MAX,
    });
    this.#session = new PipelinedCall(this.channel, {
      target: 'the main process of this node',
      clock,
      bounds,
      waitsForSign: true,
      lost: (_, wasSent) => (wasSent ? outcomeUnknown() : stopping()),
      onEnd: onLost,
    });
  }

  /** Has the main process answer a client's request. @throws StrongroomError */
  async forward(request: VaultRequest): Promise<VaultResponse> {
    const { behalf, ...call } = callOnBehalf(request);
    const { isCounted = false, signal } = request;
    const input = { ...call, behalf: { ...behalf, isCounted } };
    const bytes = await this.#session.call(input, undefined, signal, takeNotes(request.notes));
    return decodeResponse(request.operation, bytes);
  }

  /** Has another node answer a client's request. Only the main process is connected to it. @throws StrongroomError */
  async forwardTo(node: number, { signal, ...request }: VaultRequest): Promise<VaultResponse> {
    const bytes = await this.request(
      'forward-to',
      serialize([node, { ...request, notes: undefined }]),
      signal,
    );
    return deserialize(bytes) as VaultResponse;
  }

  /** Sends a request of the worker itself. @throws StrongroomError */
  request(operation: string, request: Uint8Array, signal?: Cancellation): Promise<Uint8Array> {
    return this.#session.call({ operation: `worker.${operation}`, request }, undefined, signal);
  }
}

function stopping(): StrongroomError {
  return new StrongroomError('node.stopping', 'This node is shutting down; retry on another node');
}

function outcomeUnknown(): StrongroomError {
  return new StrongroomError(
    'replication.outcome-unknown',
    'This node stopped while it worked on the request. It may have been executed; retry with the same request id',
  );
}
