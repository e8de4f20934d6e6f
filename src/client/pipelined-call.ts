import { type Client, type ClientDuplexStream, Metadata, type ServiceError } from '@grpc/grpc-js';
import type { Notice, OnNotice } from '../lib/index.ts';
import {
  asBuffer,
  type Cancellation,
  type Clock,
  NumberMap,
  type ReportedFailure,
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

/** How calls and responses are encoded. */
export interface PipelineProtocol {
  /** The path of the gRPC method. */
  readonly path: string;
  /** The message that is sent first on the stream, before any call. */
  readonly greeting?: Uint8Array;
  /** Whether all nodes with this protocol accept the field for a request's age, so that it needs no negotiation. */
  readonly hasAge?: boolean;
  encode(frame: {
    readonly calls: readonly (PipelineCall & { readonly id: number })[];
    readonly cancel: readonly number[];
  }): Uint8Array;
  /** Decodes a frame of responses. @throws if the bytes are malformed. */
  decode(bytes: Uint8Array): readonly (Notice & {
    readonly id: number;
    readonly response: Uint8Array;
    readonly error?: ReportedFailure | undefined;
  })[];
}

export const protocolOfClients: PipelineProtocol = {
  path: open.path,
  encode: (frame) => encodeMessage(open.request, frame),
  decode: (bytes) => decodeMessage(open.response, bytes).answers,
};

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
  readonly protocol?: PipelineProtocol;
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
  readonly #protocol: PipelineProtocol;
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
  /** Whether the node accepts the field for a request's age. An older version would end the stream because of it. */
  #takesAge: boolean;
  /** Whether the node accepts the field with the name of a forwarded request's client. */
  #takesConsumer = false;
  /** Whether the node accepts the field with the region of a forwarded request's client. Implies `#takesConsumer`. */
  #takesRegion = false;
  /** Whether the node accepts the field with a call's trace context. */
  #takesTrace = false;

  constructor(channel: Client, options: PipelineSessionOptions) {
    const { protocol = protocolOfClients, metadata = new Metadata() } = options;
    this.#options = options;
    this.#protocol = protocol;
    this.#bounds = options.bounds ?? clientBounds;
    this.#clock = options.clock;
    this.#takesAge = protocol.hasAge === true;
    this.#stream = channel.makeBidiStreamRequest<Buffer, Buffer>(
      protocol.path,
      (bytes) => bytes,
      (bytes) => bytes,
      metadata,
    );
    if (protocol.greeting !== undefined) this.#stream.write(asBuffer(protocol.greeting));
    this.#stream.on('metadata', (headers: Metadata) => {
      this.#takesAge ||= headers.get('x-strongroom-accepts').includes('request-age');
      this.#takesConsumer = headers.get('x-strongroom-accepts-behalf').includes('consumer');
      this.#takesRegion = headers.get('x-strongroom-accepts-region').includes('region');
      this.#takesTrace = headers.get('x-strongroom-accepts-trace').includes('traceparent');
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
    const mustWait = !this.#isTaken && this.#needsSign();
    while (!this.#ended && !this.#blocked && !mustWait) {
      const calls = this.#nextCalls();
      const cancel = this.#cancelled.splice(0, clientBounds.frameCallsMax);
      if (calls.length === 0 && cancel.length === 0) return;
      const frame = this.#protocol.encode({ calls, cancel });
      this.#blocked = !this.#stream.write(asBuffer(frame));
    }
  }

  /**
   * Whether calls must wait for the node's headers. Those with a trace do, because only some nodes accept that field.
   */
  #needsSign(): boolean {
    if (this.#options.waitsForSign === true) return true;
    return this.#queue.some(({ call }) => (call.traceparent ?? '') !== '');
  }

  #nextCalls(): Parameters<PipelineProtocol['encode']>[0]['calls'] {
    const calls: (PipelineCall & { readonly id: number })[] = [];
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
      calls.push({ ...this.#understood(pending.call), id });
      bytes += pending.bytes;
      taken++;
    }
    this.#queue.splice(0, taken);
    return calls;
  }

  /** Removes the fields for which a node of an older version would end the stream. */
  #understood(call: PipelineCall): PipelineCall {
    const { requestAgeMs, behalf } = call;
    const isTooOld = requestAgeMs !== undefined && !this.#takesAge;
    const isTooNamed = !this.#takesRegion && behalf !== undefined;
    const isTooTraced = !this.#takesTrace && (call.traceparent ?? '') !== '';
    if (!isTooOld && !isTooNamed && !isTooTraced) return call;
    return {
      ...call,
      ...(isTooOld ? { requestAgeMs: undefined } : {}),
      ...(isTooTraced ? { traceparent: '' } : {}),
      ...(isTooNamed
        ? { behalf: { ...behalf, region: '', ...(this.#takesConsumer ? {} : { consumer: '' }) } }
        : {}),
    };
  }

  #onResponses(bytes: Buffer): void {
    this.#framesReceived++;
    let responses: ReturnType<PipelineProtocol['decode']>;
    try {
      responses = this.#protocol.decode(bytes);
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
