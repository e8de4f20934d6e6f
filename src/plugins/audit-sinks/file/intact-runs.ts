/**
 * Decides which bytes of an audit file are records. Only a line's own hash proves that: gzip's checksum comes after the
 * content, and says nothing about damage from before the compression. Readers notice the rest as a gap in the numbers.
 */
import { intactSequence } from '../verify/chained-line.ts';

const NEWLINE = 0x0a;
/** No record is shorter, because each has two hashes. */
const LINE_BYTES_MIN = 170;
const DISK_BLOCK_BYTES = 4096;

/** Adjacent intact lines with consecutive sequence numbers. */
export interface Run {
  /** The offset of its first line, and the one after its last newline. */
  readonly from: number;
  readonly until: number;
  readonly first: number;
  readonly last: number;
}

/**
 * Finds the intact records with rising numbers. That excludes those of a stale block, which are intact, but out of order.
 * If runs contradict each other, the longer one counts.
 *
 * @param after only later records count.
 * @param firstMax no run begins with a later record.
 */
export function intactRuns(
  lines: Buffer,
  after = 0,
  firstMax = Number.POSITIVE_INFINITY,
): readonly Run[] {
  const rising: Run[] = [];
  for (const run of allRuns(lines, after, firstMax)) {
    const lower = rising.findLastIndex(({ first }) => first <= run.first) + 1;
    const higherBytes = rising.slice(lower).reduce((sum, one) => sum + bytesIn(one), 0);
    const previous = rising[lower - 1];
    // Without a previous run, only its size shows that this one is not the stale block.
    const fits = previous ? previous.last < run.first : bytesIn(run) > DISK_BLOCK_BYTES;
    if (fits && bytesIn(run) > higherBytes) rising.length = lower;
    const last = rising.at(-1)?.last ?? after;
    if (run.last <= last) continue;
    let { from, first } = run;
    for (; first <= last; first++) from = lines.indexOf(NEWLINE, from) + 1;
    rising.push({ ...run, from, first });
  }
  return rising;
}

export function bytesIn({ from, until }: Run): number {
  return until - from;
}

function allRuns(lines: Buffer, after: number, firstMax: number): readonly Run[] {
  const runs: { -readonly [Field in keyof Run]: Run[Field] }[] = [];
  for (let from = 0, until = 0; ; from = until) {
    until = lines.indexOf(NEWLINE, from) + 1;
    if (until === 0) return runs;
    const sequence = intactSequence(lines, from, until - 1) ?? 0;
    const run = runs.at(-1);
    if (run?.until === from && run.last + 1 === sequence) {
      run.until = until;
      run.last = sequence;
    } else if (sequence > after && sequence <= firstMax)
      runs.push({ from, until, first: sequence, last: sequence });
  }
}

/** The most records that so many damaged bytes can have held. */
export function recordsMaxIn(bytes: number): number {
  return Math.ceil(bytes / LINE_BYTES_MIN);
}
