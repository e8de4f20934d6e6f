/**
 * A leader whose state is not checked yet may hold an old record, and would confirm a write that the other voters
 * reject. So it proposes a write only after another voter has the same records that the write has read.
 * `docs/design/state-checks.md` says why this is safe.
 */
import {
  type Cancellation,
  CancelSource,
  type Clock,
  type Deferred,
  deferred,
  hasCode,
  sleep,
  withTimeout,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { RaftNode } from '../../../raft/index.ts';
import type { Revision, Store, Transaction } from '../../../store/index.ts';
import { type PeerRequest, READS_AT_ONCE, testimonySchema } from '../peers/peer-request.ts';
import type { SystemCommit } from '../records/system-records.ts';

const RESPONSE_MS = 2_000;
const AGAIN_MS = 50;
/** A listed range is compared up to this many records, which is a usual page of a list. */
const RANGE_RECORDS_MAX = 1_000;
/** Writes wait this long for a witness before the leader hurries its own check. */
const STALL_MS = 1_000;

type WitnessRequest = Extract<PeerRequest, { kind: 'witness' }>;
type Testimony = Awaited<ReturnType<typeof testify>>;

export interface WitnessesOptions {
  readonly store: Store;
  readonly raft: Pick<RaftNode, 'status' | 'transferLeadership'>;
  readonly query: (node: number, request: WitnessRequest, signal: AbortSignal) => Promise<unknown>;
  /** Checks this node's state at full speed. */
  readonly checkNow: () => void;
  readonly clock: Clock;
  readonly log: Logger;
}

interface Waiting {
  readonly transaction: Transaction;
  readonly turn: Deferred<void>;
}

export class Witnesses implements Disposable {
  readonly #options: WitnessesOptions;
  readonly #commit: SystemCommit;
  #isStopped = false;
  /** In the order of their arrival, which is also that of their proposals. */
  readonly #waiting = new Set<Waiting>();
  #isWorking = false;

  constructor(commit: SystemCommit, options: WitnessesOptions) {
    this.#commit = commit;
    this.#options = options;
  }

  readonly commit: SystemCommit = (transaction, signal) =>
    (this.#waiting.size === 0 && this.#candidates().length === 0) || signal.aborted
      ? this.#commit(transaction, signal)
      : this.#commitLater(transaction, signal);

  [Symbol.dispose](): void {
    this.#isStopped = true;
  }

  /** The voters that can be witnesses; none if none is needed. Raft refuses the proposals of a node that doesn't lead. */
  #candidates(): readonly number[] {
    const { store, raft } = this.#options;
    if (store.checkedAtMs !== undefined || this.#isStopped) return [];
    const { node, role, membership } = raft.status();
    return role === 'leader' ? membership.voters.filter((voter) => voter !== node) : [];
  }

  async #commitLater(transaction: Transaction, signal: Cancellation): ReturnType<SystemCommit> {
    const waiting = { transaction, turn: deferred<void>() };
    // Raft refuses a proposal that was cancelled.
    const leave = () => waiting.turn.resolve();
    signal.addEventListener('abort', leave, { once: true });
    this.#waiting.add(waiting);
    if (!this.#isWorking) void this.#work();
    try {
      await waiting.turn.promise;
    } finally {
      this.#waiting.delete(waiting);
      signal.removeEventListener('abort', leave);
    }
    return await this.#commit(transaction, signal);
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve));
      const batch = [...this.#waiting];
      if (batch.length === 0) break;
      await this.#confirm(new Set(batch.flatMap(({ transaction }) => readsOf(transaction)))).then(
        () => batch.map(({ turn }) => turn.resolve()),
        (error: unknown) => batch.map(({ turn }) => turn.reject(error)),
      );
    }
    this.#isWorking = false;
  }

  /** Resolves when each read has a witness, or needs none any more. */
  async #confirm(open: Set<string>): Promise<void> {
    const { raft, checkNow, clock, log } = this.#options;
    let hurryAtMs = clock.monotonicMs() + STALL_MS;
    while (open.size > 0 && this.#candidates().length > 0) {
      const before = open.size;
      const responses = await this.#round(open);
      if (open.size < before) continue;
      if (clock.monotonicMs() >= hurryAtMs) {
        hurryAtMs = Number.POSITIVE_INFINITY;
        log.warn(
          { objections: responses },
          'No voter confirms the records that a write has read, so this leader checks its state now',
        );
        checkNow();
        // If this fails, the writes wait for the check.
        if (responses > 1) await raft.transferLeadership().catch(() => undefined);
      }
      await sleep(clock, AGAIN_MS);
    }
  }

  /** Queries all candidates, and removes the reads that are settled. @returns the number of responses */
  async #round(open: Set<string>): Promise<number> {
    const { store } = this.#options;
    const reads = [...open].slice(0, READS_AT_ONCE);
    const own = await fingerprintsOf(store, reads);
    const request = { kind: 'witness', revision: own.revision, reads } as const;
    const settled = deferred<void>();
    let responses = 0;
    const queries = this.#candidates().map(async (node) => {
      const { fingerprints } = await this.#query(node, request, own);
      responses++;
      for (const [at, read] of reads.entries())
        if (fingerprints[at] === own.fingerprints[at]) open.delete(read);
      if (reads.some((read) => open.has(read))) await this.#dropChanged(open, reads, own);
      if (!reads.some((read) => open.has(read))) settled.resolve();
    });
    await Promise.race([settled.promise, Promise.allSettled(queries)]);
    return responses;
  }

  /** A read whose records have changed since needs no witness, because its write conflicts on every node. */
  async #dropChanged(
    open: Set<string>,
    reads: readonly string[],
    before: Testimony,
  ): Promise<void> {
    const now = await fingerprintsOf(this.#options.store, reads);
    for (const [at, read] of reads.entries())
      if (now.fingerprints[at] !== before.fingerprints[at]) open.delete(read);
  }

  async #query(node: number, request: WitnessRequest, own: Testimony): Promise<Testimony> {
    try {
      return testimonySchema.parse(
        await this.#options.query(node, request, AbortSignal.timeout(RESPONSE_MS)),
      );
    } catch (error) {
      // An earlier release does not know the request, and must not stop writes during an upgrade.
      if (hasCode(error, 'request.invalid')) return own;
      throw error;
    }
  }
}

/** Answers a leader. A voter that is behind waits, because it may rightly have the leader's old record. */
export async function testify(store: Store, { revision, reads }: WitnessRequest) {
  using limit = withTimeout(new CancelSource(), RESPONSE_MS);
  await store.whenApplied(revision as Revision, limit);
  return await fingerprintsOf(store, reads);
}

function readsOf({ reads, rangeReads = [] }: Transaction): readonly string[] {
  const text = (key: Uint8Array) => Buffer.from(key).toString('base64');
  return [
    ...reads.map(({ key }) => text(key)),
    ...rangeReads.map(({ start, end }) => `${text(start)} ${text(end)}`),
  ];
}

/** For a key its revision, and for a range the sum of the revisions in it. */
async function fingerprintsOf(store: Store, reads: readonly string[]) {
  using view = store.view();
  const fingerprints: number[] = [];
  for (const read of reads) {
    const [start = Buffer.alloc(0), end] = read.split(' ').map((key) => Buffer.from(key, 'base64'));
    const found =
      end === undefined
        ? [view.get(start)]
        : await view.range({ start, end, limit: RANGE_RECORDS_MAX, keysOnly: true });
    fingerprints.push(found.reduce((sum, record) => (sum + (record?.revision ?? 0)) % 2 ** 32, 0));
  }
  return { revision: Number(view.revision), fingerprints };
}
