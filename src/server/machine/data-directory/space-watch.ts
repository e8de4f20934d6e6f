import { statSync } from 'node:fs';
import { type Clock, StrongroomError } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { Gauge, Logger, Metrics } from '../../../lib/telemetry/index.ts';
import { writeReserve } from './reserve.ts';
import { refusesBelow, type Space, spaceAt, warnsBelow } from './space.ts';

const LOOK_MS = 1_000;
/** Folders that receive new data. */
const DATA_FOLDERS: ReadonlySet<string> = new Set(['data', 'log', 'state']);
/** Delay before the reserve file is written, because a start has more important things to write. */
const RESERVE_AFTER_MS = 10_000;
/** Writes are accepted again once this many times the limit is free, so that the state does not flap. */
const ENOUGH = 1.25;
const MIB = 1024 * 1024;
/** Space that LevelDB needs for one table of all its unsorted data, and a little more. */
const SORT_BYTES = 96 * MIB;

export interface SpaceWatchOptions {
  readonly dataDir: string;
  /** Folders by their purpose: "state", "audit file". Each may be on a volume of its own. */
  readonly folders: ReadonlyMap<string, string>;
  /** Called when writes that add data are refused. There is still space to prepare the next start. */
  readonly onFull: () => Promise<void>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** The leader's knowledge of the other voters' volumes. */
export interface OtherVolumes {
  /** Why no data can be added; undefined while a majority has space. */
  readonly lack: string | undefined;
  /** A voter that has less space than this, and how much it has. */
  without(bytes: number): { readonly node: number; readonly bytes: number } | undefined;
}

/** During a restore, a node stores about this much log in addition to the restored data. */
const RESTORE_LOG_BYTES_MAX = 256 * MIB;

/** Watches the volumes that a node writes to, so that it refuses new data before one of them is full. */
export class SpaceWatch implements AsyncDisposable {
  readonly #options: SpaceWatchOptions;
  readonly #free: Gauge;
  readonly #limit: Gauge;
  readonly #warnLimit: Gauge;
  readonly #full = new Map<string, Space>();
  readonly #low = new Set<string>();
  readonly #critical = new Set<string>();
  /** The free space of each folder when a majority of the voters last had space. */
  readonly #earlierFreeBytes = new Map<string, number>();
  /** Space above the limit at which writes are refused, for each folder that receives data. */
  readonly #spareBytes = new Map<string, number>();
  /** The free space of the other voters, which the leader learns from their reports. */
  others: OtherVolumes | undefined;
  readonly #job: BackgroundJob;
  #reserveAtMs: number;

  constructor(options: SpaceWatchOptions) {
    this.#options = options;
    const { clock, metrics } = options;
    const labels = ['folder'];
    this.#free = metrics.gauge({
      name: 'strongroom_disk_free_bytes',
      help: 'Free space on the volume of a folder that the node writes to',
      labels,
    });
    this.#warnLimit = metrics.gauge({
      name: 'strongroom_disk_warn_bytes',
      help: 'Free space below which the node warns',
      labels,
    });
    this.#limit = metrics.gauge({
      name: 'strongroom_disk_refuse_bytes',
      help: 'Free space below which writes that add data are refused',
      labels,
    });
    this.#reserveAtMs = clock.monotonicMs() + RESERVE_AFTER_MS;
    this.#job = new BackgroundJob(options, {
      name: 'disk-space',
      everyMs: LOOK_MS,
      run: () => this.#check(),
    });
  }

  /** Why no data can be added; undefined while there is space. */
  get lack(): string | undefined {
    // This runs for each write.
    if (this.#full.size === 0) return undefined;
    const [found] = this.#full;
    if (found === undefined) return undefined;
    const [folder, space] = found;
    return `the volume of its ${folder} folder has ${toMiB(space.freeBytes)} MiB left, ${toMiB(refusesBelow(space))} are needed`;
  }

  /** Whether half of the space below the limit is gone, too. */
  get isCritical(): boolean {
    return this.#critical.size > 0;
  }

  /** How much data can still be added here. */
  get roomBytes(): number {
    return Math.max(0, Math.min(...this.#spareBytes.values()));
  }

  /** @throws StrongroomError `store.disk-full` */
  require(): void {
    const { lack, others } = this;
    const why = lack === undefined ? others?.lack : `the leader's disk is nearly full, ${lack}`;
    if (why === undefined) return;
    throw new StrongroomError(
      'store.disk-full',
      `Cannot add data: ${why}. Reads and deletes still work: delete secrets, or enlarge the volume`,
    );
  }

  /**
   * Restored data goes through the log into every voter's state, without a call of `require`. The leader has a copy of
   * the snapshot in addition.
   *
   * @throws StrongroomError `store.disk-full`, before anything has changed.
   */
  requireForRestore(snapshotBytes: number): void {
    const needed = snapshotBytes + Math.min(snapshotBytes, RESTORE_LOG_BYTES_MAX);
    const own = { node: 0, bytes: this.roomBytes - snapshotBytes };
    const short = own.bytes < needed ? own : this.others?.without(needed);
    if (short === undefined) return;
    const who = short.node === 0 ? 'the leader' : `node ${short.node}`;
    throw new StrongroomError(
      'store.disk-full',
      `Cannot restore: the snapshot needs ${toMiB(needed)} MiB on each voter, and ${who} has ${toMiB(Math.max(0, short.bytes))} MiB left for it. Nothing was changed; enlarge the volume`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#job[Symbol.asyncDispose]();
  }

  async #check(): Promise<void> {
    const { folders, onFull, dataDir, clock } = this.#options;
    const before = this.#full.size;
    // In parallel, so that an idle node wakes up once for all volumes.
    const spaces = new Map<number, Promise<Space>>();
    const judged = [...folders].map(async ([folder, path]) => {
      // Some folders are created only during the start.
      const volume = statSync(path, { throwIfNoEntry: false })?.dev;
      if (volume === undefined) return;
      const space = spaces.get(volume) ?? spaceAt(path);
      spaces.set(volume, space);
      this.#judge(folder, await space);
    });
    await Promise.all(judged);
    const isNew = before === 0 && this.#full.size > 0;
    // Once a table did not fit, LevelDB accepts no more writes.
    if (isNew && (await spaceAt(dataDir)).freeBytes >= SORT_BYTES) await onFull();
    if (this.#low.size > 0 || clock.monotonicMs() < this.#reserveAtMs) return;
    this.#reserveAtMs = Number.POSITIVE_INFINITY;
    if (!(await writeReserve(dataDir, clock)))
      this.#reserveAtMs = clock.monotonicMs() + RESERVE_AFTER_MS;
  }

  #judge(folder: string, space: Space): void {
    const { log } = this.#options;
    const refuse = refusesBelow(space);
    const warn = warnsBelow(space);
    if (DATA_FOLDERS.has(folder)) this.#spareBytes.set(folder, space.freeBytes - refuse);
    this.#free.set(space.freeBytes, { folder });
    this.#warnLimit.set(warn, { folder });
    this.#limit.set(refuse, { folder });
    const facts = { folder, freeMiB: toMiB(space.freeBytes), refusesBelowMiB: toMiB(refuse) };
    if (space.freeBytes >= warn) this.#low.delete(folder);
    else if (!this.#low.has(folder)) {
      this.#low.add(folder);
      log.warn(facts, 'The disk is filling up: free some space before writes are refused');
    }
    // Full voters don't report how much they have left, but they lose about as much as this node.
    if (this.others?.lack === undefined) this.#earlierFreeBytes.set(folder, space.freeBytes);
    const floor = Math.max(refuse, this.#earlierFreeBytes.get(folder) ?? 0) - refuse / 2;
    if (space.freeBytes < floor) this.#critical.add(folder);
    else this.#critical.delete(folder);
    const wasFull = this.#full.has(folder);
    const isFull = space.freeBytes < refuse * (wasFull ? ENOUGH : 1);
    if (isFull) this.#full.set(folder, space);
    else this.#full.delete(folder);
    if (isFull && !wasFull)
      log.error(facts, 'The disk is nearly full: refusing requests that add data');
    if (!isFull && wasFull)
      log.info(facts, 'The disk has space again: accepting requests that add data');
  }
}

function toMiB(bytes: number): number {
  return Math.floor(bytes / MIB);
}
