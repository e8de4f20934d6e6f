/**
 * A permit lets one action make changes that dual control otherwise refuses. It ends when the action returns, and no
 * other task inherits it, so a timer or a job that merely began during the action cannot use it.
 */
import { AsyncLocalStorage } from 'node:async_hooks';

const actions = new AsyncLocalStorage<object | undefined>();
let running = 0;

/** Holds the permit of the running action. */
export class PermitScope<Permit> {
  readonly #permits = new Map<object | undefined, Permit>();

  /** Runs `work` with a permit. Without one, it only runs `work`. */
  async run<T>(permit: Permit | undefined, work: () => T | Promise<T>): Promise<T> {
    if (permit === undefined) return await work();
    const action = {};
    this.#permits.set(action, permit);
    running++;
    try {
      return await actions.run(action, work);
    } finally {
      this.#permits.delete(action);
      // Tracking can slow every promise of the process, so it is on only while such an action runs.
      if (--running === 0) actions.disable();
    }
  }

  current(): Permit | undefined {
    return this.#permits.get(actions.getStore());
  }
}

/** Runs `work` without the permit of the action that starts it. */
export function withoutPermit<T>(work: () => T): T {
  return running === 0 ? work() : actions.run(undefined, work);
}
