import { randomBytes } from 'node:crypto';
import type { Barrier } from '../../barrier/index.ts';
import { RecentCache } from '../../lib/index.ts';
import { KeyedDigest } from './keyed-digest.ts';

/** Size of the cache for hashes of names, about 200 bytes each. Programs request the same secrets repeatedly. */
const NAMES_MAX = 32_768;
const NAME_CHARACTERS_MAX = 256;

/** The key for hashes in the audit log: the cluster's while this node is unsealed, otherwise a temporary one. */
export class AuditKey implements Disposable {
  readonly #passing = digestUnder(randomBytes(32));
  #digest: KeyedDigest | undefined;
  /** Cached hashes of names under the present key. */
  readonly #names = new RecentCache<string, string>({
    sizeMax: NAMES_MAX,
    budget: { part: 'names', entryBytes: 200 },
  });

  use(barrier: Barrier | undefined): void {
    this.#digest?.[Symbol.dispose]();
    this.#digest = undefined;
    this.#names.clear();
    if (barrier === undefined) return;
    using key = barrier.deriveSecret('audit');
    this.#digest = new KeyedDigest(key.reveal());
  }

  /**
   * Hashes a value for the audit log.
   * @param isName whether `value` is a name and not a secret, because only names are cached.
   * @returns hex after a prefix for the kind of key, so that hashes under different keys never look alike.
   */
  hashOf(value: string | Uint8Array, isName = false): string {
    if (!isName || typeof value !== 'string' || value.length > NAME_CHARACTERS_MAX)
      return this.#hashOf(value);
    let hash = this.#names.get(value);
    if (hash === undefined) {
      hash = this.#hashOf(value);
      // Copies the name, because a part of a longer text would keep all of that text in memory.
      this.#names.set(` ${value}`.slice(1), hash);
    }
    return hash;
  }

  #hashOf(value: string | Uint8Array): string {
    return this.#digest === undefined
      ? `hmac-sealed:${this.#passing.hex(value)}`
      : `hmac-sha256:${this.#digest.hex(value)}`;
  }

  [Symbol.dispose](): void {
    this.use(undefined);
    this.#passing[Symbol.dispose]();
  }
}

/** Returns the keyed digest for a key, and overwrites `key`. */
function digestUnder(key: Uint8Array): KeyedDigest {
  const digest = new KeyedDigest(key);
  key.fill(0);
  return digest;
}
