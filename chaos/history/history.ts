import { type Clock, errorMessage, StrongroomError } from '../../src/lib/index.ts';

/**
 * Outcome of an operation.
 * - `ok`: it was answered.
 * - `maybe`: it may take effect at any time after the call (timeout or lost connection).
 * - `no`: it certainly had no effect and never will.
 */
export type Outcome = 'ok' | 'maybe' | 'no';

/** `told`: a message that arrived on a stream without a request. It counts in no rate or latency. */
export type Effect = 'read' | 'write' | 'told';

/** One operation of one client, which is one line of a history file. */
export interface Entry<Input = unknown, Output = unknown> {
  readonly client: number;
  readonly effect: Effect;
  readonly input: Input;
  /** Time of the call, in milliseconds since the run began, on the cluster's clock. */
  readonly calledAt: number;
  readonly returnedAt: number;
  readonly outcome: Outcome;
  /** The operation's result. Only present if the outcome is `ok`. */
  readonly output?: Output;
  /** Error code, or the message if there is none. Never contains a secret. */
  readonly error?: string;
  /** The id sent with the request, which the node that handled it writes to its audit log. */
  readonly correlationId?: string;
}

/** An operation to run and record. */
export interface Attempt<Input, Output> {
  readonly client: number;
  readonly effect: Effect;
  readonly input: Input;
  readonly call: () => Promise<Output>;
  /**
   * Whether this error proves that nothing was changed. By default a failed read changes nothing, and a failed write
   * may have taken effect. Clients retry by themselves, so even a clear refusal at the end does not show what an
   * earlier attempt did.
   */
  readonly isHarmless?: (error: unknown) => boolean;
  /** The request's id in the audit log. Present if the operation is audited and `call` sends it. */
  readonly correlationId?: string;
}

/** Records the operations of one workload's clients during one run. */
export class History<Input = unknown, Output = unknown> {
  readonly #clock: Clock;
  readonly #startedAt: number;
  readonly #entries: Entry<Input, Output>[] = [];

  constructor(clock: Clock, startedAt: number) {
    this.#clock = clock;
    this.#startedAt = startedAt;
  }

  get entries(): readonly Entry<Input, Output>[] {
    return this.#entries;
  }

  /**
   * Runs an operation and records it.
   * @returns its output, or undefined if it was not answered.
   */
  async run(attempt: Attempt<Input, Output>): Promise<Output | undefined> {
    const { client, effect, input, correlationId } = attempt;
    const calledAt = this.#now();
    const named = correlationId === undefined ? {} : { correlationId };
    const about = { client, effect, input, calledAt, ...named };
    try {
      const output = await attempt.call();
      this.#entries.push({ ...about, returnedAt: this.#now(), outcome: 'ok', output });
      return output;
    } catch (error) {
      const isHarmless = attempt.isHarmless?.(error) ?? effect !== 'write';
      const outcome = isHarmless ? 'no' : 'maybe';
      this.#entries.push({ ...about, returnedAt: this.#now(), outcome, error: nameOf(error) });
      return undefined;
    }
  }

  #now(): number {
    return Math.round((this.#clock.monotonicMs() - this.#startedAt) * 1_000) / 1_000;
  }
}

function nameOf(error: unknown): string {
  if (error instanceof StrongroomError) return error.code;
  return errorMessage(error);
}
