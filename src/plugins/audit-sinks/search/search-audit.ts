import type { Cancellation, Payload } from '../../../lib/index.ts';
import type { AuditFile, Lines } from '../file/audit-file.ts';
import { type ChainFile, chainFiles, openListed } from '../file/chain-files.ts';
import { intactRuns } from '../file/intact-runs.ts';
import { TORN_END_EVENT } from '../verify/chained-line.ts';

const NEWLINE = 0x0a;
/** Records are stored in the order in which they were written, so their times may be out of order by this much. */
const DISORDER_MS = 60_000;
/** A search is interrupted once it has found this much, so that its response fits into a message. */
const FOUND_CHARACTERS_MAX = 1536 * 1024;
const FOUND_VALUES_MAX = 8;
/** Of a part that can only be read forwards, the matches in this many bytes are retained, the newest ones. */
const RETAINED_BYTES_MAX = 8 * 1024 * 1024;

/** A record of an audit file, parsed. */
export type FoundRecord = Payload & {
  readonly sequence: number;
  readonly time: string;
};

export interface AuditQuery {
  readonly fromMs: number;
  readonly untilMs: number;
  /** Searches only records before this sequence number; 0 includes the newest. */
  readonly before: number;
  readonly limit: number;
  /** Only lines with one of these texts are parsed. If empty, all lines are. */
  readonly texts: readonly string[];
  /** The part of a record that is compared and returned; undefined: none of it. By default, all of it. */
  readonly visible?: ((record: FoundRecord) => Payload | undefined) | undefined;
  matches(record: FoundRecord): boolean;
  /** Whether a matching record adds to those found so far. It is called for the newest record first. */
  addsToFound?(record: FoundRecord): boolean;
  /** Whether to interrupt the search, which can be continued later. */
  isOver(): boolean;
  readonly signal?: Cancellation;
  /** The sink's last record and the present time. Without them, a lost end of the log goes unnoticed. */
  readonly newest?: { readonly sequence: number; readonly atMs: number };
}

export interface AuditFinds {
  /** The records found, newest first. */
  readonly records: readonly FoundRecord[];
  /** Where to continue: before this record; 0 if everything was searched. */
  readonly before: number;
  /** The search needed records from before this time that are gone or damaged; 0 if it did not. */
  readonly missingBeforeMs: number;
}

/** Searches the files of the audit sink that writes to `path`, from the newest record to the oldest. */
export async function searchAudit(path: string, query: AuditQuery): Promise<AuditFinds> {
  const records: FoundRecord[] = [];
  let { before } = query;
  let characters = 0;
  let missingBeforeMs = 0;
  const files = await chainFiles(path);
  const noteGap = (untilMs: number) => {
    if (untilMs > query.fromMs) missingBeforeMs ||= untilMs;
  };
  const noteGapAfter = async (last: number) => {
    if (missingBeforeMs > 0 || last >= (before === 0 ? (query.newest?.sequence ?? 0) : before - 1))
      return;
    noteGap((await timeOf(path, files, before)) ?? query.newest?.atMs ?? 0);
  };
  const found = (next: number) => ({ records, before: next, missingBeforeMs });
  for (const listed of files.toReversed()) {
    if (before !== 0 && listed.start >= before) continue;
    await using file = await openListed(path, listed);
    if (file === undefined) continue;
    for await (const run of searchFile(file, before, query)) {
      if (run.records === undefined) return found(before);
      await noteGapAfter(run.last);
      noteGap(run.tornAtMs);
      for (const record of run.records) {
        if (query.addsToFound?.(record) === false) continue;
        const short = shortened(record);
        records.push(short);
        characters += JSON.stringify(short).length;
        if (records.length === query.limit || characters > FOUND_CHARACTERS_MAX)
          return found(record.sequence);
      }
      if (run.firstMs < query.fromMs - DISORDER_MS) return found(0);
      before = run.first;
      if (query.isOver()) return found(before);
    }
  }
  await noteGapAfter(0);
  return found(0);
}

/** The results of a search in consecutive intact records. */
interface RunFinds {
  readonly first: number;
  readonly last: number;
  readonly firstMs: number;
  /** When the sink last removed an incomplete end, which may have had records; 0: never. */
  readonly tornAtMs: number;
  /** The matching records, newest first; undefined if they were not retained. */
  records: readonly FoundRecord[] | undefined;
}

/** Searches the records of a file before this one, or all if that is 0. The newest run comes first. */
async function* searchFile(
  file: AuditFile,
  before: number,
  query: AuditQuery,
): AsyncGenerator<RunFinds> {
  const after = (file.start ?? 1) - 1;
  let limit = before || Number.POSITIVE_INFINITY;
  let expected = before === 0 ? (query.newest?.sequence ?? 0) : before - 1;
  /** Runs next to a gap. They may be from a stale block, which only the part before them shows. */
  let doubtful: readonly RunFinds[] = [];
  for await (const part of file.partsBefore(before)) {
    const runs = await searchPart(part, after, limit, query);
    const [newest] = runs;
    if (newest === undefined) continue;
    const confirmed = doubtful.filter(({ first }) => first > newest.last);
    doubtful = [];
    for (const run of [...confirmed, ...runs]) {
      if (run.last < expected && !confirmed.includes(run)) {
        doubtful = runs.slice(runs.indexOf(run));
        break;
      }
      yield run;
      limit = run.first;
      expected = limit - 1;
    }
  }
  yield* doubtful;
}

/**
 * Searches a part in one pass. It is a single chunk, or a whole file that another program has compressed.
 * @returns the runs between two records, newest first.
 */
async function searchPart(
  part: Lines,
  after: number,
  before: number,
  query: AuditQuery,
): Promise<readonly RunFinds[]> {
  const runs: RunFinds[] = [];
  const retained = new Map<RunFinds, number>();
  let retainedBytes = 0;
  for await (const chunk of part) {
    query.signal?.throwIfAborted();
    const intact = intactRuns(chunk, runs.at(-1)?.last ?? after, query.newest?.sequence);
    for (const { from, until, first, last } of intact) {
      if (first >= before) return runs.reverse();
      const end = last < before ? until : chunk.indexOf(`\n{"sequence":${before},`, from) + 1;
      const lines = chunk.subarray(from, end);
      const run = {
        first,
        last: Math.min(last, before - 1),
        firstMs: timeAt(lines, 0),
        tornAtMs: tornAtMs(lines),
        records: foundIn(lines, query),
      };
      runs.push(run);
      if (last >= before) return runs.reverse();
      if (run.records.length === 0) continue;
      retained.set(run, lines.length);
      retainedBytes += lines.length;
      for (const [oldest, bytes] of retained) {
        if (retainedBytes <= RETAINED_BYTES_MAX) break;
        oldest.records = undefined;
        retained.delete(oldest);
        retainedBytes -= bytes;
      }
    }
  }
  return runs.reverse();
}

function tornAtMs(lines: Buffer): number {
  const start = startsOf(lines, [`${TORN_END_EVENT}","tornBytes"`]).findLast(
    (one) => parsed(lines, one)?.['type'] === 'sink',
  );
  return start === undefined ? 0 : timeAt(lines, start);
}

function timeAt(lines: Buffer, start: number): number {
  return Date.parse(parsed(lines, start)?.time ?? '');
}

/** Leaves out long lists of hashes, which would fill a page before it has the requested number of records. */
function shortened(record: FoundRecord): FoundRecord {
  let short = record;
  for (const name of ['requestValues', 'responseValues']) {
    const values = record[name];
    if (Array.isArray(values) && values.length > FOUND_VALUES_MAX)
      short = { ...short, [name]: ['truncated'] };
  }
  return short;
}

/** The time of a record; undefined if it is gone. */
async function timeOf(
  path: string,
  files: readonly ChainFile[],
  sequence: number,
): Promise<number | undefined> {
  const listed =
    sequence === 0 ? undefined : (files.findLast(({ start }) => start <= sequence) ?? files[0]);
  await using file = listed && (await openListed(path, listed));
  for await (const lines of file?.linesAfter(sequence - 1) ?? []) {
    if (lines === undefined) break;
    const [run] = intactRuns(lines, sequence - 1);
    if (run !== undefined) return timeAt(lines, run.from);
  }
  return undefined;
}

/** The matching records among these lines, newest first. */
function foundIn(lines: Buffer, query: AuditQuery): FoundRecord[] {
  return startsOf(lines, query.texts)
    .reverse()
    .flatMap((start) => visiblePart(parsed(lines, start), query) ?? [])
    .filter((record) => {
      const ms = Date.parse(record.time);
      return ms >= query.fromMs && ms < query.untilMs && query.matches(record);
    });
}

function visiblePart(
  record: FoundRecord | undefined,
  { visible }: AuditQuery,
): FoundRecord | undefined {
  if (record === undefined || visible === undefined) return record;
  const part = visible(record);
  return part && { sequence: record.sequence, ...part, time: record.time };
}

/** The starts of the lines that contain one of the texts, in order. */
function startsOf(lines: Buffer, texts: readonly string[]): number[] {
  const starts = new Set<number>();
  for (const text of texts.length === 0 ? ['\n'] : texts) {
    for (let at = lines.indexOf(text); at >= 0; ) {
      starts.add(at === 0 ? 0 : lines.lastIndexOf(NEWLINE, at - 1) + 1);
      const end = lines.indexOf(NEWLINE, at);
      at = end < 0 ? -1 : lines.indexOf(text, text === '\n' ? end + 1 : end);
    }
  }
  return [...starts].sort((a, b) => a - b);
}

function parsed(lines: Buffer, start: number): FoundRecord | undefined {
  const end = lines.indexOf(NEWLINE, start);
  try {
    const record = JSON.parse(lines.toString('utf8', start, end < 0 ? lines.length : end));
    return typeof record?.time === 'string' ? record : undefined;
  } catch {
    // Anybody can write a line with a matching hash. `audit verify` reports it.
    return undefined;
  }
}
