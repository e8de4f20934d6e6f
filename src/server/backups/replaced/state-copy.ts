/**
 * The copy of a replaced state, inside the cluster's store. Each copy has four key spaces. A record's key differs from
 * the original only in its first byte, so it is never too long, and the copy is read in place like any state.
 */
import { SEALED_SPACE, systemKey } from '../../../barrier/index.ts';
import { concatBytes } from '../../../lib/index.ts';
import type { Revision, Store, StoredEntry, View, Write } from '../../../store/index.ts';
import type { KeyWrite, Put } from '../restore/restore-batches.ts';
import { hasKey, recordsOf } from '../restore/stored-records.ts';
import type { StoreRange } from '../restore/token-fence.ts';

export const COPIES_MAX = 16;
const FIRST_SPACE = 0x80;
const spaces = {
  system: 0,
  sealed: 1,
  /** The keys of credentials that only the restore has ended. */
  ended: 2,
  /** The digests of differences that the restore did not carry forward. */
  lost: 3,
} as const;
const SPACES = Object.keys(spaces).length;
const SYSTEM_SPACE = systemKey('')[0] ?? 0;
/** revision (8) | deadline (8; NaN: none), before the value. The store must not see the deadline. */
const HEAD_BYTES = 16;
const MARK = Uint8Array.of(1);

export const ALL_COPIES = spaceRange(FIRST_SPACE, SPACES * COPIES_MAX);
/** The ranges that hold a state's records. */
export const STATE_RANGES = [spaceRange(SYSTEM_SPACE), spaceRange(SEALED_SPACE)];

export class StateCopy {
  readonly #store: Store;
  readonly #first: number;

  constructor(store: Store, slot: number) {
    this.#store = store;
    this.#first = FIRST_SPACE + SPACES * slot;
  }

  put({ key, value, revision, expiresAtMs = Number.NaN }: StoredEntry): Put {
    const head = Buffer.alloc(HEAD_BYTES);
    head.writeDoubleBE(revision, 0);
    head.writeDoubleBE(expiresAtMs, 8);
    return { kind: 'put', key: this.#inCopy(key), value: concatBytes(head, value) };
  }

  /** The state as it was. A range must not span both of `STATE_RANGES`. */
  view(): View {
    const view = this.#store.view();
    return {
      revision: view.revision,
      isDiskSlow: false,
      preload: () => undefined,
      isKnownEmpty: () => false,
      get: (key) => {
        const stored = view.get(this.#inCopy(key));
        return stored && original(key, stored.value);
      },
      range: async (options) => {
        const space = options.start[0] ?? 0;
        const start = this.#inCopy(options.start);
        const end =
          options.end[0] === space ? this.#inCopy(options.end) : spaceRange(start[0] ?? 0).end;
        const page = await view.range({ ...options, start, end, keysOnly: false });
        return page.map(({ key, value }) => original(inSpace(space, key), value));
      },
      [Symbol.dispose]: () => view[Symbol.dispose](),
    };
  }

  markEnded(key: Uint8Array): Put {
    return { kind: 'put', key: inSpace(this.#first + spaces.ended, key), value: MARK };
  }

  wasEnded(key: Uint8Array): boolean {
    return hasKey(this.#store, this.markEnded(key).key);
  }

  /** The marks of credentials that exist again. They must go, because such a credential can be revoked again. */
  async *outdatedMarks(): AsyncGenerator<KeyWrite> {
    for await (const { key } of recordsOf(this.#store, spaceRange(this.#first + spaces.ended)))
      if (hasKey(this.#store, inSpace(SEALED_SPACE, key))) yield { kind: 'delete', key };
  }

  markLost(digest: Uint8Array): Put {
    const key = concatBytes(Uint8Array.of(this.#first + spaces.lost), digest);
    return { kind: 'put', key, value: MARK };
  }

  wasLost(digest: Uint8Array): boolean {
    return hasKey(this.#store, this.markLost(digest).key);
  }

  erasure(): Write {
    return { kind: 'delete-range', ...spaceRange(this.#first, SPACES) };
  }

  #inCopy(key: Uint8Array): Uint8Array {
    return inSpace(this.#first + (key[0] === SEALED_SPACE ? spaces.sealed : spaces.system), key);
  }
}

export type CopiedKey =
  | { readonly slot: number; readonly kind: 'ended' }
  | { readonly slot: number; readonly kind: 'lost' }
  | { readonly slot: number; readonly kind: 'record'; readonly original: Uint8Array };

/** What a key of the store means in its copy; undefined if it belongs to none. */
export function locateInCopy(key: Uint8Array): CopiedKey | undefined {
  const offset = (key[0] ?? 0) - FIRST_SPACE;
  const slot = Math.floor(offset / SPACES);
  if (slot < 0 || slot >= COPIES_MAX) return undefined;
  const space = offset % SPACES;
  if (space === spaces.ended) return { slot, kind: 'ended' };
  if (space === spaces.lost) return { slot, kind: 'lost' };
  const originalSpace = space === spaces.sealed ? SEALED_SPACE : SYSTEM_SPACE;
  return { slot, kind: 'record', original: inSpace(originalSpace, key) };
}

function original(key: Uint8Array, stored: Uint8Array): StoredEntry {
  const head = new DataView(stored.buffer, stored.byteOffset, HEAD_BYTES);
  const deadline = head.getFloat64(8);
  return {
    key,
    value: stored.subarray(HEAD_BYTES),
    revision: head.getFloat64(0) as Revision,
    expiresAtMs: Number.isNaN(deadline) ? undefined : deadline,
  };
}

function inSpace(space: number, key: Uint8Array): Uint8Array {
  const moved = new Uint8Array(key);
  moved[0] = space;
  return moved;
}

function spaceRange(first: number, count = 1): StoreRange {
  return { start: Uint8Array.of(first), end: Uint8Array.of(first + count) };
}
