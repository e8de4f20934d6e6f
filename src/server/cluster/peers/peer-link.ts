import { type ChannelCredentials, type Client, Metadata } from '@grpc/grpc-js';
import { CHALLENGE_HEADER, type NodeCall, takeNotes } from '../../../api/index.ts';
import { PipelinedCall } from '../../../client/index.ts';
import {
  asBuffer,
  type Cancellation,
  CancelSource,
  type Clock,
  StrongroomError,
  type Timer,
} from '../../../lib/index.ts';
import { internal } from '../../../lib/wire/index.ts';
import {
  ConnectionCredentials,
  helloMessage,
  type NodeId,
  openPeerClient,
  type SelfIdentity,
} from '../../../raft/index.ts';
import type { ResponseNotes } from '../../../vault/index.ts';
import { encodeJson } from '../records/system-records.ts';
import type { KeyProof } from './key-proof.ts';

const { Hello } = internal.internal.v1;

/** The header with the caller's `Hello`, because a gRPC stream has metadata before it has messages. */
export const HELLO_HEADER = 'strongroom-hello-bin';

/** Size limit of a message: the largest request of a client, plus the fields that are added to it. */
const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;
const bounds = {
  inFlightMax: 8192,
  waitingMax: 8192,
  waitingBytesMax: 64 * 1024 * 1024,
  requestBytesMax: MESSAGE_BYTES_MAX,
};
/** The window for data in transit. With the usual 64 KiB, only 400 KB a second pass between distant regions. */
const FLOW_WINDOW_BYTES = 4 * 1024 * 1024;

const channelOptions = {
  'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
  'grpc.max_send_message_length': MESSAGE_BYTES_MAX,
  'grpc-node.flow_control_window': FLOW_WINDOW_BYTES,
};

/**
 * Silence after which a peer is probed, so a lost one is noticed long before TCP would report it, while clients still
 * wait. A peer is watched only while a request waits for it, so that idle nodes can sleep.
 */
const SILENT_MS = 1_000;
/** Timeout of the liveness probe. It tolerates an event loop that was busy for a second or two. */
const SIGN_MS = 2_000;
/** The liveness probe, which is answered at once. */
const SIGN = { operation: 'node.alive', request: encodeJson({ kind: 'alive' }) };

export interface PeerLinkOptions {
  readonly self: SelfIdentity;
  readonly node: NodeId;
  readonly address: string;
  readonly credentials: ChannelCredentials;
  /** Proves that this node is unsealed. Without it, no proof is sent. */
  readonly keys?: Pick<KeyProof, 'of'> | undefined;
  readonly clock: Clock;
  readonly onClosed: (failure: StrongroomError) => void;
}

/**
 * One pipeline to one node, on a separate connection. Nothing is sent before the other side has accepted the stream. So
 * a failure before that means that a request was certainly not executed.
 */
export class PeerLink {
  readonly #options: PeerLinkOptions;
  readonly #connection: ConnectionCredentials;
  readonly #channel: Client;
  readonly #session: PipelinedCall;
  #isLeaving = false;
  #watching: Timer | undefined;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    this.#connection = new ConnectionCredentials(options.credentials);
    this.#channel = openPeerClient(options.address, this.#connection, channelOptions);
    this.#session = this.#open();
  }

  /** Whether the other side has accepted the stream. */
  get accepted(): boolean {
    return this.#session.isTaken;
  }

  /** Whether requests wait for their response. */
  get isAwaited(): boolean {
    return this.#session.isBusy;
  }

  get credentials(): ChannelCredentials {
    return this.#options.credentials;
  }

  /** Closes the connection after the last response. No new requests are sent on it. */
  closeWhenIdle(): void {
    this.#isLeaving = true;
    if (!this.isAwaited) this.close();
  }

  close(why = 'this node closed it'): void {
    this.#watching?.cancel();
    this.#session.close(why);
  }

  /**
   * @returns the encoded response.
   * @throws StrongroomError `replication.unreachable`, `replication.outcome-unknown`, or the other node's error.
   */
  async send(call: NodeCall, signal: Cancellation, notes?: ResponseNotes): Promise<Uint8Array> {
    this.#watch();
    try {
      return await this.#session.call(call, undefined, signal, takeNotes(notes));
    } finally {
      if (this.#isLeaving && !this.isAwaited) this.close();
    }
  }

  /** Probes a peer that stays silent while a request waits for its response. */
  #watch(): void {
    if (this.#watching !== undefined) return;
    const { clock } = this.#options;
    const heard = this.#connection.bytesRead;
    const isSilent = () => this.#connection.bytesRead === heard;
    this.#watching = clock.after(SILENT_MS, () => {
      this.#watching = undefined;
      if (!this.isAwaited) return;
      if (!isSilent() || !this.accepted) return this.#watch();
      // After a pause of this process, its timers run before it reads the data that arrived meanwhile.
      clock.after(SIGN_MS, () =>
        setImmediate(() => isSilent() && this.close('the node stopped responding')),
      );
      this.send(SIGN, new CancelSource()).catch(() => {
        // A refusal is a sign of life, too.
      });
    });
  }

  #open(): PipelinedCall {
    const { self, node, clock, keys } = this.#options;
    const hello = helloMessage(self, node);
    const metadata = new Metadata();
    metadata.set(HELLO_HEADER, asBuffer(Hello.encode(hello).finish()));
    let proof: (() => Uint8Array | undefined) | undefined;
    return new PipelinedCall(this.#channel, {
      target: `node ${node}`,
      clock,
      bounds,
      waitsForSign: true,
      lost: (why, wasSent) => (wasSent ? this.#outcomeUnknown(why) : this.#unreachable(why)),
      onEnd: (why) => this.#ended(why),
      onTaken(headers) {
        const [challenge] = headers.get(CHALLENGE_HEADER);
        if (typeof challenge === 'string')
          proof = keys?.of({ as: 'asking', node: self.node, to: node, challenge });
      },
      metadata,
      keyProof: () => proof?.(),
    });
  }

  #ended(why: StrongroomError): void {
    this.#channel.close();
    this.#options.onClosed(this.#unreachable(why));
  }

  #outcomeUnknown({ cause }: StrongroomError): StrongroomError {
    const { node } = this.#options;
    return new StrongroomError(
      'replication.outcome-unknown',
      `The connection to node ${node} was lost while it worked on a request. It may have been executed; retry with the same request id`,
      { cause, details: { node } },
    );
  }

  #unreachable(why: StrongroomError): StrongroomError {
    const cause = why.cause ?? why;
    const { node } = this.#options;
    const because = cause instanceof Error ? cause.message : why.message;
    return new StrongroomError(
      'replication.unreachable',
      `Cannot forward a request to node ${node}: there is no connection: ${because}`,
      { cause, details: { node } },
    );
  }
}
