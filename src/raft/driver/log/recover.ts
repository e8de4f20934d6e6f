import { asBuffer, type StrongroomError } from '../../../lib/index.ts';
import type { Entry, HardState, LogIndex, Term } from '../../core/index.ts';
import type { Disk } from '../disk.ts';
import { EntryWindow } from './entry-window.ts';
import { type ScanEnd, type ScannedFrame, scanSegment } from './frames.ts';
import { requireSameNode } from './high-water.ts';
import { logUnusable } from './log-errors.ts';
import { type LogBase, type LogIdentity, readRecords } from './records.ts';
import { listSegments, segmentBegins, segmentName } from './segment-begins.ts';

/** Called after each small part of the work; the caller awaits the returned promise. */
export type Rest = () => Promise<void> | undefined;

/** The position of one write's entries in the log. The next run replaces those from its own `first` on. */
export interface Run {
  readonly first: LogIndex;
  readonly segment: number;
  readonly offset: number;
  readonly bytes: number;
}

export interface Segment {
  readonly number: number;
  bytes: number;
  /** The highest index written to this segment, or that of a later split. It can be deleted once the state has that. */
  lastIndex: LogIndex;
}

export interface RecoveredLog {
  readonly window: EntryWindow;
  readonly hard: HardState;
  /** Where the log started, or where a snapshot last reset it; unknown once that segment was removed. */
  readonly origin: LogBase | undefined;
  readonly runs: Run[];
  readonly segments: Segment[];
  readonly chain: number;
  /** The chain before the first frame that was read. */
  readonly chainBefore: number | undefined;
  /** Numbers of earlier segments that were not read, because the state includes all of their entries. */
  readonly older: readonly number[];
  /** Whether nothing was ever written. */
  readonly empty: boolean;
  /** Describes acknowledged data that can no longer be read: a sentence for the log. */
  readonly damage: string | undefined;
}

export const NO_HARD_STATE: HardState = {
  term: 0 as Term,
  vote: undefined,
  commit: 0 as LogIndex,
};

/**
 * Reads a log directory back, and checks every byte that the state does not include yet. A write that was torn by a
 * crash is truncated. If synced data is damaged, the log ends before it, and the rest is renamed and set aside.
 *
 * @param applied entries after it must be in memory, and segments without any such entries are left to `recoverOlder`.
 * @throws StrongroomError `raft.wrong-cluster`
 */
export async function recoverLog(
  disk: Disk,
  identity: LogIdentity,
  options: {
    readonly applied: LogIndex;
    readonly windowBytesMax: number;
    readonly onDamage: (damage: string) => Promise<void>;
  },
): Promise<RecoveredLog> {
  const newest = await recoverNewest(disk, identity, options);
  if (newest !== undefined) return newest;
  const numbers = await listSegments(disk);
  const replay = new Replay(identity, options);
  const damage = await readSegments(disk, replay, numbers);
  if (damage !== undefined) {
    const { segment, offset, what } = damage;
    await options.onDamage(what);
    if (offset > 0) await cutDamaged(disk, segment, offset);
    await setAside(
      disk,
      numbers.filter((number) => number > segment || (number === segment && offset === 0)),
    );
  }
  return { ...replay.result(numbers.length === 0), damage: damage?.what };
}

/** Recovers the log from its newest segments. @returns `undefined` if the other segments are needed too */
async function recoverNewest(
  disk: Disk,
  identity: LogIdentity,
  options: { readonly applied: LogIndex; readonly windowBytesMax: number },
): Promise<RecoveredLog | undefined> {
  const numbers = await listSegments(disk);
  const needed = await firstNeeded(disk, numbers, options.applied);
  if (needed === 0) return undefined;
  const replay = new Replay(identity, options);
  const damage = await readSegments(disk, replay, numbers.slice(needed));
  if (damage !== undefined || !replay.beginsAfterKnownTerm) return undefined;
  return { ...replay.result(false), older: numbers.slice(0, needed) };
}

/**
 * Reads the segments that `recoverLog` skipped, in small parts. The caller uses all of them or none, because the state
 * includes their entries anyway.
 */
export async function recoverOlder(
  disk: Disk,
  identity: LogIdentity,
  { older, chainBefore }: Pick<RecoveredLog, 'older' | 'chainBefore'>,
  rest: Rest,
): Promise<RecoveredLog> {
  const replay = new Replay(identity, { applied: Number.MAX_SAFE_INTEGER, windowBytesMax: 0 });
  const damage = await readSegments(disk, replay, older, rest);
  const found = replay.result(false);
  const follows = found.chain === chainBefore;
  const gap = follows ? undefined : `${segmentName(older.at(-1) ?? 0)} ends too early`;
  return { ...found, damage: damage?.what ?? gap };
}

/**
 * The position of the newest segment that begins before the end of the state. No earlier segment has entries that still
 * need to be applied.
 */
async function firstNeeded(
  disk: Disk,
  numbers: readonly number[],
  applied: LogIndex,
): Promise<number> {
  for (let at = numbers.length - 1; at > 0; at--) {
    const begins = await segmentBegins(disk, numbers[at] ?? 0);
    // Earlier segments do not belong to this log; a crash prevented their removal.
    if (begins?.reset === true) return 0;
    if (begins !== undefined && begins.base.index < applied) return at;
  }
  return 0;
}

interface Damage {
  readonly segment: number;
  readonly offset: number;
  /** A description of the damage, for the log. */
  readonly what: string;
}

/** Replays segments in order. `rest` is set for older ones, in which no write can be torn. */
async function readSegments(
  disk: Disk,
  replay: Replay,
  numbers: readonly number[],
  rest?: Rest,
): Promise<Damage | undefined> {
  for (const [at, segment] of numbers.entries()) {
    const missing = (numbers[at - 1] ?? segment - 1) + 1;
    if (segment !== missing) return { segment, offset: 0, what: `segment ${missing} is missing` };
    const bytes = asBuffer(await disk.read(segmentName(segment)));
    const end = await replay.segment(bytes, segment, rest);
    const mayBeTorn = rest === undefined && at === numbers.length - 1;
    // The next write goes to the segment before an empty one, and a torn write counts as damage unless that is the last.
    if (mayBeTorn && bytes.length === 0) await cutTorn(disk, segment, 0);
    if (end.kind === 'clean') continue;
    const { offset } = end;
    if (end.kind === 'torn' && mayBeTorn) {
      await cutTorn(disk, segment, offset);
      return undefined;
    }
    const reason = end.kind === 'damaged' ? end.reason : 'it ends too early';
    const what = `${segmentName(segment)} is damaged at byte ${offset}: ${reason}`;
    return { segment, offset, what };
  }
  return undefined;
}

/** Truncates a torn write. No copy is needed, because no message ever depended on it. */
async function cutTorn(disk: Disk, number: number, offset: number): Promise<void> {
  if (offset === 0) await disk.remove(segmentName(number));
  else await disk.truncate(segmentName(number), offset);
  await disk.syncDirectory();
}

/** Truncates a damaged segment before the damage, and stores a copy of the whole segment next to it. */
async function cutDamaged(disk: Disk, number: number, offset: number): Promise<void> {
  const name = segmentName(number);
  await disk.overwrite(await asideName(disk, number), await disk.read(name));
  await disk.truncate(name, offset);
  await disk.syncDirectory();
}

/** Renames the segments after the damage. They are evidence, and must never be read as part of the log again. */
export async function setAside(disk: Disk, numbers: readonly number[]): Promise<void> {
  for (const number of numbers) {
    await disk.rename(segmentName(number), await asideName(disk, number));
  }
  if (numbers.length > 0) await disk.syncDirectory();
}

/** An unused name, because an earlier copy of the segment may be all that is left of its entries. */
async function asideName(disk: Disk, number: number): Promise<string> {
  const names = await disk.list();
  let name = `${segmentName(number)}.damaged`;
  for (let copy = 2; names.includes(name); copy++) name = `${segmentName(number)}.${copy}.damaged`;
  return name;
}

class Replay {
  readonly #identity: LogIdentity;
  readonly #applied: LogIndex;
  readonly #windowBytesMax: number;
  readonly #segments: Segment[] = [];
  #runs: Run[] = [];
  #window = new EntryWindow(0 as LogIndex, 0 as Term);
  #hard = NO_HARD_STATE;
  #origin: LogBase | undefined;
  #chain: number | undefined;
  #chainBefore: number | undefined;
  #begun = false;

  constructor(
    identity: LogIdentity,
    options: { readonly applied: number; readonly windowBytesMax: number },
  ) {
    this.#identity = identity;
    this.#applied = options.applied as LogIndex;
    this.#windowBytesMax = options.windowBytesMax;
  }

  async segment(bytes: Buffer, number: number, rest?: Rest): Promise<ScanEnd> {
    const frames = scanSegment(bytes, number, this.#chain);
    let next = frames.next();
    for (; next.done !== true; next = frames.next()) {
      this.#frame(next.value);
      const pause = rest?.();
      if (pause !== undefined) await pause;
    }
    this.#chain = next.value.chain;
    return next.value.end;
  }

  /** False if this part of the log replaces entries that earlier segments contain. */
  get beginsAfterKnownTerm(): boolean {
    return this.#window.termOf(this.#window.baseIndex) !== 0;
  }

  result(empty: boolean): RecoveredLog {
    return {
      window: this.#window,
      hard: this.#hard,
      origin: this.#origin,
      runs: this.#runs,
      segments: this.#segments,
      chain: this.#chain ?? 0,
      chainBefore: this.#chainBefore,
      older: [],
      empty,
      damage: undefined,
    };
  }

  #frame(frame: ScannedFrame): void {
    this.#chainBefore ??= frame.chainBefore;
    if (frame.offset === 0) {
      this.#segments.push({ number: frame.segment, bytes: 0, lastIndex: 0 as LogIndex });
    }
    const segment = this.#segments.at(-1);
    if (segment === undefined || segment.number !== frame.segment) {
      throw corrupt(`segment ${frame.segment} has no beginning`);
    }
    segment.bytes = frame.offset + frame.bytes;
    const entries: Entry[] = [];
    for (const record of readRecords(frame.body)) {
      if (record.kind === 'hard') this.#hard = record.hard;
      else if (record.kind === 'segment') this.#segmentRecord(record);
      else {
        // The write may contain entries of an earlier leader first. Entries that replace them need not follow the
        // previous entry.
        while ((entries.at(-1)?.index ?? -1) >= record.entry.index) entries.pop();
        entries.push(record.entry);
      }
    }
    const first = entries[0]?.index;
    if (first === undefined) return;
    for (const entry of entries) {
      this.#append(entry);
      if (entry.index > segment.lastIndex) segment.lastIndex = entry.index;
    }
    noteRun(this.#runs, {
      first,
      segment: frame.segment,
      offset: frame.offset,
      bytes: frame.bytes,
    });
    this.#window.evict(this.#applied, this.#windowBytesMax);
  }

  #segmentRecord(record: {
    readonly identity: LogIdentity;
    readonly base: LogBase;
    readonly reset: boolean;
  }): void {
    requireSameNode(record.identity, this.#identity);
    if (record.reset) this.#origin = record.base;
    if (this.#begun && !record.reset) return;
    this.#begun = true;
    this.#runs = [];
    this.#window.reset(record.base.index, record.base.term);
  }

  #append(entry: Entry): void {
    if (entry.index <= this.#window.baseIndex) {
      // The earlier segments were removed, and this entry replaces some of theirs. All of those were applied, so the
      // position of the state machine provides the term that is unknown here.
      this.#window.reset((entry.index - 1) as LogIndex, 0 as Term);
    }
    if (entry.index > this.#window.lastIndex + 1) {
      throw corrupt(`entry ${entry.index} follows entry ${this.#window.lastIndex}`);
    }
    if (entry.index <= this.#window.lastIndex) this.#window.cutFrom(entry.index);
    this.#window.append([entry]);
  }
}

/** Adds the newest run, and drops those that it completely replaces. */
export function noteRun(runs: Run[], run: Run): void {
  while ((runs.at(-1)?.first ?? -1) >= run.first) runs.pop();
  runs.push(run);
}

function corrupt(what: string): StrongroomError {
  return logUnusable(`Cannot read the Raft log: ${what}, though every checksum is right`);
}
