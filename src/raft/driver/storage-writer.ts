import type { Clock, Timer } from '../../lib/index.ts';
import { InvariantError, StrongroomError } from '../../lib/index.ts';
import type { LogIndex, Message, Ready, StorageReceipt, Term } from '../core/index.ts';
import type { DriverMetrics } from './driver-metrics.ts';
import { type HighWater, type HighWaterFile, PLEDGES_CHARACTERS_MAX } from './log/high-water.ts';
import type { LogChange, LogSplit, RaftLog, RetentionLimits } from './log/raft-log.ts';
import type { RecoveryRecords } from './recovery-records.ts';

/** A durable write: the messages to send now, and the receipt for the core. */
export interface Durable {
  readonly afterPersist: readonly Message[];
  readonly receipt: StorageReceipt | undefined;
}

export interface StorageWriterOptions {
  readonly raftLog: RaftLog;
  readonly highWater: HighWaterFile;
  /** The pledges of peers, which are stored with the high-water mark; absent without peers. */
  readonly pledges?: Pick<RecoveryRecords, 'written'>;
  readonly clock: Clock;
  readonly metrics: DriverMetrics;
  readonly markLagMs: number;
  /** Returns how much of the log a compaction must leave. */
  readonly retentionLimits: () => RetentionLimits;
  readonly onDurable: (done: readonly Durable[]) => void;
  /** Called once if a write fails. Nothing is written or acknowledged afterwards. */
  readonly onFailure: (error: unknown) => void;
}

/** The size limit of one storage write; a single larger `Ready` is still accepted. */
const WRITE_BYTES_MAX = 4 * 1024 * 1024;

interface Pending extends Durable {
  readonly changes: readonly LogChange[];
  readonly bytes: number;
  readonly mustSync: boolean;
  /** Work on the log that runs by itself, in its place among the writes. */
  readonly task?: () => Promise<void>;
}

const NO_WRITE = { changes: [], bytes: 0, mustSync: false, afterPersist: [], receipt: undefined };
const RETAIN_NOTHING: RetentionLimits = { bytes: 0, neededAfter: undefined, neededBytesMax: 0 };

/**
 * Performs the storage writes of a node in order, one at a time. Everything submitted during a write goes into the next
 * one. So the sync in progress sets the batch size, and a single write is not delayed.
 */
export class StorageWriter {
  readonly #options: StorageWriterOptions;
  #queue: Pending[] = [];
  #busy = false;
  /** Monotonic time at which the current write of entries began. */
  #writingSinceMs: number | undefined;
  #ended = false;
  #mark: HighWater;
  /** The mark that should be stored by now. */
  #wanted: HighWater;
  #markedAtMs: number;
  #markTimer: Timer | undefined;
  /** A peer has made promises that the stored mark does not contain yet. */
  #hasPledges = false;
  #compactTo: LogIndex | undefined;
  /** Whether the log has grown too much since the last compaction, which then comes before all other writes. */
  #isCompactionLate = false;
  #idleWaiters: (() => void)[] = [];

  constructor(options: StorageWriterOptions, mark: HighWater) {
    this.#options = options;
    this.#mark = mark;
    this.#wanted = mark;
    this.#markedAtMs = options.clock.monotonicMs();
  }

  /** How long the current write of entries has taken; `onDurable` is called when it ends. */
  get writingEntriesForMs(): number | undefined {
    if (this.#writingSinceMs === undefined) return undefined;
    return this.#options.clock.monotonicMs() - this.#writingSinceMs;
  }

  /** Takes the storage part of a `Ready`; its entries must already be staged in the log. */
  submit(ready: Ready): void {
    if (this.#ended) return;
    const changes: LogChange[] = [];
    if (ready.snapshot !== undefined) changes.push({ kind: 'reset', base: ready.snapshot });
    if (ready.append.length > 0) changes.push({ kind: 'entries', entries: ready.append });
    if (ready.hard !== undefined) changes.push({ kind: 'hard', hard: ready.hard });
    const { afterPersist, receipt, mustSync } = ready;
    if (changes.length === 0 && afterPersist.length === 0 && receipt === undefined) return;
    const bytes = ready.append.reduce((sum, entry) => sum + entry.data.length, 0);
    this.#queue.push({ changes, bytes, mustSync, afterPersist, receipt });
    this.#pump();
  }

  /**
   * Removes segments up to `index` when no writes are waiting. If that has not happened since the last call, it removes
   * them before the waiting writes, because a disk that is never idle would fill up.
   */
  compact(index: LogIndex): void {
    this.#isCompactionLate = this.#compactTo !== undefined;
    this.#compactTo = index;
    this.#pump();
  }

  /** Writes a split after all that was submitted. @returns false if the writer has ended first. */
  split(split: LogSplit): Promise<boolean> {
    return this.#enqueue(() => this.#options.raftLog.write([split]));
  }

  /** Removes the segments up to `index`, whoever needs them. @returns false if the writer has ended first. */
  discard(index: LogIndex): Promise<boolean> {
    return this.#enqueue(() => this.#options.raftLog.compact(index, RETAIN_NOTHING));
  }

  #enqueue(work: () => Promise<void>): Promise<boolean> {
    return new Promise((resolve) => {
      if (this.#ended) return resolve(false);
      this.#queue.push({ ...NO_WRITE, task: () => work().then(() => resolve(true)) });
      this.#idleWaiters.push(() => resolve(false));
      this.#pump();
    });
  }

  /**
   * Stores with the mark whether this node still has to catch up before it votes. Resolves when it is durable, or the
   * writer was abandoned.
   */
  async setRecovering(recovering: HighWater['recovering']): Promise<void> {
    this.#wanted = { ...this.#wanted, recovering };
    this.#pump();
    await this.idle();
  }

  /** Reports that the pledges of peers have changed. The next mark includes them, but it need not be written soon. */
  pledged(): void {
    this.#hasPledges = true;
    if (!this.#busy && !this.#ended) this.#armMarkTimer();
  }

  /** Resolves when nothing is queued or in flight. */
  idle(): Promise<void> {
    if (!this.#busy && this.#queue.length === 0) return Promise.resolve();
    return new Promise((resolve) => this.#idleWaiters.push(resolve));
  }

  /** Writes the mark one last time and stops. */
  async close(): Promise<void> {
    await this.idle();
    this.#markTimer?.cancel();
    if (this.#ended) return;
    this.#ended = true;
    const { highWater } = this.#options;
    try {
      if (this.#isMarkBehind) await highWater.write(this.#withPledges(this.#wanted));
    } finally {
      await highWater.close();
    }
  }

  /** Stops without any further write. */
  abandon(): void {
    this.#ended = true;
    this.#queue = [];
    this.#markTimer?.cancel();
    if (!this.#busy)
      void this.#options.highWater.close().catch(() => {
        // An error on closing is ignored, because nothing is written to the file any more.
      });
    this.#wakeIdle();
  }

  #pump(): void {
    while (!this.#busy && !this.#ended) {
      if (this.#isMarkDue()) {
        this.#run(() => this.#writeMark(this.#wanted));
        return;
      }
      if (this.#isCompactionLate) break;
      const task = this.#queue[0]?.task;
      if (task !== undefined) {
        this.#queue.shift();
        this.#run(task);
        return;
      }
      const batch = this.#take();
      if (batch.length === 0) break;
      if (batch.some((pending) => pending.mustSync)) {
        this.#run(() => this.#write(batch));
        return;
      }
      // A change of only the commit index is safe to lose, so it is written with the next entries.
      for (const { changes } of batch) {
        for (const change of changes) {
          if (change.kind === 'hard') this.#options.raftLog.carry(change.hard);
        }
      }
      this.#options.onDurable(batch);
    }
    if (this.#busy || this.#ended) return;
    const compactTo = this.#compactTo;
    if (compactTo !== undefined) {
      this.#compactTo = undefined;
      this.#isCompactionLate = false;
      this.#run(() => this.#options.raftLog.compact(compactTo, this.#options.retentionLimits()));
      return;
    }
    this.#armMarkTimer();
    this.#wakeIdle();
  }

  #run(task: () => Promise<void>): void {
    this.#busy = true;
    task().then(
      () => {
        this.#busy = false;
        // A task that was running when the writer was abandoned may have reopened the mark's files, so they are closed
        // again.
        if (this.#ended) this.abandon();
        else this.#pump();
      },
      (error: unknown) => {
        this.#busy = false;
        const wasEnded = this.#ended;
        this.abandon();
        if (!wasEnded) this.#options.onFailure(asFailure(error));
      },
    );
  }

  #take(): readonly Pending[] {
    let bytes = 0;
    let count = 0;
    for (const pending of this.#queue) {
      bytes += pending.bytes;
      if (pending.task !== undefined || (count > 0 && bytes > WRITE_BYTES_MAX)) break;
      count += 1;
      // Entries before and after a snapshot reset belong to different logs, so they need separate writes.
      if (pending.changes.some((change) => change.kind === 'reset')) break;
    }
    return this.#queue.splice(0, count);
  }

  async #write(batch: readonly Pending[]): Promise<void> {
    const { raftLog, clock, metrics } = this.#options;
    const changes = batch.flatMap((pending) => pending.changes);
    const hasEntries = changes.some((change) => change.kind === 'entries');
    this.#writingSinceMs = hasEntries ? clock.monotonicMs() : undefined;
    const floor = lowestReplaced(changes);
    if (floor !== undefined && floor <= this.#mark.lastIndex) {
      // The mark must not name an entry that is about to be replaced (Raft 5.3 may shorten the log).
      await this.#writeMark({ ...this.#mark, lastIndex: 0 as LogIndex, lastTerm: 0 as Term });
    }
    const started = clock.monotonicMs();
    await raftLog.write(changes);
    metrics.fsyncSeconds.observe((clock.monotonicMs() - started) / 1000);
    const entries = changes.reduce(
      (sum, change) => sum + (change.kind === 'entries' ? change.entries.length : 0),
      0,
    );
    if (entries > 0) metrics.writeEntries.observe(entries);
    this.#noteHard(batch);
    this.#noteLast(batch);
    const { term, vote } = this.#wanted;
    if (term !== this.#mark.term || vote !== this.#mark.vote) await this.#writeMark(this.#wanted);
    this.#writingSinceMs = undefined;
    if (!this.#ended) this.#options.onDurable(batch);
  }

  #noteHard(batch: readonly Pending[]): void {
    for (const { changes } of batch) {
      for (const change of changes) {
        if (change.kind !== 'hard') continue;
        const { term, vote } = change.hard;
        if (term === this.#wanted.term && vote === this.#wanted.vote) continue;
        this.#wanted = { ...this.#wanted, term, vote };
      }
    }
  }

  #noteLast(batch: readonly Pending[]): void {
    for (const { changes } of batch) {
      for (const change of changes) {
        const last =
          change.kind === 'entries'
            ? change.entries.at(-1)
            : change.kind === 'reset'
              ? change.base
              : undefined;
        if (last === undefined) continue;
        this.#wanted = { ...this.#wanted, lastIndex: last.index, lastTerm: last.term };
      }
    }
  }

  async #writeMark(mark: HighWater): Promise<void> {
    await this.#options.highWater.write(this.#withPledges(mark));
    this.#mark = mark;
    this.#markedAtMs = this.#options.clock.monotonicMs();
  }

  #withPledges(mark: HighWater): HighWater {
    this.#hasPledges = false;
    const { pledges } = this.#options;
    return pledges === undefined
      ? mark
      : { ...mark, pledges: pledges.written(PLEDGES_CHARACTERS_MAX) };
  }

  get #isMarkBehind(): boolean {
    return this.#wanted !== this.#mark || this.#hasPledges;
  }

  #isMarkDue(): boolean {
    const { clock, markLagMs } = this.#options;
    if (this.#wanted.recovering !== this.#mark.recovering) return true;
    return this.#isMarkBehind && clock.monotonicMs() - this.#markedAtMs >= markLagMs;
  }

  #armMarkTimer(): void {
    if (!this.#isMarkBehind || this.#markTimer !== undefined) return;
    this.#markTimer = this.#options.clock.after(this.#options.markLagMs, () => {
      this.#markTimer = undefined;
      this.#pump();
    });
  }

  #wakeIdle(): void {
    const waiters = this.#idleWaiters;
    this.#idleWaiters = [];
    for (const wake of waiters) wake();
  }
}

/** The first index that this write replaces or removes. */
function lowestReplaced(changes: readonly LogChange[]): LogIndex | undefined {
  let lowest: LogIndex | undefined;
  for (const change of changes) {
    const index =
      change.kind === 'reset'
        ? (0 as LogIndex)
        : change.kind === 'entries'
          ? change.entries[0]?.index
          : undefined;
    if (index !== undefined && (lowest === undefined || index < lowest)) lowest = index;
  }
  return lowest;
}

function asFailure(error: unknown): unknown {
  if (error instanceof StrongroomError || error instanceof InvariantError) return error;
  return new StrongroomError(
    'raft.disk-failed',
    'Cannot write the high-water mark of the Raft log: the disk refused it; nothing more is acknowledged by this node',
    { cause: error },
  );
}
