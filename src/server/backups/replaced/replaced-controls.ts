import { hash } from 'node:crypto';
import { type Cancellation, type Clock, invariant, StrongroomError } from '../../../lib/index.ts';
import type { Transaction } from '../../../store/index.ts';
import {
  type CallContext,
  type Difference,
  Exceptions,
  isRehearsal,
  type ReplacedControls,
  RestoreReport,
  type RunningVault,
} from '../../../vault/index.ts';
import type { SystemCommit } from '../../cluster/records/system-records.ts';
import { tryToCarry } from '../restore/compare-states.ts';
import { lineageOf } from '../restore/lineage.ts';
import { batchesOf } from '../restore/restore-batches.ts';
import { LossWalk, Paused } from './loss-walk.ts';
import type { KeyDeps, ReplacedState, ReplacedStates } from './replaced-states.ts';

const WRITE_MS = 30_000;
const REWRITTEN = 'but written again after the restore, so check it by hand';

interface Deps extends Pick<KeyDeps, 'store' | 'keyring'> {
  readonly replaced: ReplacedStates;
  readonly participation: { readonly commit: SystemCommit };
  readonly clock: Clock;
}

interface Listing {
  readonly walk: LossWalk;
  /** The position up to which the client had the losses when the walk began. */
  readonly known: Pick<LossWalk, 'done' | 'seen'>;
}

interface Carrying {
  walk: LossWalk;
  scope: 'carriable' | 'revocations' | 'reopened';
  readonly exceptions: Exceptions;
  readonly isResumed: boolean;
  readonly failed: Set<string>;
  /** The losses that are not carried. Only the last response has them, so that no interruption hides one. */
  readonly remaining: RestoreReport;
}

type Step<Work> = Deps &
  Pick<RunningVault, 'goingBack' | 'restores'> & {
    readonly paused: Paused<Work & Pick<Listing, 'walk'>>;
  };

/** Implements the API's operations on what restores have left behind. */
export function replacedControls(
  deps: Deps,
  vault: () => RunningVault,
): ReplacedControls & Disposable {
  const listings = new Paused<Listing>();
  const carryings = new Paused<Carrying>();
  const parts = () => ({ ...deps, goingBack: vault().goingBack, restores: vault().restores });
  return {
    [Symbol.dispose]() {
      listings.close();
      carryings.close();
    },
    list: (context, request) => list({ ...parts(), paused: listings }, context, request),
    carryForward: (context, request) =>
      carryForward({ ...parts(), paused: carryings }, context, request),
    async checkPasswords({ token, signal }, skip) {
      const { restores } = vault();
      const report = new RestoreReport(restores.sightOf(token));
      const tried = await restores.checkPasswords(report, { signal, skip });
      return { ...tried, groups: report.groups() };
    },
  };
}

/** Erases a state, if it exists. The list of deleted items has decided that. */
export async function eraseReplacedState(deps: Deps, id: string): Promise<void> {
  const { replaced } = deps;
  const others = replaced.list().filter((state) => state.id !== id);
  const writes = [...replaced.saving(others), ...replaced.sealWrapFor(others)];
  await commit(deps, { reads: replaced.conditions(), writes }, AbortSignal.timeout(WRITE_MS));
}

/** Each response has all states, with the losses that its step has found. The cursor is valid on any leader. */
async function list(
  deps: Step<Listing>,
  { token, nowMs, signal }: CallContext,
  { inSteps, cursor }: Parameters<ReplacedControls['list']>[1],
) {
  const { replaced, store, goingBack, restores, clock, paused } = deps;
  const sight = restores.sightOf(token);
  const all = replaced
    .list()
    .map((state) => ({ state, report: new RestoreReport(sight, 'brief') }));
  const response = () => ({
    isRehearsal: isRehearsal(store),
    isOnHold: restores.isOnHold(),
    states: all.map(({ state: { id, replacedAtMs, revived = [] }, report }) => ({
      id,
      replacedAtMs,
      groups: report.groups(),
      revived: revived.filter((one) => sight(one.namespace, one.path)).map(({ what }) => what),
    })),
  });
  const [revision = 0, done = 0, seen = 0, steps = 0] = cursor
    .split('.')
    .map((part) => Number(part) || 0);
  const keyOf = (position: string) => digestOf(deps, token, position);
  const lacking = all.filter(({ state }) => state.losses !== 'none' && state.revision >= revision);
  for (const [at, { state, report }] of lacking.entries()) {
    const progress = `Comparing state ${state.id}`;
    if (inSteps && at > 0) return { ...response(), cursor: `${state.revision}`, progress };
    const isBegun = state.revision === revision;
    const open = (known: Listing['known']) => ({
      known,
      walk: new LossWalk(known.done, (span) =>
        replaced.losses(state, { goingBack, nowMs, ...span }),
      ),
    });
    const { walk, known } = isBegun
      ? (paused.take(keyOf(cursor)) ?? open({ done, seen }))
      : open({ done: 0, seen: 0 });
    const knownInMount = () => (walk.done === known.done ? known.seen : 0);
    do {
      for await (const loss of walk.step(clock)) if (walk.seen > knownInMount()) report.add(loss);
    } while (!walk.isFinished && !inSteps && !signal.aborted);
    if (walk.isFinished) continue;
    // The number of steps makes each cursor unique, because clients cache responses by their requests.
    const next = `${state.revision}.${walk.done}.${Math.max(walk.seen, knownInMount())}.${steps + 1}`;
    paused.put(keyOf(next), { walk, known }, clock);
    if (signal.aborted) throw signal.reason;
    return { ...response(), cursor: next, progress: progressOf(progress, walk) };
  }
  return response();
}

/**
 * Carries the losses, and then looks for revocations whose records were written again, and for access that may reopen.
 * The position is stored with the state, and not taken from the caller, who could otherwise skip keys and have them
 * count as carried. The last search writes nothing, so it begins again after an interruption.
 */
async function carryForward(
  deps: Step<Carrying>,
  context: CallContext,
  { id, except, inSteps }: Parameters<ReplacedControls['carryForward']>[1],
) {
  const { replaced, goingBack, restores, clock, paused } = deps;
  const { token, nowMs, signal } = context;
  const state = replaced.require(id);
  const task = digestOf(deps, id, except);
  const key = digestOf(deps, task, token);
  const open = (scope: Carrying['scope'], done: number) => ({
    scope,
    walk: new LossWalk(done, (span) =>
      scope === 'reopened'
        ? replaced.reopened(state, { goingBack, nowMs, ...span })
        : replaced.losses(state, { goingBack, nowMs, ...span }, scope),
    ),
  });
  const stored = state.carried?.task === task ? state.carried : undefined;
  const work: Carrying = paused.take(key) ?? {
    ...open(stored?.scope ?? 'carriable', stored?.done ?? 0),
    isResumed: stored !== undefined,
    exceptions: new Exceptions(except),
    failed: new Set(),
    remaining: new RestoreReport(restores.sightOf(token)),
  };
  const report = new RestoreReport(restores.sightOf(token));
  try {
    for (;;) {
      await carryStep(deps, context, work, report);
      const { scope, walk, remaining } = work;
      if (walk.isFinished) {
        // A caller that takes no steps gets no warnings, because it may take every group for a failure.
        if (scope === 'reopened' || (scope === 'revocations' && !inSteps))
          return await finish(deps, id, work, { report, signal });
        Object.assign(work, open(scope === 'carriable' ? 'revocations' : 'reopened', 0));
        continue;
      }
      if (scope !== 'reopened' && remaining.groups().length === 0)
        await commit(
          deps,
          changing(deps, id, { carried: { task, scope, done: walk.done } }),
          signal,
        );
      if (signal.aborted) throw signal.reason;
      if (!inSteps) continue;
      paused.put(key, work, clock);
      const activity = scope === 'carriable' ? 'Carrying forward' : 'Checking the result';
      return { groups: report.groups(), progress: progressOf(activity, walk) };
    }
  } catch (error) {
    work.walk[Symbol.dispose]();
    throw error;
  }
}

async function carryStep(
  { restores, keyring, clock }: Step<Carrying>,
  { signal, log }: CallContext,
  { walk, scope, exceptions, failed, remaining }: Carrying,
  report: RestoreReport,
): Promise<void> {
  const into = {
    transact: restores.transact(signal),
    addNamespaceKey: (uuid: Uint8Array) => keyring.namespaceKeys.create(uuid),
  };
  const idOf = ({ namespace, path }: Difference) => `${namespace} ${path}`;
  for await (const loss of walk.step(clock)) {
    if (scope === 'reopened') {
      remaining.add({ ...loss, meaning: 'reopened' });
      continue;
    }
    const isExcepted = await exceptions.covers(loss, into);
    if (scope === 'revocations') {
      // These count as done once they are reported, because the later write may well be the operator's repair.
      if (!isExcepted && !failed.has(idOf(loss)))
        remaining.add({ ...loss, what: `${loss.what}, ${REWRITTEN}` });
    } else if (isExcepted) report.add({ ...loss, meaning: 'excepted' });
    else if (await tryToCarry(loss, into, log)) report.add(loss, true);
    else {
      remaining.add(loss);
      failed.add(idOf(loss));
    }
  }
}

async function finish(
  deps: Deps,
  id: string,
  { walk, failed, remaining, exceptions, isResumed }: Carrying,
  { report, signal }: { readonly report: RestoreReport; readonly signal: Cancellation },
) {
  const { replaced } = deps;
  invariant(walk.done >= walk.total, 'A state counts as carried only after its last mount');
  for (const one of replaced.list())
    for await (const writes of batchesOf(replaced.copyOf(one).outdatedMarks()))
      await commit(deps, { reads: [], writes }, signal);
  const last = changing(deps, id, {
    carried: undefined,
    ...(failed.size === 0 && { losses: 'none' }),
  });
  // The consent is used up last, so that it covers all steps, and the repeat after an interruption.
  const revision = await commit(deps, { ...last, effects: ['restore'] }, signal);
  const warnings = exceptions.warnings(!isResumed);
  return { revision, groups: [...remaining.groups(), ...report.groups()], warnings };
}

/** Identifies work on the present state. It changes with each restore, so nothing compared before one is carried after it. */
function digestOf({ store }: Deps, ...parts: readonly unknown[]): string {
  return hash('sha256', JSON.stringify([lineageOf(store).at(-1), parts]));
}

function progressOf(activity: string, { done, total }: LossWalk): string {
  return total === 0 ? activity : `${activity}: ${done} of ${total} parts`;
}

function changing({ replaced }: Deps, id: string, change: Partial<ReplacedState>): Transaction {
  const states = replaced.list().map((one) => (one.id === id ? { ...one, ...change } : one));
  return { reads: replaced.conditions(), writes: replaced.saving(states) };
}

async function commit({ participation }: Deps, transaction: Transaction, signal: Cancellation) {
  const result = await participation.commit(transaction, signal);
  if (result.kind === 'committed') return result.revision;
  throw new StrongroomError(
    'store.conflict',
    'Cannot change the list of replaced states: it was changed meanwhile; retry',
  );
}
