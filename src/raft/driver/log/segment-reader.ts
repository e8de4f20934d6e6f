import { asBuffer, partitionPoint, StrongroomError } from '../../../lib/index.ts';
import type { Entry, LogIndex } from '../../core/index.ts';
import type { Disk } from '../disk.ts';
import { readFrame } from './frames.ts';
import { compacted, diskFailed } from './log-errors.ts';
import { readRecords } from './records.ts';
import { noteRun, type Run } from './recover.ts';
import { segmentName } from './segment-begins.ts';

/** Reads entries back from the log's segments. It knows the frame of each entry. */
export class SegmentReader {
  readonly #disk: Disk;
  readonly #firstIndex: () => LogIndex;
  #runs: Run[];

  /** @param firstIndex returns the first index of the present log. */
  constructor(disk: Disk, runs: Run[], firstIndex: () => LogIndex) {
    this.#disk = disk;
    this.#runs = runs;
    this.#firstIndex = firstIndex;
  }

  note(run: Run): void {
    noteRun(this.#runs, run);
  }

  /** Adds the runs of older segments. */
  extendBack(older: readonly Run[]): void {
    const replacedFrom = this.#runs[0]?.first ?? Number.MAX_SAFE_INTEGER;
    this.#runs = [...older.filter(({ first }) => first < replacedFrom), ...this.#runs];
  }

  /** Forgets the runs of removed segments. @param segment the number of the last removed segment. */
  forgetUpTo(segment: number): void {
    this.#runs = this.#runs.filter((run) => run.segment > segment);
  }

  forgetAll(): void {
    this.#runs = [];
  }

  async read(from: LogIndex, to: LogIndex, bytesMax: number): Promise<readonly Entry[]> {
    const runs = this.#runsFrom(from, to, bytesMax);
    const [first] = runs;
    if (from < this.#firstIndex() || first === undefined) throw compacted(from, this.#firstIndex());
    const span = await this.#readRuns(first, runs.at(-1) ?? first, from);
    const found: Entry[] = [];
    let bytes = 0;
    for (const run of runs) {
      const start = run.offset - first.offset;
      const body = readFrame(span.subarray(start, start + run.bytes), run);
      if (body === undefined && found.length === 0) throw this.#unreadable(from, run);
      if (body === undefined) break;
      for (const entry of entriesIn(body, from + found.length, run.end)) {
        bytes += entry.data.length;
        if (found.length > 0 && bytes > bytesMax) return found;
        found.push(entry);
      }
    }
    return found;
  }

  /** The frames for one read of about `bytesMax` from `[from, to)`, each with the index where it ends. */
  #runsFrom(from: LogIndex, to: LogIndex, bytesMax: number): readonly (Run & { end: number })[] {
    const found: (Run & { end: number })[] = [];
    let at = this.#runOf(from);
    const first = this.#runs[at];
    for (let run = first; first !== undefined && run !== undefined; run = this.#runs[++at]) {
      const isNear =
        run.segment === first.segment && run.offset + run.bytes - first.offset <= bytesMax;
      if (run !== first && (run.first >= to || !isNear)) break;
      found.push({ ...run, end: Math.min(to, this.#runs[at + 1]?.first ?? to) });
    }
    return found;
  }

  /** The position of the last run that begins at or before `index`; -1 for none. */
  #runOf(index: LogIndex): number {
    const runs = this.#runs;
    return partitionPoint(0, runs.length, (at) => (runs[at]?.first ?? 0) <= index) - 1;
  }

  async #readRuns(first: Run, last: Run, from: LogIndex): Promise<Buffer> {
    const bytes = last.offset + last.bytes - first.offset;
    try {
      const read = await this.#disk.readRange(segmentName(first.segment), first.offset, bytes);
      return asBuffer(read);
    } catch (error) {
      // A concurrent compaction removed the segment.
      if (from < this.#firstIndex()) throw compacted(from, this.#firstIndex());
      throw diskFailed(error);
    }
  }

  #unreadable(from: LogIndex, { segment, offset }: Run): StrongroomError {
    if (from < this.#firstIndex()) return compacted(from, this.#firstIndex());
    return new StrongroomError(
      'raft.log-corrupt',
      `Cannot read entry ${from} of the Raft log: ${segmentName(segment)} is damaged at byte ${offset}`,
    );
  }
}

/** The entries of a frame in `[from, end)`, up to the first gap. */
function* entriesIn(body: Buffer, from: number, end: number): Generator<Entry> {
  const byIndex = new Map<number, Entry>();
  for (const record of readRecords(body)) {
    if (record.kind === 'entry') byIndex.set(record.entry.index, record.entry);
  }
  for (let index = from; index < end; index++) {
    const entry = byIndex.get(index);
    if (entry === undefined) return;
    yield entry;
  }
}
