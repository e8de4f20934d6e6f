import { InvariantError, invariant, StrongroomError } from '../../../lib/index.ts';
import type {
  Entry,
  HardState,
  LogIndex,
  LogReader,
  Membership,
  NodeId,
  SnapshotMeta,
  Term,
} from '../../core/index.ts';
import type { AppendFile, Disk } from '../disk.ts';
import type { EntryWindow } from './entry-window.ts';
import { FrameBuffer } from './frame-buffer.ts';
import { encodeFrame } from './frames.ts';
import { diskFailed } from './log-errors.ts';
import { OlderSegments } from './older-segments.ts';
import { ReadBack } from './read-back.ts';
import { type LogBase, type LogIdentity, type LogRecord } from './records.ts';
import { type RecoveredLog, type Rest, recoverLog, type Segment, setAside } from './recover.ts';
import { segmentName } from './segment-begins.ts';
import { SegmentReader } from './segment-reader.ts';

export interface RaftLogOptions {
  readonly disk: Disk;
  readonly identity: LogIdentity;
  /** The position of the state machine, where the log continues if it is shorter itself. */
  readonly applied: SnapshotMeta;
  /** A segment that is larger than this is closed. */
  readonly segmentBytesMax: number;
  /** The limit for applied entries in memory. */
  readonly windowBytesMax: number;
  /** Awaited before anything is truncated, because a loss must still be known after a crash. */
  readonly onDamage: (damage: string) => Promise<void>;
}

/** The part of the log that `compact` leaves. */
export interface RetentionLimits {
  /** The log retains at least this many bytes. */
  readonly bytes: number;
  /** A node that is catching up needs everything after this entry. */
  readonly neededAfter: LogIndex | undefined;
  /** Entries after `neededAfter` are retained as long as the log does not exceed this size. */
  readonly neededBytesMax: number;
}

const NOBODY: Membership = { voters: [], learners: [], removed: [] };

/** The content of one storage write, in this order. */
export type LogChange =
  | { readonly kind: 'entries'; readonly entries: readonly Entry[] }
  | { readonly kind: 'hard'; readonly hard: HardState }
  | { readonly kind: 'reset'; readonly base: LogBase }
  | LogSplit;

/** Begins a segment after the applied entry `base`, and repeats the later entries in it. It is written alone. */
export interface LogSplit {
  readonly kind: 'split';
  readonly base: LogBase;
  readonly entries: readonly Entry[];
}

/**
 * The Raft log: readable in memory immediately (`stage`), on disk when `write` resolves. It consists of segments with
 * frames that are chained by checksum; see `frames.ts` for the format and `recover.ts` for reading it back.
 */
export class RaftLog implements LogReader {
  readonly #disk: Disk;
  readonly #identity: LogIdentity;
  readonly #options: RaftLogOptions;
  readonly #window: EntryWindow;
  readonly #readBack = new ReadBack();
  readonly #segments: Segment[];
  readonly older: OlderSegments;
  readonly #reader: SegmentReader;
  #base: LogBase;
  #hard: HardState;
  /** Everything up to here is applied. */
  #settled: LogIndex;
  #chain: number;
  /** The buffer of the write in progress. */
  readonly #frameBuffer = new FrameBuffer();
  #file: AppendFile | undefined;
  #fileBytes = 0;
  #snapshotMeta: SnapshotMeta | undefined;
  /** The log starts at `#base`, and the next write must record that on disk. */
  #pendingReset = false;
  #restsOnState = false;
  #writing = false;
  #broken = false;

  private constructor(options: RaftLogOptions, recovered: RecoveredLog) {
    this.#options = options;
    this.#disk = options.disk;
    this.#identity = options.identity;
    this.#window = recovered.window;
    this.#segments = recovered.segments;
    this.older = new OlderSegments(options.disk, options.identity, recovered);
    this.#reader = new SegmentReader(options.disk, recovered.runs, () => this.firstIndex());
    this.#base = recovered.origin ?? options.applied;
    this.#hard = recovered.hard;
    this.#settled = options.applied.index;
    this.#chain = recovered.chain;
  }

  /**
   * Opens the log in a directory, and creates it if the directory is empty.
   * @returns the log, and a description of any damage, which the caller has to judge.
   * @throws StrongroomError `raft.wrong-cluster`
   */
  static async open(options: RaftLogOptions): Promise<{
    readonly log: RaftLog;
    readonly hard: HardState;
    readonly origin: LogBase | undefined;
    readonly empty: boolean;
    readonly damage: string | undefined;
  }> {
    const { applied } = options;
    const recovered = await recoverLog(options.disk, options.identity, {
      applied: applied.index,
      windowBytesMax: options.windowBytesMax,
      onDamage: options.onDamage,
    });
    const log = new RaftLog(options, recovered);
    const gap = log.#gapAfter(applied);
    log.#alignWith(applied);
    const { hard, origin, empty, damage } = recovered;
    return { log, hard, origin, empty, damage: damage ?? gap };
  }

  firstIndex(): LogIndex {
    return (this.#window.baseIndex + 1) as LogIndex;
  }

  lastIndex(): LogIndex {
    return this.#window.lastIndex;
  }

  termOf(index: LogIndex): Term | undefined {
    return this.#window.termOf(index);
  }

  entries(from: LogIndex, to: LogIndex, bytesMax: number): readonly Entry[] | undefined {
    return this.#window.slice(from, to, bytesMax) ?? this.#readBack.take(from, to, bytesMax);
  }

  /**
   * Adds the segments that `open` skipped. Until then, a node that is behind does not receive a snapshot.
   *
   * @param persistState awaited before any segment is abandoned, because the state may not be durable up to there yet.
   * @returns a description of any damage; the segments are set aside then, as if they had been compacted.
   * @throws StrongroomError `raft.disk-failed`
   */
  async readOlder(rest: Rest, persistState: () => Promise<void>): Promise<string | undefined> {
    try {
      const found = await this.older.read(rest);
      // The older segments were dropped while they were being read.
      if (found === undefined || this.older.isRead) return undefined;
      const { window, runs, segments } = found;
      const isGap = window.lastIndex < this.#window.baseIndex;
      const damage =
        found.damage ?? (isGap ? `entry ${window.lastIndex + 1} is missing` : undefined);
      if (damage !== undefined) {
        await persistState();
        await setAside(this.#disk, this.older.drop());
        return damage;
      }
      this.older.drop();
      this.#window.extendBack(window);
      this.#reader.extendBack(runs);
      this.#segments.unshift(...segments);
      return undefined;
    } catch (error) {
      throw error instanceof StrongroomError ? error : diskFailed(error);
    }
  }

  /**
   * Reads the entries that `node` needs from `from` on and that are no longer in memory, so that `entries` can return
   * them once.
   * @throws StrongroomError as `read`
   */
  async readBack(node: NodeId, from: LogIndex, bytesMax: number): Promise<void> {
    this.#readBack.hold(node, await this.read(from, this.#window.heldFrom, bytesMax));
  }

  /** Drops the entries that were read back for lagging peers, because this node no longer sends to them. */
  forgetReadBack(): void {
    this.#readBack.clear();
  }

  snapshotMeta(): SnapshotMeta | undefined {
    if (this.older.isRead) return this.#snapshotMeta;
    void this.older.whenRead();
    return undefined;
  }

  /** Sets the description of the snapshot that could be created now. */
  offerSnapshot(meta: SnapshotMeta | undefined): void {
    this.#snapshotMeta = meta;
  }

  /** Makes entries readable immediately; `write` must follow with the same ones. */
  stage(entries: readonly Entry[]): void {
    this.#window.append(entries);
  }

  /** Resets the log to a snapshot. The next write abandons all segments, including those that were not read yet. */
  stageReset(meta: SnapshotMeta): void {
    const lastIndex = Number.MAX_SAFE_INTEGER as LogIndex;
    const unread = this.older.drop().map((number) => ({ number, bytes: 0, lastIndex }));
    this.#segments.unshift(...unread);
    this.#window.reset(meta.index, meta.term);
  }

  /** The split at the last applied entry. It must be written after all that is staged now, and before anything else. */
  split(): LogSplit {
    const index = Math.max(this.#settled, this.#window.baseIndex) as LogIndex;
    const term = this.termOf(index);
    const end = (this.lastIndex() + 1) as LogIndex;
    const entries = this.#window.slice((index + 1) as LogIndex, end, Number.POSITIVE_INFINITY);
    invariant(term !== undefined && entries !== undefined, 'Unapplied entries are not in memory');
    return { kind: 'split', base: { index, term, membership: NOBODY }, entries };
  }

  /** Limits the memory for applied entries; entries after `settled` stay. */
  evict(settled: LogIndex): void {
    this.#settled = settled;
    this.#window.evict(settled, this.#options.windowBytesMax);
  }

  /** Sets a commit index that need not be synced; the next write contains it. */
  carry(hard: HardState): void {
    this.#hard = hard;
  }

  /** Whether the state must be durable before the next write, which abandons entries that only the state has. */
  get restsOnState(): boolean {
    return this.#restsOnState;
  }

  /**
   * The size of the entries in memory while committed ones among them wait to be applied; otherwise 0. Uncommitted
   * entries alone do not count, because the node must accept the entries with which another leader replaces them.
   */
  get heldBytes(): number {
    return this.#hard.commit > this.#settled ? this.#window.heldBytes : 0;
  }

  get diskBytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.bytes, 0);
  }

  /**
   * Writes one frame and syncs it. One call at a time. After a failure, the log cannot be used again: the content of
   * the disk is unknown, and a retry could lose data that an earlier sync reported as safe.
   *
   * @throws StrongroomError `raft.disk-failed`
   */
  async write(changes: readonly LogChange[]): Promise<void> {
    invariant(!this.#writing, 'Two storage writes at once');
    if (this.#broken) throw diskFailed(new Error('An earlier write failed'));
    this.#writing = true;
    try {
      await (changes[0]?.kind === 'split' ? this.#split(changes[0]) : this.#write(changes));
    } catch (error) {
      this.#broken = true;
      throw error instanceof InvariantError ? error : diskFailed(error);
    } finally {
      this.#writing = false;
    }
  }

  /**
   * Removes whole segments whose entries are all at or below `index`, oldest first, as far as `limits` allow. Must not
   * run during a write.
   */
  async compact(index: LogIndex, limits: RetentionLimits): Promise<void> {
    invariant(!this.#writing, 'Compacting during a storage write');
    if (!this.older.isRead) return;
    let bytes = this.diskBytes;
    const removed: number[] = [];
    let base: LogIndex = this.#window.baseIndex;
    while (this.#segments.length > 1) {
      const [oldest] = this.#segments;
      if (oldest === undefined || oldest.lastIndex > index) break;
      const isNeeded = oldest.lastIndex > (limits.neededAfter ?? Number.MAX_SAFE_INTEGER);
      const leastBytes = isNeeded ? Math.max(limits.bytes, limits.neededBytesMax) : limits.bytes;
      if (bytes - oldest.bytes < leastBytes) break;
      this.#segments.shift();
      removed.push(oldest.number);
      bytes -= oldest.bytes;
      if (oldest.lastIndex > base) base = oldest.lastIndex;
    }
    if (removed.length === 0) return;
    this.#window.compact(base);
    this.#reader.forgetUpTo(removed.at(-1) ?? 0);
    this.#writing = true;
    try {
      for (const number of removed) {
        await this.#disk.remove(segmentName(number));
        // Without a retained tail, a gap that a power cut leaves would be next to entries that are still needed.
        if (limits.bytes === 0) await this.#disk.syncDirectory();
      }
    } catch (error) {
      this.#broken = true;
      throw diskFailed(error);
    } finally {
      this.#writing = false;
    }
  }

  /**
   * Reads entries from `from` on, from memory or from disk, where their checksums are verified again. Only for
   * committed entries, because others may have been replaced.
   *
   * @throws StrongroomError `store.compacted`, `raft.log-corrupt`
   */
  async read(from: LogIndex, to: LogIndex, bytesMax: number): Promise<readonly Entry[]> {
    const held = this.#window.slice(from, to, bytesMax);
    if (held !== undefined) return held;
    if (from < this.firstIndex()) await this.older.whenRead();
    return await this.#reader.read(from, to, bytesMax);
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    this.#broken = true;
    this.older.drop();
    await file?.close();
  }

  async #write(changes: readonly LogChange[]): Promise<void> {
    const resetAt = changes.findLastIndex((change) => change.kind === 'reset');
    const reset = changes[resetAt];
    if (reset?.kind === 'reset') this.#base = reset.base;
    const live = resetAt < 0 ? changes : changes.slice(resetAt + 1);
    const records: LogRecord[] = [];
    let first: LogIndex | undefined;
    let last = 0 as LogIndex;
    for (const change of changes) if (change.kind === 'hard') this.#hard = change.hard;
    for (const change of live) {
      if (change.kind !== 'entries') continue;
      for (const entry of change.entries) {
        if (first === undefined || entry.index < first) first = entry.index;
        if (entry.index > last) last = entry.index;
        records.push({ kind: 'entry', entry });
      }
    }
    records.push({ kind: 'hard', hard: this.#hard });
    const starts = reset !== undefined || this.#pendingReset;
    const older = starts ? this.#segments.splice(0) : [];
    if (starts) this.#reader.forgetAll();
    const full = (this.#segments.at(-1)?.bytes ?? 0) >= this.#options.segmentBytesMax;
    const opens = starts || full || this.#segments.length === 0;
    if (opens) {
      const number = ((older.at(-1) ?? this.#segments.at(-1))?.number ?? 0) + 1;
      await this.#openSegment(number);
      records.unshift(this.#segmentRecord(starts, first));
    }
    // An earlier process may have created the segment, and ended before its name was durable.
    const isFirstWrite = this.#file === undefined;
    await this.#append(records, first, last);
    if (isFirstWrite) await this.#disk.syncDirectory();
    this.#pendingReset = false;
    for (const segment of older) await this.#disk.remove(segmentName(segment.number));
  }

  async #split({ base, entries }: LogSplit): Promise<void> {
    const older = [...this.#segments];
    await this.#openSegment((older.at(-1)?.number ?? 0) + 1);
    const records: LogRecord[] = [
      { kind: 'segment', identity: this.#identity, base, reset: false },
      ...entries.map((entry) => ({ kind: 'entry', entry }) as const),
      { kind: 'hard', hard: this.#hard },
    ];
    await this.#append(records, entries[0]?.index, entries.at(-1)?.index ?? base.index);
    await this.#disk.syncDirectory();
    for (const segment of older) if (segment.lastIndex > base.index) segment.lastIndex = base.index;
  }

  async #append(records: readonly LogRecord[], first: LogIndex | undefined, last: LogIndex) {
    const segment = this.#segments.at(-1);
    invariant(segment !== undefined, 'No segment to write to');
    const file = this.#file ?? (await this.#openFile(segment));
    const position = { segment: segment.number, offset: this.#fileBytes };
    const { frame, chain } = encodeFrame(records, position, this.#chain, this.#frameBuffer);
    await file.append(frame);
    this.#chain = chain;
    this.#fileBytes += frame.length;
    segment.bytes = this.#fileBytes;
    if (first === undefined) return;
    if (last > segment.lastIndex) segment.lastIndex = last;
    this.#reader.note({ first, ...position, bytes: frame.length });
  }

  async #openFile(segment: Segment): Promise<AppendFile> {
    const file = await this.#disk.openAppend(segmentName(segment.number));
    this.#file = file;
    this.#fileBytes = segment.bytes;
    return file;
  }

  async #openSegment(number: number): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
    this.#segments.push({ number, bytes: 0, lastIndex: 0 as LogIndex });
  }

  #segmentRecord(reset: boolean, first: LogIndex | undefined): LogRecord {
    const index = reset ? this.#base.index : (((first ?? this.lastIndex() + 1) - 1) as LogIndex);
    const term = reset ? this.#base.term : (this.termOf(index) ?? (0 as Term));
    const membership = reset ? this.#base.membership : NOBODY;
    const base = { index, term, membership };
    return { kind: 'segment', identity: this.#identity, base, reset };
  }

  /** Describes the lost entries if the log begins after the state ends; otherwise undefined. */
  #gapAfter(applied: SnapshotMeta): string | undefined {
    if (this.#window.baseIndex <= applied.index) return undefined;
    return `the log begins at entry ${this.firstIndex()}, but the state ends at entry ${applied.index}`;
  }

  /** Makes the log agree with the state. If they differ, the state is right, because applied entries were committed. */
  #alignWith(applied: SnapshotMeta): void {
    const window = this.#window;
    const termUnknown = window.baseIndex > 0 && window.termOf(window.baseIndex) === 0;
    if (termUnknown && applied.index === window.baseIndex) window.learnBaseTerm(applied.term);
    if (window.termOf(applied.index) === applied.term) {
      if (termUnknown) window.compact(applied.index);
      return;
    }
    // The state is ahead, because a snapshot was installed just before a crash, or the log was truncated.
    this.stageReset(applied);
    this.#reader.forgetAll();
    this.#base = applied;
    this.#pendingReset = true;
    this.#restsOnState = true;
  }

  /** Sets the membership of a log that was never written to. */
  begin(membership: Membership): void {
    const index = this.#window.baseIndex;
    this.#base = { index, term: this.termOf(index) ?? (0 as Term), membership };
    this.#pendingReset = true;
  }
}
