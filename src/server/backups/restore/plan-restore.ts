import { hasCustodians } from '../../../barrier/index.ts';
import { hasCode, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import { LAYOUT_RECORD, SEAL_WRAP_RECORD } from '../../../seal/index.ts';
import type { Store, Write } from '../../../store/index.ts';
import { bringsForeignRights, FEATURES, KEYRING_RECORD, permits } from '../../../vault/index.ts';
import { hasRecord, unchanged } from '../../cluster/records/system-records.ts';
import { RESTORED_FEATURES } from '../../cluster/upgrades/formats-in-use.ts';
import { isNewerBuild } from '../../cluster/upgrades/newer-build.ts';
import { replacedList, sealedRecords } from '../../keys/sealed-records.ts';
import { hasSpace, planCopy } from '../replaced/keep-state.ts';
import type { ReplacedState } from '../replaced/replaced-states.ts';
import { readerOf } from '../snapshots/staged-state.ts';
import { markerOf, type RestoreDeps, type RestoreRequest } from './restore-request.ts';
import type { RestoreSource } from './restore-source.ts';
import { interruptedRestore, StateReplacement, storedSpendable } from './state-replacement.ts';
import { hasKey } from './stored-records.ts';

/** The records of this cluster that `takeOver` reads. The restore changes the list of replaced states itself. */
const TAKE_OVER_SOURCES = [
  KEYRING_RECORD,
  LAYOUT_RECORD,
  SEAL_WRAP_RECORD,
  ...sealedRecords.filter((one) => one !== replacedList).map(({ name }) => name),
];
/** How often a restore takes over the keys, if one of these records changes before it has begun. */
const BEGIN_ATTEMPTS_MAX = 3;
const STAYS_OFF =
  'The snapshot was taken under dual control, which is off in this cluster: turn it on with "strongroom operator dual-control enable"';

export interface RestorePlan {
  readonly revivesTokens: boolean;
  readonly carriesForward: boolean;
  /** The paths that are not carried forward. A repeat has those of the interrupted attempt. */
  readonly except: readonly string[];
  /** False if an interrupted attempt may have erased a part of the present state. */
  readonly isIntact: boolean;
  readonly copy: ReplacedState | undefined;
  /** Whether the copy that an interrupted attempt began no longer fits. */
  readonly lacksSpace: boolean;
  /** Why the replaced state is not kept; empty if it is. */
  readonly whyNoCopy: string;
}

/** Decides how a staged state is restored, and writes nothing. */
export async function planRestore(
  deps: RestoreDeps,
  source: RestoreSource,
  request: RestoreRequest,
): Promise<RestorePlan> {
  const isForeign = source.origin.ofCluster !== undefined;
  if (request.rehearsal === true && !isForeign)
    throw invalidRequest("Cannot rehearse with this cluster's own snapshot: use a new cluster");
  const isRepeat = interruptedRestore(deps.store) !== undefined;
  const begun = deps.replaced.list().find(({ phase }) => phase !== 'kept');
  const carriesForward = mustCarry(request, isRepeat ? begun?.carriesForward === true : undefined);
  const except = (begun?.carriesForward === true ? begun : request).except ?? [];
  if (except.length > 0 && !carriesForward)
    throw invalidRequest('Cannot use --except in a restore that carries nothing forward');
  if (request.except?.some((path) => !except.includes(path)) === true)
    request.onWarning?.('Only the exceptions of the interrupted restore apply');
  const noWaiting = 'the waiting time for deleted items is zero';
  const findCopy = async () => {
    if (isRepeat) return begun ?? 'the interrupted restore made no copy of it';
    const waitingMs = deps.restores.waitingMs();
    if (waitingMs === 0 && !carriesForward) return noWaiting;
    return await planCopy(deps, { waitingMs, carriesForward }, source.bytes);
  };
  const copy = await findCopy();
  const revivesTokens = isForeign || request.reviveTokens;
  const keepsToken =
    !isRepeat &&
    carriesForward &&
    !revivesTokens &&
    !outlasts(deps, source.store, request.token ?? '');
  // A repeat cannot look a token up, so the hash is stored with the marker.
  const keptToken = keepsToken ? request.keepableHash : begun?.keptToken;
  return {
    revivesTokens,
    carriesForward,
    except,
    isIntact: !isRepeat || begun?.phase === 'copying',
    lacksSpace:
      isRepeat && begun?.phase === 'copying' && !hasSpace(deps, source.bytes + begun.bytes),
    ...(typeof copy === 'string'
      ? { copy: undefined, whyNoCopy: copy }
      : {
          copy: { ...copy, carriesForward, except, keptToken },
          whyNoCopy: copy.waitingMs > 0 ? '' : noWaiting,
        }),
  };
}

/**
 * Every restore carries forward unless its caller declines. A repeat also follows the interrupted attempt, because that
 * may have erased the present state: it has nothing to carry without a copy, and would lose keys with a temporary one.
 * @param didCarry the choice of the interrupted attempt, if there is one.
 */
function mustCarry(request: RestoreRequest, didCarry: boolean | undefined): boolean {
  const { carryForward = false, noCarryForward = false } = request;
  if (carryForward && noCarryForward)
    throw invalidRequest('Cannot restore both with and without carrying forward');
  if (didCarry === true && noCarryForward)
    request.onWarning?.('The interrupted restore carried forward, so its repeat does too');
  return carryForward || (didCarry ?? !noCarryForward);
}

/** Why a restore cannot begin; undefined if it can. */
export function refusalOf(
  deps: RestoreDeps,
  source: RestoreSource,
  { token = '', keepableHash }: RestoreRequest,
  { revivesTokens, carriesForward, copy, whyNoCopy }: RestorePlan,
): string | undefined {
  const interrupted = interruptedRestore(deps.store);
  if (interrupted?.revivesTokens === true && !revivesTokens)
    return 'Cannot continue without --revive-tokens: the interrupted restore may already have erased which tokens were revoked';
  // Repeating an interrupted restore skips this check, because it needs the first attempt's token, which may have expired.
  const mayKeep = carriesForward && keepableHash !== undefined;
  if (
    interrupted === undefined &&
    !revivesTokens &&
    !mayKeep &&
    !outlasts(deps, source.store, token)
  )
    return 'Cannot restore: your own token would be gone afterwards, because it is newer than the snapshot or has limited uses. Use an older token. A service token with unlimited uses and sudo on sys/storage/raft/snapshot also stays, except with --no-carry-forward. --revive-tokens brings back every token of the snapshot, including those revoked since';
  if (carriesForward && copy === undefined)
    return `Cannot carry forward: that needs a copy of the replaced state, and ${whyNoCopy}. Nothing was changed. With --no-carry-forward, the restore works, but loses newer keys and undoes revocations`;
  return undefined;
}

/** Checks that the staged state can be used here, and writes the marker. */
export async function beginRestore(
  deps: RestoreDeps,
  source: RestoreSource,
  request: RestoreRequest,
  plan: RestorePlan,
) {
  const { store, survival, replaced, log } = deps;
  const { store: staged, isReturning } = source;
  const { revivesTokens } = plan;
  const commit = deps.admit();
  const refusal = refusalOf(deps, source, request, plan);
  if (refusal !== undefined) throw new StrongroomError('cluster.change-refused', refusal);
  if (source.origin.ofCluster !== undefined) await requireHoldKnown(deps, request);
  const interrupted = interruptedRestore(store);
  const kind = bringsForeignRights(request) ? 'any' : 'plain';
  const marker = interrupted?.marker ?? markerOf(request.token ?? '', kind);
  const copy = plan.copy && replaced.copyOf(plan.copy);
  const fixed = { staged, commit, marker, revivesTokens, isReturning, copy };
  for (let attempt = 1; ; attempt++) {
    const sources = TAKE_OVER_SOURCES.map((name) => unchanged(store, name));
    // A new epoch also counts, because the restored keyring follows from the present one.
    const conditions = replaced.conditions();
    const taken = await source.takeOver();
    for (const feature of RESTORED_FEATURES) {
      if (hasRecord(staged, FEATURES[feature].record))
        await deps.prepareFormat?.(feature, request.signal);
    }
    const findSpendable = () => (interrupted ? storedSpendable(store) : survival.spendable());
    const spendable = revivesTokens ? [] : await findSpendable();
    const replacement = new StateReplacement(deps, { ...fixed, spendable, taken, sources });
    // The custodians are asked last, so that they never consent to a restore that cannot work.
    const permit = await request.permit?.(factsOf(source, request, plan));
    try {
      const along = { reads: conditions, writes: announcing(deps, plan) };
      await permits.run(permit, () => replacement.begin(along));
    } catch (error) {
      if (hasCode(error, 'store.conflict') && attempt < BEGIN_ATTEMPTS_MAX) continue;
      throw error;
    }
    if (hasDualControl(staged) && !hasDualControl(store)) {
      log.warn({}, STAYS_OFF);
      request.onWarning?.(STAYS_OFF);
    }
    return { replacement, taken };
  }
}

function factsOf({ facts }: RestoreSource, request: RestoreRequest, plan: RestorePlan) {
  const { foreign, reviveTokens, rehearsal = false } = request;
  return {
    ...facts,
    foreign,
    reviveTokens,
    ...(plan.carriesForward && { carryForward: true }),
    ...(plan.except.length > 0 && { except: plan.except }),
    ...(rehearsal && { rehearsal }),
    ...(plan.copy?.keptToken !== undefined && { keepsToken: true }),
    ...(plan.whyNoCopy !== '' && { keepsNoState: true }),
  };
}

/** The writes that enter the copy in the list, and erase what an earlier attempt has left of it. */
function announcing({ replaced }: RestoreDeps, { copy }: RestorePlan): readonly Write[] {
  if (copy === undefined) return [];
  const kept = replaced.list().filter(({ phase }) => phase === 'kept');
  const erased = copy.phase === 'copying' ? [replaced.copyOf(copy).erasure()] : [];
  return [...erased, ...replaced.saving([...kept, copy])];
}

/** Whether a token outlasts the restore, so that the caller can check the result. */
function outlasts({ survival, clock }: RestoreDeps, staged: Store, token: string): boolean {
  const key = survival.keyOf(token, clock.wallMs());
  if (key === undefined || !hasKey(staged, key)) return false;
  return survival.survives(key, undefined, clock.wallMs()) === true;
}

function hasDualControl(store: Store): boolean {
  return hasCustodians(readerOf(store)(KEYRING_RECORD));
}

/** Another cluster's snapshot starts on hold, and a leader of release 0.4.0 would ignore that. */
async function requireHoldKnown(deps: RestoreDeps, { signal }: RestoreRequest): Promise<void> {
  const first = { version: '0.5.0+', details: {} };
  for (const [node, report] of await deps.reports(signal))
    if (report !== undefined && isNewerBuild(first, report))
      throw new StrongroomError(
        'cluster.change-refused',
        `Cannot restore another cluster's snapshot: node ${node} runs ${report.version}, which would rotate that cluster's passwords and revoke its leases. First update or remove the node`,
      );
}
