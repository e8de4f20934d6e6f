import type { Barrier } from '../../../barrier/index.ts';
import { hasCode } from '../../../lib/index.ts';

/** Makes records of the present state readable with the keys of a snapshot. */
export class Resealer implements Disposable {
  readonly #present: Barrier;
  readonly #restored: Barrier;

  /** @param restored is disposed of with this object. */
  constructor(present: Barrier, restored: Barrier) {
    this.#present = present;
    this.#restored = restored;
  }

  /** @returns `value` itself if the snapshot's keys decrypt it, and undefined if the present keys don't either. */
  reseal(key: Uint8Array, value: Uint8Array): Uint8Array | undefined {
    const location = unlessUnreadable(() => this.#restored.openLocation(key));
    if (location === undefined) return undefined;
    return (
      unlessUnreadable(() => this.#restored.readValue(location, value, () => value)) ??
      unlessUnreadable(() => {
        const plaintext = this.#present.openValue(location, value);
        const sealed = this.#restored.sealValue(location, plaintext);
        plaintext.fill(0);
        return sealed;
      })
    );
  }

  [Symbol.dispose](): void {
    this.#restored[Symbol.dispose]();
  }
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, 'barrier.tampered', 'barrier.no-namespace-key')) return undefined;
    throw error;
  }
}
