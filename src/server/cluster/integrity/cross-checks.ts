/**
 * A leader whose state is not checked yet may hold an old record, and would confirm a write that the other voters
 * reject. So it proposes a write only after another voter has the same records that the write has read.
 *
 * A transaction doesn't list what allowed it, because tokens, identities, policies and mounts come from caches. So an
 * unchecked voter notes each record that it reads outside the mounts, or to authorise a request, and its next write
 * needs a cross-check for those, too. Once is enough for each, because from then on only the log changes it.
 *
 * `docs/design/state-checks.md` says why this is safe.
 */

import { isInMount, namespaceOfKey, systemKey } from '../../../barrier/index.ts';
import {
  type Cancellation,
  CancelSource,
  type Clock,
  type Deferred,
  deferred,
  StrongroomError,
  sleep,
  withTimeout,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { RaftNode } from '../../../raft/index.ts';
import type { Revision, Store, Transaction } from '../../../store/index.ts';
import { KEYRING_RECORD, SYSTEM_MOUNT } from '../../../vault/index.ts';
import { type PeerRequest, READS_AT_ONCE, testimonySchema } from '../peers/peer-request.ts';
import { RESTORING_RECORD, type SystemCommit } from '../records/system-records.ts';

const RESPONSE_MS = 2_000;
const AGAIN_MS = 50;
/** A listed range is compared up to this many records, which is a usual page of a list. */
const RANGE_RECORDS_MAX = 1_000;
/** Writes wait this long for a cross-check before the leader hurries its own check. */
const STALL_MS = 1_000;
/** More noted records would hold up the first write of a new leader, so the node finishes its check instead. */
const NOTED_MAX = 20_000;
/** Every write depends on these records, although it doesn't list them yet. */
const IMPLIED_KEYS = [RESTORING_RECORD, KEYRING_RECORD].map((name) => systemKey(name));

type CrossCheckRequest = Extract<PeerRequest, { kind: 'witness' }>;
type Comparison = Awaited<ReturnType<typeof answerCrossCheck>>;

export interface CrossCheckOptions {
  readonly store: Store;
  readonly raft: Pick<RaftNode, 'status' | 'transferLeadership'>;
  readonly query: (
    node: number,
    request: CrossCheckRequest,
    signal: AbortSignal,
  ) => Promise<unknown>;
  /** Checks this node's state at full speed. */
  readonly checkNow: () => void;
  readonly clock: Clock;
  readonly log: Logger;
}

interface Waiting {
  readonly reads: readonly string[];
  readonly turn: Deferred<void>;
}

export class CrossChecks implements Disposable {
  readonly #options: CrossCheckOptions;
  readonly #commit: SystemCommit;
  #isStopped = false;
  /** In the order of their arrival, which is also that of their proposals. */
  readonly #waiting = new Set<Waiting>();
  #isWorking = false;
  /** The keys that were read and have no cross-check yet. After an overflow, only the check can vouch for the state. */
  readonly #noted = new Set<string>();
  #hasOverflowed = false;

  constructor(commit: SystemCommit, options: CrossCheckOptions) {
    this.#commit = commit;
    this.#options = options;
    options.store.onRead = (key, authorises) => this.#note(key, authorises);
  }

  readonly commit: SystemCommit = (transaction, signal) =>
    (this.#waiting.size === 0 && this.#candidates().length === 0) || signal.aborted
      ? this.#commit(transaction, signal)
      : this.#whenConfirmed(transaction, signal, () => this.#commit(transaction, signal));

  /** For work without a commit, such as the deletion of a record that this node lacks, or a call of another server. */
  readonly confirmReads = (
    transaction: Transaction,
    signal: Cancellation,
  ): Promise<void> | undefined =>
    this.#candidates().length === 0
      ? undefined
      : this.#whenConfirmed(transaction, signal, async () => {
          signal.throwIfAborted();
          if (this.#isStopped || this.#options.raft.status().role !== 'leader')
            throw leaderChanged();
        });

  [Symbol.dispose](): void {
    this.#isStopped = true;
  }

  get #needsNone(): boolean {
    const { store } = this.#options;
    return (store.checkedAtMs !== undefined && !store.adoptsSums) || this.#isStopped;
  }

  #note(key: Uint8Array, authorises: boolean): void {
    const { store, checkNow } = this.#options;
    const matters = authorises || namespaceOfKey(key) === undefined || isInMount(key, SYSTEM_MOUNT);
    if (this.#needsNone || this.#hasOverflowed) {
      store.onRead = undefined;
      this.#noted.clear();
    } else if (matters && this.#noted.add(textOf(key)).size > NOTED_MAX) {
      this.#hasOverflowed = true;
      checkNow();
    }
  }

  /** The voters that can confirm reads; none if none is needed. Raft refuses the proposals of a node that doesn't lead. */
  #candidates(): readonly number[] {
    if (this.#needsNone) return [];
    const { node, role, membership } = this.#options.raft.status();
    return role === 'leader' ? membership.voters.filter((voter) => voter !== node) : [];
  }

  async #whenConfirmed<T>(
    transaction: Transaction,
    signal: Cancellation,
    finish: () => Promise<T>,
  ): Promise<T> {
    const waiting = { reads: readsOf(transaction), turn: deferred<void>() };
    const { term } = this.#options.raft.status();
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
    if (this.#options.raft.status().term !== term) throw leaderChanged();
    return await finish();
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve));
      const batch = [...this.#waiting];
      if (batch.length === 0) break;
      await this.#confirm(batch).then(
        () => batch.map(({ turn }) => turn.resolve()),
        (error: unknown) => batch.map(({ turn }) => turn.reject(error)),
      );
    }
    this.#isWorking = false;
  }

  /** Resolves when each read has a cross-check, or needs none any more. */
  async #confirm(batch: readonly Waiting[]): Promise<void> {
    const { store, clock } = this.#options;
    const settled = new Set<string>();
    const noted = [...this.#noted];
    let stallsAtMs = clock.monotonicMs() + STALL_MS;
    while (this.#candidates().length > 0) {
      const waiting = batch.filter((one) => this.#waiting.has(one));
      if (waiting.length === 0) return;
      if (this.#hasOverflowed && store.checkedAtMs === undefined) {
        await sleep(clock, AGAIN_MS);
        continue;
      }
      const all = new Set([...waiting.flatMap((one) => one.reads), ...noted]);
      const reads = [...all].filter((read) => !settled.has(read)).slice(0, READS_AT_ONCE);
      if (reads.length === 0) break;
      const responses = await this.#round(reads, settled);
      if (reads.some((read) => settled.has(read))) continue;
      if (clock.monotonicMs() >= stallsAtMs) {
        stallsAtMs = Number.POSITIVE_INFINITY;
        await this.#stalled(responses);
      }
      // Only a comparison can judge adopted sums, and it needs writes itself.
      if (stallsAtMs === Number.POSITIVE_INFINITY && store.checkedAtMs !== undefined) break;
      await sleep(clock, AGAIN_MS);
    }
    // A node that has stopped leading may lead again.
    if (this.#candidates().length > 0) for (const read of noted) this.#noted.delete(read);
  }

  async #stalled(objections: number): Promise<void> {
    const { store, raft, checkNow, log } = this.#options;
    log.warn({ objections }, 'No voter confirms the records that a write has read');
    if (store.checkedAtMs === undefined) checkNow();
    // If this fails, the writes wait for the check.
    if (objections > 1) await raft.transferLeadership().catch(() => undefined);
  }

  /** Queries all candidates, and adds to the reads that are settled. @returns the number of responses */
  async #round(reads: string[], settled: Set<string>): Promise<number> {
    const { store, query } = this.#options;
    const own = await fingerprintsOf(store, reads);
    const request = { kind: 'witness', revision: own.revision, reads } as const;
    const isDone = () => reads.every((read) => settled.has(read));
    const done = deferred<void>();
    let responses = 0;
    const queries = this.#candidates().map(async (node) => {
      const testimony = testimonySchema.parse(
        await query(node, request, AbortSignal.timeout(RESPONSE_MS)),
      );
      responses++;
      for (const [at, read] of reads.entries())
        if (testimony.fingerprints[at] === own.fingerprints[at]) settled.add(read);
      if (!isDone()) await this.#settleChanged(settled, reads, own);
      if (isDone()) done.resolve();
    });
    await Promise.race([done.promise, Promise.allSettled(queries)]);
    return responses;
  }

  /** A read whose records have changed since needs no cross-check, because its write conflicts on every node. */
  async #settleChanged(
    settled: Set<string>,
    reads: readonly string[],
    before: Comparison,
  ): Promise<void> {
    const now = await fingerprintsOf(this.#options.store, reads);
    for (const [at, read] of reads.entries())
      if (now.fingerprints[at] !== before.fingerprints[at]) settled.add(read);
  }
}

/** Answers a leader. A voter that is behind waits, because it may rightly have the leader's old record. */
export async function answerCrossCheck(store: Store, { revision, reads }: CrossCheckRequest) {
  using limit = withTimeout(new CancelSource(), RESPONSE_MS);
  await store.whenApplied(revision as Revision, limit);
  return await fingerprintsOf(store, reads);
}

function leaderChanged(): StrongroomError {
  return new StrongroomError('raft.not-leader', 'Cannot propose here: the leader has changed');
}

function readsOf({ reads, rangeReads = [] }: Transaction): readonly string[] {
  return [
    ...IMPLIED_KEYS.map(textOf),
    ...reads.map(({ key }) => textOf(key)),
    ...rangeReads.map(({ start, end }) => `${textOf(start)} ${textOf(end)}`),
  ];
}

function textOf(key: Uint8Array): string {
  return Buffer.from(key).toString('base64');
}

/** For a key its revision, and for a range the sum of the revisions in it. */
async function fingerprintsOf(store: Store, reads: readonly string[]) {
  using view = store.view({ isWatched: false });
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
