/**
 * Decides which bytes of an audit file are records. Only a line's own hash proves that: gzip's checksum comes after the
 * content, and says nothing about damage from before the compression. Readers notice the rest as a gap in the numbers.
 */
import { intactSequence } from '../verify/chained-line.ts';

const NEWLINE = 0x0a;
/** No record is shorter, because each has two hashes. */
const LINE_BYTES_MIN = 170;

/** Adjacent intact lines with consecutive sequence numbers. */
export interface Run {
  /** The offset of its first line, and the one after its last newline. */
  readonly from: number;
  readonly until: number;
  readonly first: number;
  readonly last: number;
}

/**
 * Finds the intact records with rising numbers. That excludes those of a stale block, which are intact, but older.
 *
 * @param after only later records count.
 * @param firstMax no run begins with a later record.
 */
export function intactRuns(
  lines: Buffer,
  after = 0,
  firstMax = Number.POSITIVE_INFINITY,
): readonly Run[] {
  const runs: { -readonly [Field in keyof Run]: Run[Field] }[] = [];
  for (let from = 0, until = 0; ; from = until) {
    until = lines.indexOf(NEWLINE, from) + 1;
    if (until === 0) return runs;
    const sequence = intactSequence(lines, from, until - 1) ?? 0;
    const run = runs.at(-1);
    if (run?.until === from && run.last + 1 === sequence) {
      run.until = until;
      run.last = sequence;
    } else if (sequence > (run?.last ?? after) && sequence <= firstMax)
      runs.push({ from, until, first: sequence, last: sequence });
  }
}

/** The most records that so many damaged bytes can have held. */
export function recordsMaxIn(bytes: number): number {
  return Math.ceil(bytes / LINE_BYTES_MIN);
}
