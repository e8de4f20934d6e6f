import { expect, it } from 'vitest';
import { SimulatedDisk } from '../../../../chaos/simulation/index.ts';
import { SeededRandom, utf8Bytes } from '../../../../src/lib/index.ts';
import { type LogChange, RaftLog } from '../../../../src/raft/driver/log/raft-log.ts';
import type { Entry, LogIndex, NodeId, SnapshotMeta, Term } from '../../../../src/raft/index.ts';

const identity = { clusterId: '0f'.repeat(16), groupId: 1, node: 3 as NodeId };
const membership = { voters: [], learners: [], removed: [] };

/** A log, its expected content, and the state, with writes of many leaders. */
class History {
  readonly #random: SeededRandom;
  readonly #disk = new SimulatedDisk();
  readonly #segmentBytesMax: number;
  /** Disk operations until the process dies. */
  #left = Number.POSITIVE_INFINITY;
  #term = 1;
  #commit = 0;
  #applied: SnapshotMeta = { index: 0 as LogIndex, term: 0 as Term, membership };
  /** Where the log began or was last reset. */
  #base = 0;
  #entries: readonly Entry[] = [];

  constructor(random: SeededRandom) {
    this.#random = random;
    this.#segmentBytesMax = 100 + random.below(700);
  }

  async open(): Promise<RaftLog> {
    this.#left = Number.POSITIVE_INFINITY;
    const disk = this.#disk.attach({
      next: () => ({ delayMs: 0 }),
      after: (_delayMs, then) => {
        if (this.#left-- > 0) then();
      },
    });
    const { log, damage } = await RaftLog.open({
      disk,
      identity,
      applied: this.#applied,
      segmentBytesMax: this.#segmentBytesMax,
      windowBytesMax: 0,
      onDamage: async () => {},
    });
    await log.write([this.#hard()]);
    const later = await log.readOlder(
      () => undefined,
      async () => {},
    );
    const lost = damage ?? later;
    if (lost !== undefined) throw new Error(`Damage was found where there is none: ${lost}`);
    return log;
  }

  /** One write, with everything that up to three leaders sent while the disk was busy. */
  async write(log: RaftLog): Promise<RaftLog> {
    const random = this.#random;
    const before = this.#entries;
    const changes: LogChange[] = [];
    for (let leaders = 1 + random.below(3); leaders > 0; leaders--) {
      const settled = this.#commit - this.#base;
      const stored = settled + random.below(this.#entries.length - settled + 1);
      const first = this.#base + stored + 1;
      this.#term++;
      const entries = Array.from({ length: 1 + random.below(5) }, (_, at): Entry => {
        const data = utf8Bytes('x'.repeat(random.below(60)));
        return { index: (first + at) as LogIndex, term: this.#term as Term, kind: 'command', data };
      });
      this.#entries = [...this.#entries.slice(0, stored), ...entries];
      log.stage(entries);
      changes.push({ kind: 'entries', entries }, this.#hard());
    }
    const next = await this.#orCrash(log, () => log.write(changes));
    // A write that was interrupted by a power cut is either complete or absent.
    if (next.lastIndex() !== this.#last.index || next.termOf(this.#last.index) !== this.#last.term)
      this.#entries = before;
    return next;
  }

  /** The leader commits more entries, and some of them are applied. */
  commit(): void {
    const last = this.#last.index;
    this.#commit += this.#random.below(last - this.#commit + 1);
    const index = this.#applied.index + this.#random.below(this.#commit - this.#applied.index + 1);
    const entry = this.#entries.find((one) => one.index === index);
    if (entry !== undefined) this.#applied = { index: entry.index, term: entry.term, membership };
  }

  async compact(log: RaftLog): Promise<RaftLog> {
    const keep = { bytes: this.#random.below(1_500), neededAfter: undefined, neededBytesMax: 0 };
    return await this.#orCrash(log, () => log.compact(this.#applied.index, keep));
  }

  async installSnapshot(log: RaftLog): Promise<RaftLog> {
    this.#commit += 1 + this.#random.below(20);
    this.#term++;
    this.#applied = { index: this.#commit as LogIndex, term: this.#term as Term, membership };
    this.#base = this.#commit;
    this.#entries = [];
    const changes: LogChange[] = [{ kind: 'reset', base: this.#applied }, this.#hard()];
    log.stageReset(this.#applied);
    return await this.#orCrash(log, () => log.write(changes));
  }

  /** The minimum content of a log that begins at `first`. It must have all entries that the state lacks. */
  from(first: LogIndex): readonly Entry[] {
    return this.#entries.filter(({ index }) => index >= Math.min(first, this.#applied.index + 1));
  }

  get #last(): Pick<Entry, 'index' | 'term'> {
    return this.#entries.at(-1) ?? this.#applied;
  }

  #hard(): LogChange {
    const hard = {
      term: this.#term as Term,
      vote: identity.node,
      commit: this.#commit as LogIndex,
    };
    return { kind: 'hard', hard };
  }

  /** Sometimes the power is cut, or the process killed, at a random moment of `work`. */
  async #orCrash(log: RaftLog, work: () => Promise<void>): Promise<RaftLog> {
    const random = this.#random;
    if (random.below(3) > 0) {
      await work();
      return log;
    }
    this.#left = random.below(8);
    void work();
    await new Promise(setImmediate);
    if (random.below(2) === 0) this.#disk.crash(random);
    else this.#disk.killProcess();
    return await this.open();
  }
}

/** Entries with the terms that the log reports for them. */
async function entriesOf(log: RaftLog): Promise<readonly Entry[]> {
  const first = log.firstIndex();
  const end = (log.lastIndex() + 1) as LogIndex;
  const found: Entry[] = [];
  for (let next = first; next < end; next = (first + found.length) as LogIndex)
    for (const entry of await log.read(next, end, 4_000)) {
      const term = log.termOf(entry.index) ?? (0 as Term);
      found.push({ ...entry, term, data: Uint8Array.from(entry.data) });
    }
  return found;
}

it('a log returns what was written, after any leaders, snapshots, compactions and crashes', async () => {
  for (let seed = 0; seed < 150; seed++) {
    const random = new SeededRandom(seed);
    const history = new History(random);
    let log = await history.open();
    for (let step = 0; step < 25; step++) {
      const chance = random.below(10);
      if (chance < 5) log = await history.write(log);
      else if (chance < 8) history.commit();
      else if (chance < 9) log = await history.compact(log);
      else if (random.below(3) === 0) log = await history.installSnapshot(log);
    }
    for (const one of [log, await history.open()])
      expect(await entriesOf(one), `seed ${seed}`).toEqual(history.from(one.firstIndex()));
  }
});
