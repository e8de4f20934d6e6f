import type { Readable } from 'node:stream';
import { type Clock, NumberMap, StrongroomError, type Timer } from '../../lib/index.ts';
import {
  encodeMessage,
  type Input,
  type messages,
  methods,
  WireFormatError,
} from '../../lib/wire/index.ts';
import type { ApiBounds } from '../calls/bounds.ts';
import type { CallLimits } from '../calls/call-limits.ts';
import { stopping } from '../calls/call-runner.ts';
import { CallScope } from '../calls/call-scope.ts';
import { errorDetail } from './error-status.ts';
import { Outbox } from './outbox.ts';
import type { StreamingCall } from './streaming-call.ts';

const pipelineOpen = methods['pipeline.open'];
/** Clients and nodes of 0.4.0 send these fields only if they are announced. */
export const ACCEPTS = {
  'x-strongroom-accepts': 'request-age',
  'x-strongroom-accepts-trace': 'traceparent',
} as const;
/** Memory for a response besides its bytes. */
const RESPONSE_BYTES = 256;
/** The owner of a pipeline, with the limits and the handler of its calls. */
export interface PipelineCalls {
  readonly clock: Clock;
  readonly bounds: Pick<
    ApiBounds,
    | 'callMsDefault'
    | 'callMsMax'
    | 'pipelineInFlightMax'
    | 'pipelineUnreadBytes'
    | 'pipelineFrameItemsMax'
    | 'pipelineAnswerBytes'
    | 'anonymousIdleMsMax'
  >;
  /** Set when the node stops. The stream ends once all calls that have arrived are answered. */
  readonly stopping: boolean;
  /** Whether the stream's owner has a valid token. */
  readonly isKnown: boolean;
  /** Counts unread answers. */
  readonly limits: Pick<CallLimits, 'hold'>;
  /** @throws WireFormatError */
  decode(frame: Buffer): messages.PipelineFrame;
  /** @throws StrongroomError `request.invalid` */
  setDefaults(defaults: messages.PipelineDefaults): void;
  /** Whether an operation is a read. Only reads can have large responses. */
  isRead(operation: string): boolean;
  /** Runs one call. @returns the encoded response. */
  run(call: messages.PipelineCall, scope: CallScope): Promise<Uint8Array>;
  failureOf(error: unknown): StrongroomError;
}

/** Assumed size of a response before the first ones are known. */
const FORECAST_FIRST_BYTES = 256 * 1024;
/** The number of recent responses that the size forecast averages. */
const FORECAST_RESPONSES = 16;

/**
 * One open pipeline. Calls arrive in frames and run in parallel. Their responses are sent together, one frame
 * per turn of the event loop.
 */
export class Pipeline {
  readonly #calls: PipelineCalls;
  readonly #call: StreamingCall;
  readonly #frames: Readable;
  readonly #onClose: () => void;
  readonly #outbox: Outbox;
  readonly #inFlight = new NumberMap<CallScope>();
  readonly #forecast = new ResponseForecast();
  /** Calls that have not started, because too many responses are unread or expected. */
  readonly #held: messages.PipelineCall[] = [];
  #idle: Timer | undefined;
  #wasUsed = false;
  #responses: Input<messages.PipelineAnswer>[] = [];
  #answerBytes = 0;
  #scheduled = false;
  #callerDone = false;
  #closed = false;

  constructor(calls: PipelineCalls, call: StreamingCall, onClose: () => void) {
    this.#calls = calls;
    this.#call = call;
    this.#frames = call.messages();
    this.#onClose = onClose;
    this.#outbox = new Outbox(call, calls.limits, () => this.#startHeld());
    this.#endWhenIdleAndUnauthenticated();
    this.#frames.on('data', (bytes: Buffer) => this.#onFrame(bytes));
    this.#frames.on('end', () => {
      this.#callerDone = true;
      this.#endWhenIdle();
    });
    this.#frames.on('error', (error) => this.#fail(this.#calls.failureOf(error)));
    call.onClose(() => this.#close());
  }

  /** Answers the calls that have arrived, refuses new ones, and then ends the stream. */
  stop(): void {
    this.#endWhenIdle();
  }

  /**
   * Closes an idle stream without a valid token, because unauthenticated clients could take all streams. A
   * client can open another one when it needs it.
   */
  #endWhenIdleAndUnauthenticated(): void {
    const { clock, bounds } = this.#calls;
    this.#wasUsed = false;
    this.#idle = clock.after(bounds.anonymousIdleMsMax, () => {
      const isInUse = this.#wasUsed || this.#inFlight.size > 0;
      if (isInUse || this.#calls.isKnown) return this.#endWhenIdleAndUnauthenticated();
      this.#close();
      this.#call.end();
    });
  }

  #onFrame(bytes: Buffer): void {
    if (this.#closed) return;
    this.#wasUsed = true;
    try {
      const frame = this.#readFrame(bytes);
      if (frame.defaults !== undefined) this.#calls.setDefaults(frame.defaults);
      for (const id of frame.cancel) this.#inFlight.get(id)?.cancel();
      for (const call of frame.calls) this.#begin(call);
    } catch (error) {
      // An unreadable frame has no call that could get the error, so the error ends the stream.
      this.#fail(this.#calls.failureOf(error));
    }
  }

  #readFrame(bytes: Buffer): messages.PipelineFrame {
    const { pipelineFrameItemsMax } = this.#calls.bounds;
    let frame: messages.PipelineFrame;
    try {
      frame = this.#calls.decode(bytes);
    } catch (cause) {
      if (!(cause instanceof WireFormatError)) throw cause;
      throw invalid(`A pipeline frame cannot be read: ${cause.message}`, cause);
    }
    if (frame.calls.length + frame.cancel.length > pipelineFrameItemsMax)
      throw invalid(`A pipeline frame has more than ${pipelineFrameItemsMax} calls and cancels`);
    for (const { id } of frame.calls) {
      if (!Number.isSafeInteger(id)) throw invalid('A call id is not a number below 2^53');
    }
    return frame;
  }

  #begin(call: messages.PipelineCall): void {
    const { clock, bounds } = this.#calls;
    if (this.#inFlight.has(call.id))
      throw invalid(`Call id ${call.id} is already in flight on this stream`);
    if (this.#inFlight.size >= bounds.pipelineInFlightMax) {
      this.#answer(call.id, undefined, tooManyInFlight(bounds.pipelineInFlightMax));
      return;
    }
    const timeoutMs =
      call.deadlineMs === 0 ? bounds.callMsDefault : Math.min(call.deadlineMs, bounds.callMsMax);
    const scope = new CallScope(clock, timeoutMs);
    this.#inFlight.set(call.id, scope);
    if (this.#hasCapacityFor(call)) this.#start(call, scope);
    else this.#hold(call, scope);
  }

  #start(call: messages.PipelineCall, scope: CallScope): void {
    const forecast = this.#calls.isRead(call.operation) ? this.#forecast : undefined;
    forecast?.begin();
    this.#calls.run(call, scope).then(
      (response) => {
        forecast?.end(response.length);
        this.#settle(call.id, response, undefined);
      },
      (error: unknown) => {
        forecast?.end(undefined);
        this.#settle(call.id, undefined, this.#calls.failureOf(error));
      },
    );
  }

  #hasCapacityFor(call: messages.PipelineCall): boolean {
    const { pipelineUnreadBytes } = this.#calls.bounds;
    const toCome = this.#calls.isRead(call.operation) ? this.#forecast.bytes : 0;
    return this.#outbox.unreadBytes + this.#answerBytes + toCome < pipelineUnreadBytes;
  }

  #callerReads(): boolean {
    return this.#outbox.unreadBytes < this.#calls.bounds.pipelineUnreadBytes;
  }

  /** Queues a call until there is capacity for its response, and reads no more calls in the meantime. */
  #hold(call: messages.PipelineCall, scope: CallScope): void {
    this.#held.push(call);
    if (!this.#callerReads()) this.#frames.pause();
    scope.until(new Promise<never>(() => {})).catch((error: unknown) => {
      const at = this.#held.indexOf(call);
      if (at < 0) return;
      this.#held.splice(at, 1);
      this.#settle(call.id, undefined, this.#calls.failureOf(error));
    });
  }

  #startHeld(): void {
    for (;;) {
      const [call] = this.#held;
      if (call === undefined || !this.#hasCapacityFor(call)) break;
      this.#held.shift();
      const scope = this.#inFlight.get(call.id);
      if (scope !== undefined) this.#start(call, scope);
    }
    if (this.#held.length === 0 && this.#callerReads()) this.#frames.resume();
  }

  #settle(id: number, response: Uint8Array | undefined, failure: StrongroomError | undefined) {
    const scope = this.#inFlight.get(id);
    scope?.[Symbol.dispose]();
    this.#inFlight.delete(id);
    this.#answer(id, response, failure, scope?.notes);
    if (this.#held.length > 0) this.#startHeld();
  }

  #answer(
    id: number,
    response: Uint8Array | undefined,
    failure: StrongroomError | undefined,
    notes?: CallScope['notes'],
  ) {
    if (this.#closed) return;
    const answer =
      failure === undefined
        ? { id, response: response ?? EMPTY }
        : { id, error: errorDetail(failure) };
    this.#responses.push(notes === undefined ? answer : { ...answer, ...notes });
    this.#answerBytes += RESPONSE_BYTES + (response?.length ?? 0);
    if (this.#answerBytes >= this.#calls.bounds.pipelineAnswerBytes) this.#flush();
    else if (!this.#scheduled) {
      this.#scheduled = true;
      setImmediate(() => this.#flush());
    }
  }

  #flush(): void {
    this.#scheduled = false;
    if (this.#closed) return;
    if (this.#responses.length > 0) {
      const frame = encodeMessage(pipelineOpen.response, { answers: this.#responses });
      this.#responses = [];
      this.#answerBytes = 0;
      this.#outbox.write(frame);
      // Backpressure: no more calls are read while the caller doesn't read its responses.
      if (!this.#callerReads()) this.#frames.pause();
    }
    this.#endWhenIdle();
  }

  #endWhenIdle(): void {
    if (this.#closed || this.#inFlight.size > 0 || this.#responses.length > 0) return;
    if (this.#calls.stopping) this.#fail(stopping());
    else if (this.#callerDone) {
      this.#close();
      this.#call.end();
    }
  }

  #fail(failure: StrongroomError): void {
    if (this.#closed) return;
    this.#close();
    this.#call.fail(failure);
  }

  #close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#idle?.cancel();
    this.#held.length = 0;
    for (const scope of this.#inFlight.values()) {
      scope.cancel();
      scope[Symbol.dispose]();
    }
    this.#inFlight.clear();
    this.#responses = [];
    this.#onClose();
  }
}

const EMPTY = new Uint8Array();

export function invalid(message: string, cause?: unknown): StrongroomError {
  return new StrongroomError('request.invalid', message, { cause });
}

function tooManyInFlight(max: number): StrongroomError {
  return new StrongroomError(
    'request.overloaded',
    `This pipeline has ${max} calls in flight, which is the limit; wait for responses, or open another`,
    { details: { max } },
  );
}

/**
 * Forecasts the size of the responses to all running calls, from the average of the latest answers. So many
 * short reads run in parallel, but only a few reads of long secrets.
 */
class ResponseForecast {
  #begun = 0;
  #eachBytes = FORECAST_FIRST_BYTES;

  get bytes(): number {
    return this.#begun * this.#eachBytes;
  }

  begin(): void {
    this.#begun++;
  }

  /** Records a finished call. @param bytes the size of its response. A failed call has none, and doesn't count. */
  end(bytes: number | undefined): void {
    this.#begun--;
    if (bytes !== undefined) this.#eachBytes += (bytes - this.#eachBytes) / FORECAST_RESPONSES;
  }
}
