import {
  type Cancellation,
  type Clock,
  type Consistency,
  goDuration,
  type Payload,
  type StateAge,
  StrongroomError,
  sleep,
  withTimeout,
} from '../../lib/index.ts';
import { LOOK_MS, RETRY_MS } from './admit.ts';
import {
  type AgeLimits,
  greatestAgeMs,
  NO_AGE,
  namesNoLevel,
  type RequestedConsistency,
} from './age-limits.ts';
import type { AgeTracker } from './age-tracker.ts';

interface GuardedNode {
  readonly participation: {
    readonly age: Pick<AgeTracker, 'resume' | 'requireRevision'>;
    stateAge(): StateAge;
    leader(): number;
    isNonVoter(): boolean;
    freshen(consistency: Consistency, signal: Cancellation): Promise<void>;
  };
  readonly store: {
    readonly revision: number;
    whenApplied(revision: number, signal: Cancellation): Promise<void>;
    persist(revision: number): Promise<void>;
  };
  readonly identity: { readonly region: string };
}

/** These may end an outage or its risk, so they always try to reach the leader. */
const REPAIRS = /^(cluster|seal|recovery|consistency|damage)\./;
const SETS_RULE = /^consistency\.(set|put)/;
const APPLY_MS = 1_000;

/**
 * Handles requests that need the leader, under the operator's consistency setting: clients read their own writes at their
 * node, and a node that is cut off refuses at once. It never commits anything. See docs/design/region-outages.md.
 */
export class OutageGuard {
  readonly #node: GuardedNode;
  readonly #vault: () => { ageLimits(): AgeLimits } | undefined;

  constructor(node: GuardedNode, vault: () => { ageLimits(): AgeLimits } | undefined) {
    this.#node = node;
    this.#vault = vault;
  }

  get hasRule(): boolean {
    return greatestAgeMs(this.#vault()?.ageLimits() ?? NO_AGE) > 0;
  }

  /** A voter on the way to the leader must not respond from its own state, which may be older than this node's. */
  toForward(consistency: RequestedConsistency | undefined): RequestedConsistency | undefined {
    return namesNoLevel(consistency) && this.hasRule ? { kind: 'linearizable' } : consistency;
  }

  /** Like `Participation.freshen`, but doesn't wait for a proof that cannot come. */
  freshen(consistency: Consistency, signal: Cancellation): Promise<void> {
    const { participation } = this.#node;
    if (this.#isCutOff) {
      if (consistency.kind === 'linearizable')
        return Promise.reject(this.#refusal('replication.unreachable'));
      if (
        consistency.kind === 'bounded' &&
        participation.stateAge().ageMs > consistency.stalenessMs
      )
        return Promise.reject(this.#refusal('replication.stale'));
    }
    return participation.freshen(consistency, signal);
  }

  /** Whether a new proof of freshness arrives before an outage begins. */
  async reconnects(clock: Clock, signal: Cancellation): Promise<boolean> {
    for (let waitedMs = 0; waitedMs <= RETRY_MS && !signal.aborted; waitedMs += LOOK_MS) {
      const { inOutage, ageMs } = this.#node.participation.stateAge();
      if (inOutage || ageMs < waitedMs) return !inOutage;
      await sleep(clock, LOOK_MS, signal);
    }
    return false;
  }

  /** @throws StrongroomError `replication.unreachable` */
  requireLeader(operation = ''): void {
    if (this.#isCutOff && !REPAIRS.test(operation)) throw this.#refusal('replication.unreachable');
  }

  /**
   * Waits until no read at this node can miss a write that the leader has executed.
   * @throws StrongroomError `replication.outcome-unknown`
   */
  async whenReadable(
    { operation, signal }: { readonly operation: string; readonly signal: Cancellation },
    { payload }: { readonly payload: Payload },
  ): Promise<void> {
    const { participation, store } = this.#node;
    const { revision } = payload;
    if (typeof revision !== 'number') return;
    if (this.hasRule || SETS_RULE.test(operation)) {
      // Acknowledging a write that has not arrived would stop all local reads, possibly for a whole outage.
      const mustApply = this.#allowsOutages && !REPAIRS.test(operation);
      while (!(await this.#applies(revision, signal)) && mustApply)
        if (signal.aborted || this.#isCutOff) throw notApplied();
    }
    // This also covers a rule that has not arrived here yet.
    if (store.revision < revision) participation.age.requireRevision(revision);
    // A node without a vote may have to restart without the others.
    else if (this.#allowsOutages && participation.isNonVoter())
      await store.persist(revision).catch((cause: unknown) => {
        throw notApplied(cause);
      });
  }

  async #applies(revision: number, signal: Cancellation): Promise<boolean> {
    const { store } = this.#node;
    if (store.revision >= revision) return true;
    using limit = withTimeout(signal, APPLY_MS);
    await store.whenApplied(revision, limit).catch((cause: unknown) => {
      if (!limit.aborted) throw notApplied(cause);
    });
    return store.revision >= revision;
  }

  get #allowsOutages(): boolean {
    return (this.#vault()?.ageLimits().outageMs ?? 0) > 0;
  }

  get #isCutOff(): boolean {
    const { participation } = this.#node;
    return (
      mayLackLeader(participation) &&
      this.#allowsOutages &&
      participation.stateAge().isCutOff === true
    );
  }

  #refusal(code: 'replication.unreachable' | 'replication.stale'): StrongroomError {
    const { region } = this.#node.identity;
    const { ageMs } = this.#node.participation.stateAge();
    return new StrongroomError(
      code,
      `This request needs the leader, but this node in region "${region}" is cut off from it, and its state is ${ageText(ageMs)}. Retry later or in another region, with the same request id if it has one`,
      { details: { because: 'outage', region } },
    );
  }
}

/** Whether an outage can mean that the node is cut off. A voter that knows a leader is only slow. */
export function mayLackLeader(node: { leader(): number; isNonVoter(): boolean }): boolean {
  return node.leader() === 0 || node.isNonVoter();
}

/** Such as "4m10s old". */
export function ageText(ageMs: number): string {
  return Number.isFinite(ageMs)
    ? `${goDuration(Math.ceil(ageMs / 1000) * 1000)} old`
    : 'of unknown age';
}

function notApplied(cause?: unknown): StrongroomError {
  return new StrongroomError(
    'replication.outcome-unknown',
    'The leader has executed the request, but the change has not reached this node, so reads here may not show it. Retry with the same request id',
    { cause },
  );
}
