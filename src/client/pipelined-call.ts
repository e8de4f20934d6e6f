import { type Client, type ClientDuplexStream, Metadata, type ServiceError } from '@grpc/grpc-js';
import type { OnNotice } from '../lib/index.ts';
import {
  asBuffer,
  type Cancellation,
  type Clock,
  NumberMap,
  reportedError,
  StrongroomError,
  type Timer,
} from '../lib/index.ts';
import {
  decodeMessage,
  encodeMessage,
  type Input,
  type messages,
  methods,
} from '../lib/wire/index.ts';
import { abortFailure, failureOfCall, lateFailure, notSent, unreachable } from './failures.ts';
import { clientBounds } from './options.ts';

const open = methods['pipeline.open'];
type PipelineCall = Input<messages.PipelineCall> & { readonly operation: string };

export interface PipelineSessionOptions {
  /** The name of the node in error messages. */
  readonly target: string;
  readonly clock: Clock;
  /**
   * Called when the node has stopped answering, so that its connection can be replaced. Omit it if the connection is
   * supervised elsewhere.
   */
  readonly onSilent?: () => void;
  /** Called once, with the failure that ended the stream. */
  readonly onEnd?: (failure: StrongroomError) => void;
  /** Makes the failure of a call that has no response when the stream ends. Default: why the stream ended. */
  readonly lost?: (why: StrongroomError, wasSent: boolean) => StrongroomError;
  /** The metadata of the stream, for all calls. */
  readonly metadata?: Metadata;
  /** Called with the node's headers, once it has accepted the stream. */
  readonly onTaken?: (headers: Metadata) => void;
  /**
   * Whether calls are held back until the node has accepted the stream, so that an earlier failure certainly did
   * nothing.
   */
  readonly waitsForSign?: boolean;
  readonly bounds?: SessionBounds;
  /** Returns the proof that this node is unsealed, which is sent with each call to another node. */
  readonly keyProof?: () => Uint8Array | undefined;
}

interface SessionBounds {
  /** Maximum number of running calls. */
  readonly inFlightMax: number;
  /** Maximum number of queued calls. */
  readonly waitingMax: number;
  /** Maximum size of all queued calls. Default: no limit. */
  readonly waitingBytesMax?: number;
  /** Maximum size of one call's request. */
  readonly requestBytesMax: number;
}

interface Pending {
  readonly call: PipelineCall;
  readonly bytes: number;
  readonly resolve: (response: Uint8Array) => void;
  readonly reject: (failure: StrongroomError) => void;
  readonly onAnswer: OnNotice | undefined;
  timer: Timer | undefined;
  unlisten: () => void;
  /** The call's id on the stream. It is set once the call is sent. */
  id: number | undefined;
}

/** One open pipeline to one node. Calls of one turn of the event loop are sent in one frame. */
export class PipelinedCall {
  readonly #options: PipelineSessionOptions;
  readonly #bounds: SessionBounds;
  readonly #clock: Clock;
  readonly #stream: ClientDuplexStream<Buffer, Buffer>;
  readonly #inFlight = new NumberMap<Pending>();
  #queue: Pending[] = [];
  #queuedBytes = 0;
  #cancelled: number[] = [];
  #nextId = 1;
  #scheduled = false;
  #blocked = false;
  #ended = false;
  /** Whether the node has accepted the stream. */
  #isTaken = false;
  /** How many frames were received. */
  #framesReceived = 0;
  #silence: Timer | undefined;

  constructor(channel: Client, options: PipelineSessionOptions) {
    this.#options = options;
    this.#bounds = options.bounds ?? clientBounds;
    this.#clock = options.clock;
    this.#stream = channel.makeBidiStreamRequest<Buffer, Buffer>(
      open.path,
      (bytes) => bytes,
      (bytes) => bytes,
      options.metadata ?? new Metadata(),
    );
    this.#stream.on('metadata', (headers: Metadata) => {
      this.#isTaken = true;
      options.onTaken?.(headers);
      this.#schedule();
    });
    this.#stream.on('data', (bytes: Buffer) => this.#onResponses(bytes));
    this.#stream.on('drain', () => {
      this.#blocked = false;
      this.#schedule();
    });
    this.#stream.on('error', (error: ServiceError) => this.#onError(failureOfCall(error)));
    this.#stream.on('end', () => this.#end(this.#lost(true)));
  }

  get ended(): boolean {
    return this.#ended;
  }

  /** Whether the node has accepted the stream. */
  get isTaken(): boolean {
    return this.#isTaken;
  }

  get isBusy(): boolean {
    return this.#inFlight.size > 0 || this.#queue.length > 0;
  }

  /**
   * Sends a call.
   * @param timeoutMs undefined: no timeout, only `signal` ends the call.
   * @param onAnswer called before the call settles with the node's response or refusal.
   * @returns the encoded response.
   * @throws StrongroomError
   */
  call(
    call: PipelineCall,
    timeoutMs: number | undefined,
    signal: Cancellation | undefined,
    onAnswer?: OnNotice,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.#ended) throw this.#errorForCaller(this.#lost(false), false);
      if (signal?.aborted === true) throw abortFailure(signal);
      if (this.#queue.length >= this.#bounds.waitingMax) throw queueFull(this.#bounds.waitingMax);
      const bytes = call.request?.length ?? 0;
      if (bytes + 8192 > this.#bounds.requestBytesMax)
        throw tooLarge(bytes, this.#bounds.requestBytesMax);
      const { waitingBytesMax = Number.POSITIVE_INFINITY } = this.#bounds;
      if (this.#queue.length > 0 && this.#queuedBytes + bytes > waitingBytesMax)
        throw queueFull(this.#queue.length);
      const state = { timer: undefined, unlisten() {}, id: undefined };
      const pending: Pending = { call, bytes, resolve, reject, onAnswer, ...state };
      if (timeoutMs !== undefined) {
        const late = () => this.#giveUp(pending, lateFailure(call.operation));
        pending.timer = this.#clock.after(timeoutMs, late);
      }
      if (signal !== undefined) {
        const onAbort = () => this.#giveUp(pending, abortFailure(signal));
        signal.addEventListener('abort', onAbort, { once: true });
        const unlisten = () => signal.removeEventListener('abort', onAbort);
        pending.unlisten = unlisten;
      }
      this.#queue.push(pending);
      this.#queuedBytes += bytes;
      this.#schedule();
    });
  }

  close(why = 'the client was closed'): void {
    this.#end(unreachable(why, { isSent: true }));
    this.#stream.cancel();
  }

  #schedule(): void {
    if (this.#scheduled || this.#ended) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    const mustWait = !this.#isTaken && this.#options.waitsForSign === true;
    while (!this.#ended && !this.#blocked && !mustWait) {
      const calls = this.#nextCalls();
      const cancel = this.#cancelled.splice(0, clientBounds.frameCallsMax);
      if (calls.length === 0 && cancel.length === 0) return;
      const frame = encodeMessage(open.request, { calls, cancel });
      this.#blocked = !this.#stream.write(asBuffer(frame));
    }
  }

  #nextCalls(): PipelineCall[] {
    const calls: PipelineCall[] = [];
    const keyProof = this.#options.keyProof?.();
    let bytes = 0;
    let taken = 0;
    for (const pending of this.#queue) {
      const full = calls.length > 0 && bytes + pending.bytes > clientBounds.frameBytes;
      if (full || calls.length >= clientBounds.frameCallsMax) break;
      if (this.#inFlight.size >= this.#bounds.inFlightMax) break;
      const id = this.#nextId++;
      this.#inFlight.set(id, pending);
      pending.id = id;
      this.#queuedBytes -= pending.bytes;
      calls.push(
        keyProof === undefined ? { ...pending.call, id } : { ...pending.call, id, keyProof },
      );
      bytes += pending.bytes;
      taken++;
    }
    this.#queue.splice(0, taken);
    return calls;
  }

  #onResponses(bytes: Buffer): void {
    this.#framesReceived++;
    let responses: readonly messages.PipelineAnswer[];
    try {
      responses = decodeMessage(open.response, bytes).answers;
    } catch {
      // An undecodable frame closes the stream, because its responses can't be matched to calls. All calls are then
      // retried.
      this.close();
      return;
    }
    for (const answer of responses) {
      const { id, error, response } = answer;
      const pending = this.#inFlight.get(id);
      if (pending === undefined) continue;
      this.#inFlight.delete(id);
      settle(pending);
      pending.onAnswer?.(answer);
      if (error === undefined) pending.resolve(response);
      else pending.reject(reportedError(error));
    }
    if (this.#queue.length > 0) this.#schedule();
  }

  #giveUp(pending: Pending, failure: StrongroomError): void {
    settle(pending);
    const { id } = pending;
    if (id === undefined) {
      const waiting = this.#queue.indexOf(pending);
      if (waiting >= 0) this.#queue.splice(waiting, 1);
      this.#queuedBytes -= pending.bytes;
    } else if (this.#inFlight.delete(id)) {
      this.#cancelled.push(id);
      this.#schedule();
      this.#expectSign();
    }
    pending.reject(failure);
  }

  /** Closes the stream if the node stays silent after a cancelled call, to which a live node responds at once. */
  #expectSign(): void {
    const { onSilent } = this.#options;
    if (onSilent === undefined || this.#silence !== undefined || this.#ended) return;
    const framesReceived = this.#framesReceived;
    const look = () => {
      this.#silence = undefined;
      if (this.#ended || this.#framesReceived !== framesReceived) return;
      this.#end(this.#lost(true));
      this.#stream.cancel();
      onSilent();
    };
    // The check is deferred, so that frames that arrived while this process was frozen are read first.
    this.#silence = this.#clock.after(clientBounds.silenceMs, () => setImmediate(look));
  }

  /**
   * Handles a failed stream. If a message was too large, the node doesn't say which, so the largest call fails, and the
   * others are retried.
   */
  #onError(failure: StrongroomError): void {
    if (failure.code !== 'request.too-large') {
      this.#end(failure);
      return;
    }
    let largest: Pending | undefined;
    for (const pending of this.#inFlight.values())
      if (largest === undefined || pending.bytes > largest.bytes) largest = pending;
    // The largest call is rejected first, so that it gets this error and not that of the closed stream.
    largest?.reject(failure);
    this.#end(this.#lost(true));
  }

  #end(failure: StrongroomError): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#silence?.cancel();
    const [sent, unsent] = [[...this.#inFlight.values()], this.#queue];
    this.#inFlight.clear();
    this.#queue = [];
    for (const [wasSent, calls] of [
      [true, sent],
      [false, unsent],
    ] as const) {
      const error = this.#errorForCaller(failure, wasSent);
      for (const pending of calls) {
        settle(pending);
        pending.reject(error);
      }
    }
    this.#options.onEnd?.(failure);
  }

  #errorForCaller(why: StrongroomError, wasSent: boolean): StrongroomError {
    const { lost } = this.#options;
    if (lost !== undefined) return lost(why, wasSent);
    return wasSent ? why : notSent(why);
  }

  #lost(isSent: boolean): StrongroomError {
    return unreachable(`the connection to ${this.#options.target} ended`, { isSent });
  }
}

function settle(pending: Pending): void {
  pending.timer?.cancel();
  pending.unlisten();
}

function queueFull(max: number): StrongroomError {
  return new StrongroomError(
    'request.overloaded',
    `This client already has ${max} pending requests; wait for their responses`,
  );
}

function tooLarge(bytes: number, max: number): StrongroomError {
  return new StrongroomError(
    'request.too-large',
    `The request has ${bytes} bytes; the limit is ${max}`,
  );
}
