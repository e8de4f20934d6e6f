import {
  type Cancellation,
  type Clock,
  type Consistency,
  hasCode,
  LinkedCancel,
  type StateAge,
  StrongroomError,
  sleep,
} from '../../lib/index.ts';
import { type AgeLimits, isWithin } from './age-limits.ts';

/** The state on which a request may run. */
export interface Admitted {
  /** Absent if the state is linearizable, or no rule applies. */
  readonly ageMs?: number | undefined;
  readonly inOutage: boolean;
  /** The state is older than the rule allows in normal operation. */
  readonly usesOutageLimit: boolean;
  /** A refusal may be due to the state's age, and newer state may be available. */
  readonly mayRecheck: boolean;
}

interface Deps {
  /** `VaultBackend` describes these. */
  readonly backend: {
    stateAge(): StateAge;
    freshen(consistency: Consistency, signal: Cancellation): Promise<void>;
    followMain?(signal: Cancellation): Promise<void>;
  };
  readonly clock: Clock;
}

interface Request {
  readonly rules: { readonly isSet: boolean };
  readonly limits: () => AgeLimits;
  /** What the request needs beyond the limits. */
  readonly consistency: Consistency;
  readonly signal: Cancellation;
}

/** The admission of a request whose state a majority has just confirmed. */
export const PROVEN: Admitted = { inOutage: false, usesOutageLimit: false, mayRecheck: false };
/** How often a request that waits for the leader checks whether an outage has begun. */
export const LOOK_MS = 200;
/** A proof can fail before the node counts as being in an outage, so a request keeps trying for this long. */
export const RETRY_MS = 6_000;

/** Waits until the state is within a request's limits, or proved fresh. @throws StrongroomError */
export async function admit(deps: Deps, request: Request): Promise<Admitted> {
  const { backend, clock } = deps;
  const { rules, consistency, signal } = request;
  const retryUntilMs = clock.monotonicMs() + RETRY_MS;
  if (consistency.kind === 'at-least' && rules.isSet)
    await backend.freshen({ ...consistency, ignoresAge: true }, signal);
  for (;;) {
    if (backend.followMain !== undefined && rules.isSet) await backend.followMain(signal);
    // The limits are read after every wait, because the setting may have been tightened.
    const limits = request.limits();
    const state = backend.stateAge();
    if (isWithin(limits, state)) return admittedAt(state, state.ageMs > limits.stalenessMs);
    const mayFallBack = !state.inOutage && limits.outageMs > limits.stalenessMs;
    try {
      if (mayFallBack) await freshenUntilOutage(deps, request);
      else await backend.freshen(consistency, signal);
      if (consistency.kind === 'linearizable' || limits.outageMs === 0) return PROVEN;
      return admittedAt(backend.stateAge(), false);
    } catch (error) {
      if (signal.aborted || !isUnproven(error)) throw error;
      if (state.inOutage && limits.outageMs > 0) throw tooOld(limits.outageMs, error);
      if (!mayFallBack || clock.monotonicMs() > retryUntilMs) throw error;
    }
    if (!backend.stateAge().inOutage) await sleep(clock, LOOK_MS, signal);
  }
}

async function freshenUntilOutage({ backend, clock }: Deps, { consistency, signal }: Request) {
  using wait = new LinkedCancel(signal);
  const look = (): void => {
    if (backend.stateAge().inOutage)
      wait.abort(new StrongroomError('replication.stale', 'This node has lost the leader'));
    else timer = clock.after(LOOK_MS, look);
  };
  let timer = clock.after(LOOK_MS, look);
  try {
    await backend.freshen(consistency, wait);
  } finally {
    timer.cancel();
  }
}

/** Whether an error says that the node could not prove how fresh its state is. */
export function isUnproven(error: unknown): error is StrongroomError {
  return hasCode(
    error,
    'replication.stale',
    'replication.behind',
    'replication.unreachable',
    'raft.no-leader',
    'raft.not-leader',
  );
}

export function admittedAt(
  { ageMs, inOutage, isCutOff }: StateAge,
  usesOutageLimit: boolean,
): Admitted {
  return {
    ageMs: Number.isFinite(ageMs) ? Math.ceil(ageMs) : undefined,
    inOutage,
    usesOutageLimit,
    mayRecheck: isCutOff !== true,
  };
}

function tooOld(limitMs: number, cause: StrongroomError): StrongroomError {
  return new StrongroomError(
    'replication.stale',
    `The state of this node may be older than the ${limitMs} ms that are allowed. ${cause.message}`,
    { cause, details: { ...cause.details, because: 'outage' } },
  );
}
