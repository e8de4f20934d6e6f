import { systemKey } from '../../../barrier/index.ts';
import type { Cancellation } from '../../../lib/index.ts';
import type {
  Read,
  Revision,
  Store,
  Transaction,
  TransactionResult,
} from '../../../store/index.ts';

/** The range of keys of all records whose names begin with `prefix`. */
export function systemRange(prefix: string): {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
} {
  const start = systemKey(prefix);
  // Names are ASCII, so the end of the range is the same prefix with its last byte raised by one.
  const end = Uint8Array.from(start);
  end[end.length - 1] = (end.at(-1) ?? 0) + 1;
  return { start, end };
}

export function hasRecord(store: Store, name: string): boolean {
  using view = store.view();
  return view.get(systemKey(name)) !== undefined;
}

/** The condition that a record stays as it is now, or stays absent. */
export function unchanged(store: Store, name: string): Read {
  using view = store.view();
  const key = systemKey(name);
  return { key, revision: view.get(key)?.revision ?? (0 as Revision) };
}

/** The writes that make `changes`, in which `undefined` deletes a record. */
export function systemWrites(
  changes: ReadonlyMap<string, Uint8Array | undefined>,
): Transaction['writes'] {
  return [...changes].map(([name, value]) =>
    value === undefined
      ? { kind: 'delete', key: systemKey(name) }
      : { kind: 'put', key: systemKey(name), value },
  );
}

export interface SystemRecord {
  readonly value: Uint8Array;
  /** The record's revision; 0 if it is absent. */
  readonly revision: Revision;
}

export type SystemCommit = (
  transaction: Transaction,
  signal: Cancellation,
) => Promise<TransactionResult>;

/**
 * Plain records of the cluster, by name: members, seal envelopes, the sealed keyring, audit heads.
 * Each is public or sealed by itself.
 */
export class SystemRecords {
  readonly #store: Store;
  readonly #commit: SystemCommit;

  constructor(store: Store, commit: SystemCommit) {
    this.#store = store;
    this.#commit = commit;
  }

  /** The revision of the whole state. */
  get revision(): Revision {
    return this.#store.revision;
  }

  get(name: string): SystemRecord | undefined {
    using view = this.#store.view();
    return view.get(systemKey(name));
  }

  /** @param after the last name of the previous page. */
  async list(
    prefix: string,
    limit: number,
    after?: string,
  ): Promise<readonly { name: string; value: Uint8Array }[]> {
    using view = this.#store.view();
    const { start, end } = systemRange(prefix);
    const from = after === undefined ? start : systemKey(`${after}\0`);
    const found = await view.range({ start: from, end, limit });
    return found.map(({ key, value }) => ({
      name: nameOf(key),
      value,
    }));
  }

  /**
   * Writes all of `changes` (`undefined` deletes) if no record in `expected` was changed meanwhile.
   * @returns false if one was.
   */
  async write(
    changes: ReadonlyMap<string, Uint8Array | undefined>,
    expected: ReadonlyMap<string, Revision>,
    signal: Cancellation,
  ): Promise<boolean> {
    const result = await this.#commit(
      {
        reads: [...expected].map(([name, revision]) => ({ key: systemKey(name), revision })),
        writes: systemWrites(changes),
      },
      signal,
    );
    return result.kind === 'committed';
  }

  /**
   * Writes all of `changes` over the present records.
   * @returns false if one of them was changed before it was written.
   */
  update(
    changes: ReadonlyMap<string, Uint8Array | undefined>,
    signal: Cancellation,
  ): Promise<boolean> {
    const expected = new Map<string, Revision>();
    for (const name of changes.keys()) {
      expected.set(name, this.get(name)?.revision ?? (0 as Revision));
    }
    return this.write(changes, expected, signal);
  }

  /**
   * Calls `listener` after each applied batch that changed a record whose name begins with `prefix`.
   * @param listener gets their names, or none if a whole range of records may have changed.
   */
  onChange(prefix: string, listener: (names: readonly string[]) => void): () => void {
    const wanted = Buffer.from(systemKey(prefix));
    const isWanted = (key: Uint8Array) =>
      // Nearly all keys belong to other records, and differ in their first byte.
      key[0] === wanted[0] &&
      key.length >= wanted.length &&
      wanted.compare(key, 0, wanted.length) === 0;
    return this.#store.onApplied((keys, _revision, ranges) => {
      const touched = keys.some(isWanted) ? keys.filter(isWanted) : [];
      // After a snapshot was installed, everything may have changed.
      const inRange = ranges.some(
        ({ start, end }) => wanted.compare(end) < 0 && startsBefore(start, wanted),
      );
      if (touched.length > 0 || inRange) listener(touched.map(nameOf));
    });
  }
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key.subarray(1)).toString('utf8');
}

/** Whether a range that begins at `start` can hold a key with `prefix`. */
function startsBefore(start: Uint8Array, prefix: Buffer): boolean {
  return prefix.compare(start, 0, Math.min(start.length, prefix.length)) >= 0;
}

/** The record that marks a restore in progress. No snapshot replaces it. */
export const RESTORING_RECORD = 'cluster/restoring';
/** The record that each restore writes at its end. Its revision shows a node that was away that there was one. */
export const RESTORED_RECORD = `${RESTORING_RECORD}/finished`;

export function encodeJson(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}
