import type { Barrier } from '../../../barrier/index.ts';
import { equalBytes, hasCode } from '../../../lib/index.ts';
import { decodeRecord, encodeRecord, type TokenRecord } from '../../../vault/index.ts';

/** Makes tokens of the present state readable with the keys of a snapshot. */
export class Resealer implements Disposable {
  readonly #present: Barrier;
  readonly #restored: Barrier;

  /** @param restored is disposed of with this object. */
  constructor(present: Barrier, restored: Barrier) {
    this.#present = present;
    this.#restored = restored;
  }

  /**
   * Chooses between the present record of a token and the saved one.
   * @returns the present one, sealed again if necessary; undefined if it is older or cannot be decrypted.
   */
  reseal(key: Uint8Array, present: Uint8Array, saved: Uint8Array): Uint8Array | undefined {
    if (equalBytes(present, saved)) return present;
    const location = unlessUnreadable(() => this.#restored.openLocation(key));
    if (location === undefined) return undefined;
    const read = (barrier: Barrier, value: Uint8Array) =>
      unlessUnreadable(() => barrier.readValue(location, value, decodeRecord<TokenRecord>));
    // An interrupted restore may have sealed it again already.
    const token = read(this.#present, present) ?? read(this.#restored, present);
    const savedToken = read(this.#restored, saved);
    if (token === undefined || (savedToken !== undefined && isNewer(savedToken, token)))
      return undefined;
    return this.#restored.sealValue(location, encodeRecord(token));
  }

  [Symbol.dispose](): void {
    this.#restored[Symbol.dispose]();
  }
}

/** A snapshot is newer than the state after a recovery, or after the restore of an older one. */
function isNewer(saved: TokenRecord, present: TokenRecord): boolean {
  const isOrphaned = saved.parent === undefined && present.parent !== undefined;
  return isOrphaned || saved.lastRenewedAtMs > present.lastRenewedAtMs;
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, 'barrier.tampered', 'barrier.no-namespace-key')) return undefined;
    throw error;
  }
}
