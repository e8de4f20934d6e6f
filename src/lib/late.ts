import { invariant } from './errors/invariant.ts';
import { StrongroomError } from './errors/strongroom-error.ts';

/** A dependency that is built after a part that needs it, because the two need each other. */
export class Late<T extends object> {
  readonly #name: string;
  #value: T | undefined;

  constructor(name: string) {
    this.#name = name;
  }

  set(value: T): T {
    invariant(this.#value === undefined, 'A late dependency is set once', { name: this.#name });
    this.#value = value;
    return value;
  }

  /** @throws StrongroomError `node.stopping`, which callers retry, because another node may call one that is starting. */
  get(): T {
    if (this.#value !== undefined) return this.#value;
    throw new StrongroomError(
      'node.stopping',
      `The node is starting, and has no ${this.#name} yet`,
    );
  }

  /** For callers that have a right result without it. */
  ifSet(): T | undefined {
    return this.#value;
  }
}
