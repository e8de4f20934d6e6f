import { type Clock, deferred, StrongroomError } from '../../../lib/index.ts';
import type { Difference } from '../../../vault/index.ts';
import type { MountSpan } from './replaced-states.ts';

/** Well below the five seconds that a client gives one attempt. */
const STEP_MS = 1_500;
/** A paused walk holds views and keys, so it waits only for a client that continues at once. */
const PAUSE_MS = 10_000;
const PAUSED_MAX = 8;

/** A comparison that spans several requests. A copy never changes, so its mounts have the same order on every node. */
export class LossWalk implements Disposable {
  /** The number of mounts whose losses have all been yielded. */
  done: number;
  total = 0;
  /** The number of losses that have been yielded since. */
  seen = 0;
  isFinished = false;
  readonly #losses: AsyncGenerator<Difference>;
  #next: Promise<IteratorResult<Difference>> | undefined;
  #isDisposed = false;

  constructor(firstMount: number, open: (span: MountSpan) => AsyncGenerator<Difference>) {
    this.done = firstMount;
    this.#losses = open({
      firstMount,
      onMount: (done, total) => {
        if (this.#isDisposed) throw new StrongroomError('request.cancelled', 'The caller has left');
        this.done = done;
        this.total = total;
        this.seen = 0;
      },
    });
  }

  /** Yields losses for a limited time, however large a mount is. The search for the next one goes on, but only reads. */
  async *step(clock: Clock): AsyncGenerator<Difference> {
    const timeUp = deferred<undefined>();
    const timer = clock.after(STEP_MS, () => timeUp.resolve(undefined));
    using _ = { [Symbol.dispose]: () => timer.cancel() };
    for (;;) {
      this.#next ??= this.#losses.next();
      const next = await Promise.race([timeUp.promise, this.#next]);
      this.isFinished = next?.done === true;
      if (next === undefined || next.done === true) return;
      this.#next = undefined;
      this.seen++;
      yield next.value;
    }
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#losses.return(undefined).catch(() => undefined);
  }
}

/** Holds work between its steps. Without it, each step would list all mounts again, and begin its mount again. */
export class Paused<Work extends { readonly walk: LossWalk }> {
  readonly #works = new Map<string, { readonly work: Work; readonly timer: { cancel(): void } }>();
  #isClosed = false;

  put(key: string, work: Work, clock: Clock): void {
    const drop = () => this.take(key)?.walk[Symbol.dispose]();
    drop();
    this.#works.set(key, { work, timer: clock.after(PAUSE_MS, drop) });
    if (this.#isClosed) drop();
    if (this.#works.size <= PAUSED_MAX) return;
    drop();
    throw new StrongroomError('request.overloaded', 'Too many states are being compared; retry');
  }

  take(key: string): Work | undefined {
    const { work, timer } = this.#works.get(key) ?? {};
    this.#works.delete(key);
    timer?.cancel();
    return work;
  }

  /** The store closes only after its last view. */
  close(): void {
    this.#isClosed = true;
    for (const key of this.#works.keys()) this.take(key)?.walk[Symbol.dispose]();
  }
}
