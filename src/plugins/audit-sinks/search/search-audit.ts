import type { Payload } from '../../../lib/index.ts';
import type { Lines } from '../file/audit-file.ts';
import { type ChainFile, chainFiles, openListed } from '../file/chain-files.ts';
import { sequenceAt } from '../file/record-offset.ts';

const NEWLINE = 0x0a;
/** Records are stored in the order in which they were written, so their times may be out of order by this much. */
const DISORDER_MS = 60_000;
/** A search is interrupted once it has found this much, so that its response fits into a message. */
const FOUND_CHARACTERS_MAX = 1536 * 1024;
const FOUND_VALUES_MAX = 8;
/** Of a part that can only be read forwards, this many chunks with matches are retained, the newest ones. */
const CHUNKS_MAX = 8;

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
  matches(record: FoundRecord): boolean;
  /** Whether a matching record adds to those found so far. It is called for the newest record first. */
  addsToFound?(record: FoundRecord): boolean;
  /** Whether to interrupt the search, which can be continued later. */
  isOver(): boolean;
}

export interface AuditFinds {
  /** The records found, newest first. */
  readonly records: readonly FoundRecord[];
  /** Where to continue: before this record; 0 if everything was searched. */
  readonly before: number;
  /** The search needed records from before this time that are gone; 0 if it did not. */
  readonly missingBeforeMs: number;
}

/** Searches the files of the audit sink that writes to `path`, from the newest record to the oldest. */
export async function searchAudit(path: string, query: AuditQuery): Promise<AuditFinds> {
  const records: FoundRecord[] = [];
  let { before } = query;
  let characters = 0;
  let missingBeforeMs = 0;
  /** The oldest file that was searched so far, also by earlier calls. */
  let newer: ChainFile | undefined;
  const noteGap = async () => {
    if (newer === undefined || before === 1 || missingBeforeMs > 0) return;
    const beginMs = await timeOf(path, newer, before);
    if (beginMs > query.fromMs) missingBeforeMs = beginMs;
  };
  const found = (next: number) => ({ records, before: next, missingBeforeMs });
  for (const listed of (await chainFiles(path)).toReversed()) {
    if (before !== 0 && listed.start >= before) newer = listed;
    if (newer === listed) continue;
    await using file = await openListed(path, listed);
    for await (const lines of file?.partsBefore(before) ?? []) {
      const part = await searchPart(lines, query);
      if (part.last === undefined) continue;
      if (part.last < before - 1) await noteGap();
      newer = listed;
      for (const record of part.records) {
        if (query.addsToFound?.(record) === false) continue;
        const short = shortened(record);
        records.push(short);
        characters += JSON.stringify(short).length;
        if (records.length === query.limit || characters > FOUND_CHARACTERS_MAX)
          return found(record.sequence);
      }
      if (part.oldest === undefined) continue;
      if (Date.parse(part.oldest.time) < query.fromMs - DISORDER_MS) return found(0);
      before = part.oldest.sequence;
      if (!part.isWhole || query.isOver()) return found(before);
    }
  }
  await noteGap();
  return found(0);
}

interface PartFinds {
  /** The matching records from `oldest` on, newest first. */
  readonly records: readonly FoundRecord[];
  readonly oldest: FoundRecord | undefined;
  /** False if older records of the part match as well. */
  readonly isWhole: boolean;
  /** The sequence number of the part's last record; undefined if it has no lines. */
  readonly last: number | undefined;
}

/** Searches a part in one pass. It is a single chunk, or a whole file that another program has compressed. */
async function searchPart(part: Lines, query: AuditQuery): Promise<PartFinds> {
  const chunks: FoundRecord[][] = [];
  let oldest: FoundRecord | undefined;
  let isWhole = true;
  let last: number | undefined;
  for await (const lines of part) {
    oldest ??= parsed(lines, 0);
    last = sequenceAt(lines, lines.lastIndexOf(NEWLINE, -2) + 1) ?? Number.POSITIVE_INFINITY;
    const matching = foundIn(lines, query);
    if (matching.length > 0) chunks.unshift(matching);
    if (chunks.length <= CHUNKS_MAX) continue;
    chunks.pop();
    oldest = chunks.at(-1)?.at(-1);
    isWhole = false;
  }
  return { records: chunks.flat(), oldest, isWhole, last };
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

/** The time of a file's first record from `sequence` on. */
async function timeOf(path: string, listed: ChainFile, sequence: number): Promise<number> {
  await using file = await openListed(path, listed);
  for await (const lines of file?.linesAfter(sequence - 1) ?? [])
    return Date.parse((lines && parsed(lines, 0))?.time ?? '') || 0;
  return 0;
}

/** The matching records among these lines, newest first. */
function foundIn(lines: Buffer, query: AuditQuery): FoundRecord[] {
  return startsOf(lines, query.texts)
    .reverse()
    .flatMap((start) => parsed(lines, start) ?? [])
    .filter((record) => {
      const ms = Date.parse(record.time);
      return ms >= query.fromMs && ms < query.untilMs && query.matches(record);
    });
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
    // A damaged line is skipped, because `audit verify` reports it.
    return undefined;
  }
}
