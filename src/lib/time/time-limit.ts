import { type Cancellation, LinkedCancel } from '../scheduling/cancellation.ts';

/** A cancellation that fires with `parent` or after a timeout. Dispose it when the work is done. */
export class TimeLimit extends LinkedCancel {
  readonly #timer: NodeJS.Timeout;

  constructor(parent: Cancellation, ms: number) {
    super(parent);
    this.#timer = setTimeout(() => this.abort(new DOMException('Timed out', 'TimeoutError')), ms);
    this.#timer.unref();
  }

  override [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    super[Symbol.dispose]();
  }
}

export function withTimeout(parent: Cancellation, ms: number): TimeLimit {
  return new TimeLimit(parent, ms);
}
