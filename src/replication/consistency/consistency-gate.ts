/**
 * Reads.
 *
 * Every node serves reads from its own state, and that state may be old. A follower or replica lags, and a leader may
 * have been replaced without knowing it. In a vault, old state is more than an old value: it accepts a token that was
 * revoked. Sending each read through the log would be safe, but would cost a synced write on a majority.
 *
 * Instead a node gets a read index (Raft thesis 6.4). The leader notes its commit index, and a majority then confirms
 * that it still leads (`raft/core/reads.ts`). Every write that was acknowledged before the request is at or below that
 * index, so any node that has applied it can serve the read. A replaced leader gets no majority, and a new one waits
 * for the first commit of its own term. Reads share rounds, but a read never joins a round that started before it
 * arrived, because that index could miss a write (`SharedRound`).
 *
 * The same proof measures age. If a node requested an index at its own time t and has applied it, its state has
 * everything that was committed before t (`Freshness`). That takes only the node's monotonic clock, and holds at any
 * depth of the tree of replicas. So the client can choose what to wait for:
 *
 * - `linearizable`, the default: a new read index, and then the entries up to it.
 * - `at-least`: a revision from an earlier response, so that the client sees its own writes.
 * - `bounded`: nothing if the last proof is recent enough, and otherwise a new one.
 * - `eventual`: nothing.
 *
 * The last three are also subject to the node's own limit, `replica.stalenessMaxMs`. Otherwise a client could use a
 * revoked token indefinitely at a node that is cut off. The gate comes before the token is checked, so authentication
 * and policies are as fresh as the data. If freshness can't be proved, the read fails, and the client tries elsewhere.
 *
 * The operator's consistency setting comes before this gate, and can allow older state (`replication/regions/`).
 *
 * Only `raft.leaseReads`, which is off by default, trusts clocks: it skips the round while a majority has promised to
 * elect nobody else (`raft/core/lease.ts`). See also "How fresh a read is" in docs/concepts/replication.md.
 */

import {
  type Cancellation,
  type Clock,
  type Consistency,
  hasCode,
  LinkedCancel,
  StrongroomError,
  unreachable,
} from '../../lib/index.ts';
import type { Revision, Store } from '../../store/index.ts';
import type { Freshness } from './freshness.ts';

export interface ConsistencyGateOptions {
  readonly store: Pick<Store, 'revision' | 'whenApplied'>;
  readonly freshness: Freshness;
  readonly clock: Clock;
  /** If a replica cannot prove that its state is at least this fresh, it serves nothing. */
  readonly stalenessMaxMs?: number;
  /** Set on a voter, which requests a proof of freshness only on demand, and not regularly as a replica does. */
  readonly queriesLeaderWhenStale?: boolean;
  /** How long a read may wait for its revision. */
  readonly waitMaxMs?: number;
  /** Returns the reason why nothing may be served, such as `store.diverged`. */
  readonly failure?: () => StrongroomError | undefined;
  /** If a recovery gave up this revision, returns the last one before it that survived. */
  readonly forkBefore?: (revision: number) => number | undefined;
}

const WAIT_MAX_MS = 5000;

/** Delays a read until the local state is fresh enough for it. */
export class ConsistencyGate {
  readonly #options: ConsistencyGateOptions;

  constructor(options: ConsistencyGateOptions) {
    this.#options = options;
  }

  /**
   * Resolves when a view that is opened now satisfies `consistency`.
   *
   * @throws StrongroomError `replication.stale`, `replication.behind`, `replication.unknown-revision`,
   *   `store.diverged`, and, when a read index is needed, `raft.no-leader` or `replication.unreachable`.
   */
  async ready(consistency: Consistency, signal: Cancellation): Promise<void> {
    const failure = this.#options.failure?.();
    if (failure !== undefined) throw failure;
    signal.throwIfAborted();
    switch (consistency.kind) {
      case 'linearizable': {
        // Rounds have their own time limit, and a read whose state is already here needs no other.
        const index = await this.#options.freshness.confirmed(signal);
        if (this.#options.store.revision < index) await this.#reach(index, signal);
        return;
      }
      case 'at-least':
        await this.#atLeast(consistency.revision, signal);
        if (consistency.ignoresAge !== true) await this.#withinOwnBound(signal);
        this.#rejectLostRevision(consistency.revision);
        return;
      case 'bounded':
        await this.#bounded(consistency.stalenessMs, signal);
        return;
      case 'eventual':
        if (this.#isTooOld) await this.#withinOwnBound(signal);
        return;
      default:
        unreachable(consistency);
    }
  }

  #renew(signal: Cancellation): Promise<void> {
    return this.#within(signal, 'replication.behind', (limited) =>
      this.#options.freshness.renew(limited),
    );
  }

  #reach(index: number, signal: Cancellation): Promise<void> {
    return this.#within(signal, 'replication.behind', (limited) =>
      this.#options.store.whenApplied(index as Revision, limited),
    );
  }

  async #atLeast(revision: number, signal: Cancellation): Promise<void> {
    const { store } = this.#options;
    if (store.revision >= revision) return;
    await this.#within(signal, 'replication.behind', async (limited) => {
      using either = new LinkedCancel(limited);
      const reached = store.whenApplied(revision as Revision, either);
      try {
        await Promise.race([reached, this.#rejectUnknownRevision(revision, either)]);
      } finally {
        reached.catch(() => undefined);
        either.abort(
          new StrongroomError('request.cancelled', 'The wait for a revision was stopped'),
        );
      }
    });
  }

  /**
   * Rejects as soon as it is certain that waiting cannot help. An acknowledged revision is never above an index that a
   * quorum confirms later, so a higher revision is from another cluster, or from this one before it was restored on new
   * nodes. It also rejects if no quorum confirms anything, because then this node is cut off, and another one may have
   * the revision. Otherwise it never settles.
   */
  async #rejectUnknownRevision(revision: number, signal: Cancellation): Promise<never> {
    const confirmed = await this.#options.freshness.confirmed(signal);
    if (confirmed >= revision) return await new Promise<never>(() => {});
    throw new StrongroomError(
      'replication.unknown-revision',
      `Revision ${revision} was requested, but this cluster has committed no more than ${confirmed}: it is from another cluster, or from before a restore. Read without it`,
      { details: { revision: confirmed } },
    );
  }

  #rejectLostRevision(revision: number): void {
    const fork = this.#options.forkBefore?.(revision);
    if (fork === undefined) return;
    throw new StrongroomError(
      'replication.unknown-revision',
      `Revision ${revision} was requested, but the cluster was recovered from revision ${fork} after it lost its majority, so that write may be lost. Read without it, and repeat the write if necessary`,
      { details: { revision: fork } },
    );
  }

  /** Waits until the state is within a staleness bound. It requests a read index unless an existing proof is enough. */
  async #bounded(stalenessMs: number, signal: Cancellation): Promise<void> {
    const { freshness, stalenessMaxMs } = this.#options;
    const boundMs = Math.min(stalenessMs, stalenessMaxMs ?? Number.POSITIVE_INFINITY);
    if (freshness.stalenessMs() <= boundMs) return;
    try {
      await this.#renew(signal);
    } catch (error) {
      if (signal.aborted) throw error;
      // The state may have become fresh in the meantime.
      if (freshness.stalenessMs() <= boundMs) return;
      throw this.#stale(boundMs, error);
    }
  }

  get #isTooOld(): boolean {
    const { freshness, stalenessMaxMs } = this.#options;
    return stalenessMaxMs !== undefined && freshness.stalenessMs() > stalenessMaxMs;
  }

  /** Enforces the node's own staleness limit on every read, so that revoked tokens do not stay valid. */
  async #withinOwnBound(signal: Cancellation): Promise<void> {
    const { stalenessMaxMs, queriesLeaderWhenStale } = this.#options;
    if (stalenessMaxMs === undefined || !this.#isTooOld) return;
    if (queriesLeaderWhenStale !== true) throw this.#stale(stalenessMaxMs, undefined);
    await this.#bounded(stalenessMaxMs, signal);
  }

  async #within(
    signal: Cancellation,
    code: 'replication.behind',
    wait: (limited: Cancellation) => Promise<void>,
  ): Promise<void> {
    const { clock, store } = this.#options;
    const waitMaxMs = this.#options.waitMaxMs ?? WAIT_MAX_MS;
    // Avoids `using`, which compiles to slow lists of resources, because every read runs this code.
    const limit = new LinkedCancel(signal);
    const timer = clock.after(waitMaxMs, () =>
      limit.abort(
        new StrongroomError(
          code,
          `This node has applied revision ${store.revision} and did not reach the requested one within ${waitMaxMs} ms; retry on another node`,
          { details: { revision: store.revision } },
        ),
      ),
    );
    try {
      await wait(limit);
    } finally {
      timer.cancel();
      limit[Symbol.dispose]();
    }
  }

  #stale(boundMs: number, cause: unknown): StrongroomError {
    const age = this.#options.freshness.stalenessMs();
    const how = Number.isFinite(age) ? `up to ${Math.ceil(age)} ms old` : 'of unknown age';
    const why = hasCode(cause, 'replication.unreachable', 'raft.no-leader')
      ? `; ${cause.message}`
      : '';
    return new StrongroomError(
      'replication.stale',
      `The state of this node is ${how}, at most ${boundMs} ms are allowed${why}. Retry on another node`,
      { cause },
    );
  }
}
