import type { Logger } from '../../../lib/telemetry/index.ts';

/** Closes the parts that a node has opened, in reverse order. If one fails, the others are closed anyway. */
export class Closers {
  readonly #log: Logger;
  readonly #closers: { readonly name: string; readonly close: () => Promise<void> | void }[] = [];

  constructor(log: Logger) {
    this.#log = log;
  }

  add(name: string, close: () => Promise<void> | void): void {
    this.#closers.push({ name, close });
  }

  /** Adds something disposable, and returns it. */
  own<T extends Disposable | AsyncDisposable>(name: string, thing: T): T {
    this.add(name, async () => {
      if (Symbol.asyncDispose in thing) await thing[Symbol.asyncDispose]();
      else thing[Symbol.dispose]();
    });
    return thing;
  }

  async closeAll(): Promise<void> {
    for (let next = this.#closers.pop(); next !== undefined; next = this.#closers.pop()) {
      try {
        await next.close();
      } catch (error) {
        this.#log.warn(
          { part: next.name, error: String(error) },
          'A component did not close cleanly',
        );
      }
    }
  }
}
