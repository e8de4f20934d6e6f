import type { Payload } from '../../../lib/index.ts';
import { type ChainFile, chainFiles, openListed } from '../file/chain-files.ts';
import { offsetAfter, sequenceAt } from '../file/record-offset.ts';
import { LINE_BYTES_MAX } from '../verify/chained-line.ts';

const NEWLINE = 0x0a;
/** The size of one read. It fits the longest line, and takes at most a few milliseconds to parse. */
const CHUNK_BYTES = LINE_BYTES_MAX + 1;
/** Records are stored in the order in which they were written, so their times may be out of order by this much. */
const DISORDER_MS = 60_000;
/** A search is interrupted once it has found this much, so that its response fits into a message. */
const FOUND_CHARACTERS_MAX = 1536 * 1024;
const FOUND_VALUES_MAX = 8;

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
  /** Called for the newest record first. */
  matches(record: FoundRecord): boolean;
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
    const beginMs = newer === undefined || newer.start === 1 ? 0 : await beginOf(path, newer);
    if (beginMs > query.fromMs) missingBeforeMs ||= beginMs;
  };
  const found = (next: number) => ({ records, before: next, missingBeforeMs });
  for (const file of chainFiles(path).toReversed()) {
    if (before !== 0 && file.start >= before) newer = file;
    if (newer === file) continue;
    for await (const lines of chunksFromEnd(path, file, before)) {
      if (before === newer?.start && lastSequence(lines) < before - 1) await noteGap();
      newer = file;
      for (const record of foundIn(lines, query).map(shortened)) {
        records.push(record);
        characters += JSON.stringify(record).length;
        if (records.length === query.limit || characters > FOUND_CHARACTERS_MAX)
          return found(record.sequence);
      }
      const oldest = parsed(lines, 0);
      if (oldest === undefined) continue;
      if (Date.parse(oldest.time) < query.fromMs - DISORDER_MS) return found(0);
      before = oldest.sequence;
      if (query.isOver()) return found(before);
    }
  }
  await noteGap();
  return found(0);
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

/** The time of a file's first record. */
async function beginOf(path: string, file: ChainFile): Promise<number> {
  for await (const line of chunksFromEnd(path, file, file.start + 1))
    return Date.parse(parsed(line, 0)?.time ?? '') || 0;
  return 0;
}

function lastSequence(lines: Buffer): number {
  return sequenceAt(lines, lines.lastIndexOf(NEWLINE, -2) + 1) ?? Number.POSITIVE_INFINITY;
}

/** The whole lines of a file that precede the record `before`, or all if that is 0. The last ones come first. */
async function* chunksFromEnd(
  path: string,
  listed: ChainFile,
  before: number,
): AsyncIterable<Buffer> {
  const file = await openListed(path, listed);
  if (file === undefined) return;
  try {
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
    const { size } = await file.stat();
    let end = before === 0 ? size : await offsetAfter(file, size, before - 1);
    while (end > 0) {
      const start = Math.max(0, end - CHUNK_BYTES);
      const { bytesRead } = await file.read(buffer, 0, end - start, start);
      // The chunk may begin within a line, which then belongs to the previous chunk.
      const first = start === 0 ? 0 : buffer.indexOf(NEWLINE) + 1;
      if (bytesRead === 0 || (first === 0 && start > 0)) return;
      yield buffer.subarray(first, bytesRead);
      end = start + first;
    }
  } finally {
    await file.close();
  }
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
