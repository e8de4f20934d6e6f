import type { Entry } from '../../raft/index.ts';
import { decodeCheckedData, encodeData } from '../codec/records.ts';
import { dataKey, keySpaces } from '../disk/key-spaces.ts';
import { keyText } from '../disk/layer.ts';
import { checksumOf, RECORD_SUMS, RecordSums } from '../record-sums.ts';
import { type Draft, type DraftRecord, NO_LEVEL } from './draft.ts';
import { readLevelFiles, WRITE_AHEAD_LEVEL } from './level-files.ts';
import { isSealed } from './level-table.ts';
import type { Remains } from './remains.ts';
import { openQuietStore, Replay } from './replay.ts';

/** Each round reads all files. A repaired record can leave another one as the only cause of a wrong sum. */
const ROUNDS_MAX = 8;
/** With more wrong sums than this share, a lost record could hide behind those that are known. */
const EXPLAINED_SHARE_MAX = 1 / 16;

export interface Verdict {
  /** The user keys (see `keyText`) whose record, or whose lack of one, may be wrong. */
  readonly doubtful: Set<string>;
  /** Whether all other records are proved right, and none is missing. */
  readonly isComplete: boolean;
  /** How many records are retained without proof, because they are not near any damage. */
  readonly unproved: number;
}

/** Compares the data records of a draft with the record sums, and replaces those whose right version can be found. */
export class Repair {
  /** The user keys of the replaced records, each with the revision that the damaged state had. */
  readonly replaced = new Map<string, number>();
  readonly #draft: Draft;
  readonly #remains: Remains;
  /** The expected sums minus those of the draft; undefined if the state has none. */
  readonly #difference: RecordSums | undefined;
  #keys = 0;
  #records = 0;

  constructor(draft: Draft, remains: Remains) {
    this.#draft = draft;
    this.#remains = remains;
    this.#difference = remains.meta?.sums && new RecordSums(remains.meta.sums.records);
  }

  /** @param applied the last entries that the state includes, without a gap. */
  async run(applied: readonly Entry[], scratch: string): Promise<Verdict> {
    await this.#count();
    if (this.#isExact()) return { doubtful: new Set(), isComplete: true, unproved: 0 };
    await this.#takeFromLog(applied, scratch);
    for (let round = 0; round < ROUNDS_MAX && !this.#isExact(); round++)
      if (!(await this.#tryOtherVersions())) break;
    return await this.#judge();
  }

  /** Replaces all records by those of a complete log. @returns whether the sums show that the state had other writes */
  async contradicts(log: readonly Entry[], scratch: string): Promise<boolean> {
    await this.#count();
    if (!this.#isExact()) await this.#takeFromLog(log, scratch);
    return this.#difference?.isZero === false;
  }

  /** Whether the draft may be wrong about this user key. */
  suspects(key: Uint8Array): boolean {
    return (
      this.#difference?.suspects(key) ?? this.#isInHole({ key: dataKey(key), level: NO_LEVEL })
    );
  }

  /** Whether the sums point at this user key, and so few are wrong that this is no coincidence. */
  singlesOut(key: Uint8Array): boolean {
    return this.#wrongShare() <= EXPLAINED_SHARE_MAX && this.suspects(key);
  }

  #wrongShare(): number {
    const sums = this.#difference?.values;
    return sums === undefined ? 1 : sums.filter((sum) => sum !== 0).length / RECORD_SUMS;
  }

  async #count(): Promise<void> {
    for await (const { key, bytes } of this.#draft.records(keySpaces.data)) {
      this.#difference?.add(key.subarray(1), -sumOf(bytes));
      this.#keys++;
      if (bytes !== undefined) this.#records++;
    }
  }

  #isExact(): boolean {
    return this.#difference?.isZero === true;
  }

  async #takeFromLog(applied: readonly Entry[], scratch: string): Promise<void> {
    await using store = await openQuietStore(scratch);
    const isComplete = applied.length === this.#remains.index;
    const replay = new Replay(store, () => !isComplete);
    for (const entry of applied) {
      const replayed = await replay.apply(entry);
      for (const { key } of replayed?.trusted ?? []) await this.#draft.mention(dataKey(key));
    }
    for (const text of replay.written.keys())
      await this.#draft.mention(dataKey(Buffer.from(text, 'latin1')));
    using view = store.view();
    for await (const record of this.#draft.records(keySpaces.data)) {
      const name = record.key.subarray(1);
      const isSuspect = this.#difference?.suspects(name) ?? this.#isInHole(record);
      if (!isComplete && !(isSuspect && replay.knows(name))) continue;
      const logged = view.get(name);
      // The state may not have finished a range delete.
      if (!isSuspect && logged === undefined && replay.isInDeletedRange(name)) continue;
      const expiresAtMs = replay.written.get(keyText(name));
      const bytes = logged && encodeData(record.key, { ...logged, expiresAtMs });
      await this.#replace({ ...record, level: WRITE_AHEAD_LEVEL }, bytes);
    }
  }

  /** Tries for each suspect whether its deletion, or another version in the files, fits. @returns whether any did */
  async #tryOtherVersions(): Promise<boolean> {
    const difference = this.#difference;
    if (difference === undefined) return false;
    let hasChanged = false;
    const attempt = async (record: DraftRecord, bytes: Buffer | undefined): Promise<void> => {
      if (!explains(difference, record.key.subarray(1), sumOf(bytes) - sumOf(record.bytes))) return;
      await this.#replace(record, bytes);
      hasChanged = true;
    };
    for await (const record of this.#draft.records(keySpaces.data))
      await attempt(record, undefined);
    for await (const { versions } of readLevelFiles(this.#remains.folder)) {
      for (const version of versions) {
        const { key, bytes } = version;
        if (key[0] === keySpaces.data && this.suspects(key.subarray(1)) && isSealed(version))
          await attempt(this.#draft.get(key), bytes);
      }
    }
    return hasChanged;
  }

  async #replace(record: DraftRecord, bytes: Buffer | undefined): Promise<void> {
    await this.#draft.put({ ...record, bytes });
    const change = sumOf(bytes) - sumOf(record.bytes);
    if (change === 0) return;
    const name = record.key.subarray(1);
    this.#difference?.add(name, -change);
    this.#records += Number(bytes !== undefined) - Number(record.bytes !== undefined);
    this.replaced.set(
      keyText(name),
      record.bytes === undefined ? 0 : decodeCheckedData(record.bytes).revision,
    );
  }

  async #judge(): Promise<Verdict> {
    const { holes, meta } = this.#remains;
    const sums = this.#difference?.values;
    const wrongShare = this.#wrongShare();
    // After a large loss, all four sums of many intact records are wrong. The place of the damage then decides.
    const goesByPlace =
      sums === undefined || (holes.length > 0 && this.#keys * wrongShare ** 4 > 1);
    const doubtful = new Set<string>();
    const covered = new RecordSums();
    let accounted = this.#records;
    let unproved = 0;
    for await (const record of this.#draft.records(keySpaces.data)) {
      const name = record.key.subarray(1);
      if (this.#difference?.suspects(name) === false) continue;
      if (goesByPlace && !this.#isInHole(record)) {
        if (record.bytes !== undefined) unproved++;
        continue;
      }
      doubtful.add(keyText(name));
      covered.add(name, 1);
      if (record.bytes === undefined) accounted++;
    }
    const isExplained =
      wrongShare <= EXPLAINED_SHARE_MAX &&
      sums?.every((sum, at) => sum === 0 || covered.values[at] !== 0) === true;
    return {
      doubtful,
      unproved,
      isComplete: isExplained && unproved === 0 && accounted >= (meta?.records ?? 0),
    };
  }

  /** Whether a newer version may have been in a damaged part of a table. */
  #isInHole({ key, level }: Pick<DraftRecord, 'key' | 'level'>): boolean {
    return this.#remains.holes.some(
      (hole) => hole.level <= level && key.compare(hole.start) >= 0 && key.compare(hole.end) <= 0,
    );
  }
}

function sumOf(bytes: Buffer | undefined): number {
  return bytes === undefined ? 0 : checksumOf(bytes);
}

/** Whether this change of a suspect's checksum makes one of its sums right. A wrong version does so once in 2^30 cases. */
function explains(difference: RecordSums, key: Uint8Array, change: number): boolean {
  if (!difference.suspects(key)) return false;
  difference.add(key, -change);
  const fits = !difference.suspects(key);
  difference.add(key, change);
  return fits;
}
