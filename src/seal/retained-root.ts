import { type Clock, SecretBytes, type Timer } from '../lib/index.ts';
import { rootIdOf } from './envelope.ts';
import type { SealLayout, SealRecords } from './records.ts';
import { catchUp, type Root } from './root.ts';

/** How long a root key is retained. It is short, because a node that rebuilds its state would miss an order to seal. */
export const RETENTION_MS_MAX = 10 * 60_000;

/**
 * Passes the root from one seal to the next in the same process. A node that rebuilds its damaged state would otherwise
 * wait for people with shares, although it held the key a moment ago. The root is as well protected here as in the
 * first seal. It is overwritten when it is taken, too old, useless, or no longer wanted.
 */
export class RetainedRoot implements Disposable {
  readonly #clock: Clock;
  #root: Root | undefined;
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#root === undefined;
  }

  /** Stores a copy of `root` for a limited time. */
  retain(root: Root): void {
    this[Symbol.dispose]();
    this.#root = { ...root, secret: SecretBytes.copy(root.secret.reveal()) };
    this.#timer = this.#clock.after(RETENTION_MS_MAX, () => this[Symbol.dispose]());
  }

  /**
   * The root that `layout` names, if the stored one leads to it. The caller owns it then. If the records are older than
   * the stored root, it returns undefined and retains the root, because the new state is still being filled.
   */
  take(records: SealRecords, layout: SealLayout): Root | undefined {
    const stored = this.#root;
    if (stored === undefined || layout.rootGeneration < stored.generation) return undefined;
    const root = catchUp(records, layout, stored);
    if (root === stored) this.#root = undefined;
    this[Symbol.dispose]();
    // The state was damaged, possibly by faulty memory, so the root is checked again.
    if (root === undefined || (root.id === layout.rootId && rootIdOf(root.secret) === root.id)) {
      return root;
    }
    root.secret[Symbol.dispose]();
    return undefined;
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel();
    this.#root?.secret[Symbol.dispose]();
    this.#timer = undefined;
    this.#root = undefined;
  }
}
