import { atOnce, mapInSteps, RecentCache, type Steps } from '../../../lib/index.ts';
import type { AuditHasher } from './audit-hash.ts';
import { jsonValues } from './json-values.ts';

/** The most values of a message that are recorded. Those of a request and its response must fit into one line. */
export const VALUES_MAX = 4_000;
/** Short values are hashed only among the first ones, because a hash is many times their size. */
const FIRST_VALUES = 64;
const LATER_CHARACTERS_MIN = 6;
const HASH_CHARACTERS = 80;
const ENTRY_BYTES = 160;
/** Lists are cached by their length, so that long ones neither fill the memory nor push out many short ones. */
const CACHES = [
  { valuesMax: 4, sizeMax: 32_768 },
  { valuesMax: 64, sizeMax: 4_096 },
  { valuesMax: VALUES_MAX + 1, sizeMax: 32 },
];

/**
 * Hashes each value of a secret, so that a leaked one can be found in the audit log. Parsing and hashing would slow down
 * every read, so the result is cached by the keyed hash of the whole secret. The cache thus has no plaintext, and its
 * entries are never found under another key.
 */
export class ValueHashes {
  readonly #hash: AuditHasher;
  readonly #caches = CACHES.map(({ valuesMax, sizeMax }) => ({
    valuesMax,
    lists: new RecentCache<string, string>({
      sizeMax,
      budget: { part: 'other', entryBytes: ENTRY_BYTES + (valuesMax * HASH_CHARACTERS) / 2 },
    }),
  }));

  constructor(hash: AuditHasher) {
    this.#hash = hash;
  }

  /** Returns the items of a JSON list. The last is "truncated" if any are left out. @param hashed the hash of `json`. */
  of(json: unknown, hashed: string): string {
    return this.#cached(hashed) ?? atOnce(this.#hashAll(json, hashed));
  }

  /** Fills the cache for `of`, in steps. */
  *prepare(json: unknown, hashed: string): Steps<void> {
    if (this.#cached(hashed) === undefined) yield* this.#hashAll(json, hashed);
  }

  #cached(hashed: string): string | undefined {
    for (const { lists } of this.#caches) {
      const cached = lists.get(hashed);
      if (cached !== undefined) return cached;
    }
    return undefined;
  }

  *#hashAll(json: unknown, hashed: string): Steps<string> {
    const values = yield* jsonValues(json, VALUES_MAX + 1);
    yield;
    const texts = new Set(values.map(([, text]) => text));
    const recorded = [...texts]
      .filter((text, at) => at < FIRST_VALUES || text.length >= LATER_CHARACTERS_MIN)
      .slice(0, VALUES_MAX);
    const items = yield* mapInSteps(recorded, (text) => `"${this.#hash(text)}"`);
    if (items.length < texts.size || values.length > VALUES_MAX) items.push('"truncated"');
    const list = items.join(',');
    this.#caches.find(({ valuesMax }) => items.length <= valuesMax)?.lists.set(hashed, list);
    return list;
  }
}
