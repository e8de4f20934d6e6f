import type { LogIndex, RaftCore } from '../core/index.ts';
import type { RaftLog, RetentionLimits } from './log/raft-log.ts';
import type { StateMachine } from './state-machine.ts';
import type { StorageWriter } from './storage-writer.ts';

export interface LogRetentionOptions {
  readonly core: Pick<RaftCore, 'neededByPeers' | 'status'>;
  readonly stateMachine: StateMachine;
  readonly raftLog: RaftLog;
  readonly writer: StorageWriter;
  /** After this many applied bytes, the state machine must persist its state. */
  readonly persistBytes: number;
  readonly logKeepBytes: number;
  readonly catchUpKeepBytes: number;
  readonly isRunning: () => boolean;
  readonly onFailure: (error: unknown) => void;
}

/** Makes the log retain everything after `after`, within limits, until it is released. */
export interface LogHold {
  after: LogIndex;
  release(): void;
}

/** Delays the removal of entries. `isNeeded` returns whether a connected node still lacks one of them. */
export type BeforeRemoval = (isNeeded: () => boolean) => Promise<void>;

/** Limits how much of the log is retained: in memory the entries that may be needed soon, on disk a limited tail. */
export class LogRetention {
  readonly #options: LogRetentionOptions;
  readonly #holds = new Set<LogHold>();
  /** The core does not need entries up to this index again, except for peers that are behind. */
  #coreApplied: LogIndex;
  #appliedBytes = 0;
  /** The next index that the state machine must make durable. */
  #persistNext: LogIndex;
  #persisting = false;

  constructor(options: LogRetentionOptions, applied: LogIndex) {
    this.#options = options;
    this.#coreApplied = applied;
    this.#persistNext = applied;
  }

  countApplied(bytes: number): void {
    this.#appliedBytes += bytes;
  }

  /** Reports that the core has seen everything up to `index` applied. */
  coreApplied(index: LogIndex): void {
    this.#coreApplied = index;
  }

  /** Retains the log after `after` for a node that is catching up and is not a peer (see `LogHold`). */
  hold(after: LogIndex): LogHold {
    const hold = { after, release: () => void this.#holds.delete(hold) };
    this.#holds.add(hold);
    return hold;
  }

  /** The part of the log that a compaction must leave now. */
  limits(): RetentionLimits {
    const { core, logKeepBytes, catchUpKeepBytes } = this.#options;
    const needed = [...this.#holds].map(({ after }) => after);
    if (core.neededByPeers !== undefined) needed.push(core.neededByPeers);
    return {
      bytes: logKeepBytes,
      neededAfter: needed.length === 0 ? undefined : (Math.min(...needed) as LogIndex),
      neededBytesMax: catchUpKeepBytes,
    };
  }

  /**
   * Removes all applied entries from the disk. A new segment repeats the entries that are not applied yet, so the older
   * segments can go even on a node that is cut off with entries that may never be committed.
   *
   * This is an ordinary compaction (Raft thesis 5.1): only committed entries go, after the state has them durably, so a
   * replaced leader changes nothing. The repeated entries, term and vote are synced first, so no promise is lost in a
   * crash. A peer that is further behind, or has lost its disk, gets a snapshot. No clock takes part.
   *
   * @returns the last entry that is gone; undefined if the node has stopped.
   */
  async scrub(beforeRemoval: BeforeRemoval): Promise<LogIndex | undefined> {
    const { raftLog, writer, stateMachine, core, isRunning } = this.#options;
    await raftLog.older.whenRead();
    if (!isRunning()) return undefined;
    const split = raftLog.split();
    const { index } = split.base;
    // Until an entry is applied, only the first segment names the founders.
    if (index === 0) return index;
    if (!(await writer.split(split))) return undefined;
    await stateMachine.persist(index);
    await beforeRemoval(
      () =>
        (this.limits().neededAfter ?? index) < index ||
        core.status().peers.some((peer) => peer.recentlyActive && peer.match < index),
    );
    return isRunning() && (await writer.discard(index)) ? index : undefined;
  }

  /** Frees old entries in memory, and compacts the log once the state is durable. */
  trim(): void {
    const { raftLog, persistBytes } = this.#options;
    raftLog.evict(this.#coreApplied);
    if (this.#appliedBytes >= persistBytes) this.#persist();
  }

  /**
   * Makes the state durable, then compacts the log. It goes only up to the index of the previous call, because each
   * node has already written most of that by itself, at different times. If it included everything up to now, all nodes
   * would write at the same entry, and the log would wait for every disk at once.
   */
  #persist(): void {
    if (this.#persisting) return;
    this.#persisting = true;
    this.#appliedBytes = 0;
    const index = this.#persistNext;
    this.#persistNext = this.#coreApplied;
    const { stateMachine, writer, isRunning, onFailure } = this.#options;
    stateMachine.persist(index).then(() => {
      this.#persisting = false;
      if (isRunning()) writer.compact(index);
    }, onFailure);
  }
}
