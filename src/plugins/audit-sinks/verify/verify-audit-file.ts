import { equalBytes, StrongroomError } from '../../../lib/index.ts';
import { isDamage, openAuditFile } from '../file/audit-file.ts';
import type { AuditProblem } from './audit-problem.ts';
import {
  type ChainHead,
  deletedUntil,
  EMPTY_CHAIN,
  LINE_BYTES_MAX,
  readChainedLine,
} from './chained-line.ts';
import { type SignedHead, verifyHead } from './signed-head.ts';

/** The most problems that are listed; further ones are only counted. */
const PROBLEMS_MAX = 1000;
const NEWLINE = 0x0a;

export interface VerifyOptions {
  /** The heads that the cluster committed for this node and sink. */
  readonly heads?: readonly SignedHead[];
  /** The node's registered key; heads signed by any other are invalid. Without it, each head's own key is used. */
  readonly publicKey?: Uint8Array;
  /** The record that the files must go back to; without it, they may begin anywhere. */
  readonly firstRecord?: number;
  /** The files come from a target that does not accept long records. */
  readonly mayBeShortened?: boolean;
  /** Files may be missing up to the last record that the node has deleted according to the chain. */
  readonly mayBeDeleted?: boolean;
  readonly signal?: AbortSignal;
}

export interface AuditVerdict {
  readonly isIntact: boolean;
  readonly records: number;
  /** The number of records of which only the position in the chain was checked. */
  readonly shortened: number;
  /** The first record that was found. It is above 1 if older files were not provided. */
  readonly firstSequence: number | undefined;
  readonly last: ChainHead;
  /** The number of heads that the files were compared with. */
  readonly headsChecked: number;
  /** The number of heads for records before the first one here. */
  readonly headsBefore: number;
  /** Records after the newest head. Only the file itself confirms their number. */
  readonly recordsAfterLastHead: number;
  readonly problems: readonly AuditProblem[];
  readonly problemCount: number;
}

/**
 * Reads audit files, oldest first, as one chain, and finds lines that were changed, dropped, inserted, repeated, moved
 * or cut off. A chain that was rewritten from some record on is consistent in itself, and only the committed heads
 * reveal it, so provide them. The files are streamed, so memory does not grow with them.
 *
 * @throws StrongroomError `audit.unreadable` if a file cannot be read.
 */
export async function verifyAuditFiles(
  paths: readonly string[],
  options: VerifyOptions = {},
): Promise<AuditVerdict> {
  const check = new ChainCheck(options);
  for (const path of paths) await readFileInto(check, path, options.signal);
  return check.verdict();
}

async function readFileInto(
  check: ChainCheck,
  path: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  let rest: Uint8Array = new Uint8Array(0);
  let line = 0;
  try {
    await using file = await openAuditFile(path);
    if (file === undefined) throw new Error('It does not exist');
    for await (const chunk of file.bytes()) {
      signal?.throwIfAborted();
      let from = 0;
      for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, from)) {
        line += 1;
        const part = chunk.subarray(from, end);
        check.line(rest.length === 0 ? part : Buffer.concat([rest, part]), path, line);
        rest = new Uint8Array(0);
        from = end + 1;
      }
      // Data that is longer than any line cannot be a record. Only its beginning is stored, to report it.
      if (rest.length <= LINE_BYTES_MAX) rest = Buffer.concat([rest, chunk.subarray(from)]);
    }
  } catch (error) {
    if (signal?.aborted === true) throw error;
    if (isDamage(error)) return check.damaged(path);
    throw new StrongroomError('audit.unreadable', `Cannot read the audit file ${path}`, {
      cause: error,
    });
  }
  if (rest.length > 0) check.torn(path, line + 1);
}

class ChainCheck {
  readonly #problems: AuditProblem[] = [];
  #problemCount = 0;
  readonly #headsBySequence = new Map<number, SignedHead[]>();
  #firstSequence: number | undefined;
  readonly #firstWanted: number;
  #last: ChainHead = EMPTY_CHAIN;
  #records = 0;
  #shortened = 0;
  readonly #mayBeShortened: boolean;
  readonly #mayBeDeleted: boolean;
  /** The last record that the node has deleted, according to the chain. */
  #deletedUntil = 0;
  #headsChecked = 0;
  #lastHeadSequence = 0;

  constructor(options: VerifyOptions) {
    const { heads = [], publicKey, firstRecord = Number.MAX_SAFE_INTEGER } = options;
    this.#firstWanted = firstRecord;
    this.#mayBeShortened = options.mayBeShortened ?? false;
    this.#mayBeDeleted = options.mayBeDeleted ?? false;
    for (const head of heads) {
      const isOfKey = publicKey === undefined || equalBytes(publicKey, head.publicKey);
      if (!isOfKey || !verifyHead(head)) {
        this.#addProblem({ kind: 'bad-head', sequence: head.sequence });
        continue;
      }
      const same = this.#headsBySequence.get(head.sequence) ?? [];
      this.#headsBySequence.set(head.sequence, [...same, head]);
      this.#lastHeadSequence = Math.max(this.#lastHeadSequence, head.sequence);
    }
  }

  line(bytes: Uint8Array, file: string, line: number): void {
    const found = bytes.length > LINE_BYTES_MAX ? undefined : readChainedLine(bytes);
    if (found === undefined) {
      this.#addProblem({ kind: 'unreadable', file, line });
      return;
    }
    const { sequence } = found;
    const expected = this.#last.sequence + 1;
    const isFirst = this.#firstSequence === undefined;
    if (found.isShortened && !found.isIntact) {
      this.#shortened += 1;
      if (!this.#mayBeShortened) this.#addProblem({ kind: 'shortened', file, line, sequence });
    } else if (!found.isIntact) this.#addProblem({ kind: 'changed', file, line, sequence });
    if (isFirst && sequence > 1) {
      // Older files were not provided, which is fine unless the caller required them.
      const missing = sequence - this.#firstWanted;
      if (missing > 0) this.#addProblem({ kind: 'dropped', file, line, sequence, missing });
    } else if (sequence > expected) {
      this.#addProblem({ kind: 'dropped', file, line, sequence, missing: sequence - expected });
    } else if (sequence < expected) {
      this.#addProblem({ kind: 'out-of-order', file, line, sequence, expected });
    } else if (found.previous !== this.#last.hash) {
      this.#addProblem({ kind: 'broken-link', file, line, sequence });
    }
    this.#firstSequence ??= sequence;
    this.#records += 1;
    // A record out of order is reported and skipped, so that the next one is compared with its true neighbour. The
    // check continues with the claimed hash, so that one changed record is reported once.
    if (isFirst || sequence >= expected) this.#last = found;
    this.#compareHeads(found);
    if (this.#problemCount > 0 && found.isIntact)
      this.#deletedUntil = Math.max(this.#deletedUntil, deletedUntil(bytes));
  }

  torn(file: string, line: number): void {
    this.#addProblem({ kind: 'torn-end', file, line });
  }

  damaged(file: string): void {
    this.#addProblem({ kind: 'damaged-gzip', file });
  }

  verdict(): AuditVerdict {
    const first = this.#firstSequence ?? 1;
    if (this.#lastHeadSequence > this.#last.sequence) {
      this.#addProblem({
        kind: 'cut',
        sequence: this.#lastHeadSequence,
        last: this.#last.sequence,
      });
    }
    let headsBefore = 0;
    for (const sequence of this.#headsBySequence.keys()) if (sequence < first) headsBefore += 1;
    const problems = this.#problems.flatMap((problem) => this.#explained(problem));
    const problemCount = this.#problemCount - this.#problems.length + problems.length;
    return {
      isIntact: problemCount === 0,
      records: this.#records,
      shortened: this.#shortened,
      firstSequence: this.#firstSequence,
      last: { sequence: this.#last.sequence, hash: this.#last.hash },
      headsChecked: this.#headsChecked,
      headsBefore,
      recordsAfterLastHead: Math.max(
        0,
        this.#last.sequence - Math.max(this.#lastHeadSequence, first - 1),
      ),
      problems,
      problemCount,
    };
  }

  /** Drops or marks a gap before a file, if the node has deleted its records up to there. */
  #explained(problem: AuditProblem): readonly AuditProblem[] {
    // Anybody can write a chain. If it has none of the signed heads, what it says about deletions proves nothing.
    const isUnsigned = this.#lastHeadSequence > 0 && this.#headsChecked === 0;
    if (problem.kind !== 'dropped' || problem.line > 1 || isUnsigned) return [problem];
    if (problem.sequence - 1 > this.#deletedUntil) return [problem];
    return this.#mayBeDeleted ? [] : [{ ...problem, deletedUntil: this.#deletedUntil }];
  }

  #compareHeads(record: ChainHead): void {
    for (const head of this.#headsBySequence.get(record.sequence) ?? []) {
      this.#headsChecked += 1;
      if (head.hash !== record.hash) {
        this.#addProblem({ kind: 'head-differs', sequence: record.sequence });
      }
    }
  }

  #addProblem(problem: AuditProblem): void {
    this.#problemCount += 1;
    if (this.#problems.length < PROBLEMS_MAX) this.#problems.push(problem);
  }
}
