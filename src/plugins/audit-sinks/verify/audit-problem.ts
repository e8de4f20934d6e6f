/** A problem that a verification found. Lines count from 1 within their file. */
export type AuditProblem =
  /** Not a chained record: garbage, or a line that another program wrote. */
  | { readonly kind: 'unreadable'; readonly file: string; readonly line: number }
  /** The hash does not match the bytes. */
  | {
      readonly kind: 'changed';
      readonly file: string;
      readonly line: number;
      readonly sequence: number;
    }
  /** The record has only its position in the chain and some of its fields. */
  | {
      readonly kind: 'shortened';
      readonly file: string;
      readonly line: number;
      readonly sequence: number;
    }
  /** Records are missing before this one. */
  | {
      readonly kind: 'dropped';
      readonly file: string;
      readonly line: number;
      readonly sequence: number;
      readonly missing: number;
      /** Present if the chain says that the node has deleted its records up to there, or further. */
      readonly deletedUntil?: number;
    }
  /** A record that comes too late or twice: inserted, repeated or moved. */
  | {
      readonly kind: 'out-of-order';
      readonly file: string;
      readonly line: number;
      readonly sequence: number;
      readonly expected: number;
    }
  /** The right number, but the previous hash does not match the record before, so one of the two was replaced. */
  | {
      readonly kind: 'broken-link';
      readonly file: string;
      readonly line: number;
      readonly sequence: number;
    }
  /** The last line has no newline: a write was interrupted, or the file was cut within a line. */
  | { readonly kind: 'torn-end'; readonly file: string; readonly line: number }
  /** A compressed file cannot be decompressed to its end. */
  | { readonly kind: 'damaged-gzip'; readonly file: string }
  /** The files end before a record that the cluster has committed. */
  | { readonly kind: 'cut'; readonly sequence: number; readonly last: number }
  /** The chain is consistent, but does not match a committed head, so it was rewritten. */
  | { readonly kind: 'head-differs'; readonly sequence: number }
  /** A committed head with an invalid signature, or signed by an unregistered key. */
  | { readonly kind: 'bad-head'; readonly sequence: number };

/** Describes problems in sentences. Consecutive records of a file that are out of order share one sentence. */
export function describeProblems(problems: readonly AuditProblem[]): readonly string[] {
  const sentences: string[] = [];
  for (let at = 0; at < problems.length; ) {
    const first = problems[at] as AuditProblem;
    const count = inARow(problems, at);
    sentences.push(
      first.kind === 'out-of-order' && count > 1
        ? `${count} records from line ${first.line} of ${first.file} on, starting with record ${first.sequence}, are where record ${first.expected} belongs: pass each file once, oldest first; otherwise they were repeated or moved`
        : describeProblem(first),
    );
    at += count;
  }
  return sentences;
}

function inARow(problems: readonly AuditProblem[], from: number): number {
  const first = problems[from];
  let count = 1;
  if (first?.kind !== 'out-of-order') return count;
  for (
    let next = problems[from + 1];
    next?.kind === 'out-of-order';
    next = problems[from + count]
  ) {
    if (next.file !== first.file || next.line !== first.line + count) break;
    count++;
  }
  return count;
}

/** Describes a problem in one sentence. */
export function describeProblem(problem: AuditProblem): string {
  switch (problem.kind) {
    case 'unreadable':
      return `${at(problem)} is not an audit record`;
    case 'changed':
      return `${at(problem)} (record ${problem.sequence}) was changed after it was written`;
    case 'shortened':
      return `${at(problem)} (record ${problem.sequence}) is shortened: use --shortened for records from a target with a size limit`;
    case 'dropped':
      return `${at(problem)} is record ${problem.sequence}, ${problem.missing} before it are missing${deletionHint(problem.deletedUntil)}`;
    case 'out-of-order':
      return `${at(problem)} is record ${problem.sequence} where ${problem.expected} belongs: inserted, repeated or moved`;
    case 'broken-link':
      return `${at(problem)} (record ${problem.sequence}) does not follow from the one before: one of them was replaced`;
    case 'torn-end':
      return `${at(problem)} is incomplete: the write was interrupted, or the file was truncated`;
    case 'damaged-gzip':
      return `${problem.file} cannot be decompressed to its end: it was changed or truncated`;
    case 'cut':
      return `The log ends at record ${problem.last}, but the cluster knows of record ${problem.sequence}: it was truncated`;
    case 'head-differs':
      return `Record ${problem.sequence} is not the one that the cluster knows: the log was rewritten`;
    case 'bad-head':
      return `The committed head of record ${problem.sequence} has an invalid signature`;
  }
}

const at = ({ file, line }: { readonly file: string; readonly line: number }) =>
  `Line ${line} of ${file}`;

const deletionHint = (until: number | undefined) =>
  until === undefined
    ? ''
    : `: the log says that the node deleted its records up to ${until} to free disk space, which --deleted accepts`;
