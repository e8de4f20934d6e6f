import { createHmac } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { type Clock, equalBytes, fromHex, invariant } from '../../../lib/index.ts';
import {
  type MountRef,
  mountsOf,
  type Plugin,
  throwIfAborted,
  type VaultCore,
} from '../../../vault/index.ts';
import type {
  StorageAccess,
  StorageTransaction,
  StorageView,
  TransactionRunner,
} from '../../../vault/storage/index.ts';
import { REQUEST_MS_MAX, StoreFailure } from './store-requests.ts';
import { whyPaused } from './sync-outlets.ts';
import { type SyncStep, stepsFor, stepsToForget } from './sync-plan.ts';
import {
  type Association,
  type Destination,
  destinationAt,
  type Ending,
  putAssociation,
  type SecretLocation,
  type SyncRecord,
  type SyncStatus,
  settledStatuses,
  syncsOf,
} from './sync-records.ts';
import type { StoreKind, SyncStore } from './sync-store.ts';
import { type KeyedSync, wantedSyncs } from './wanted-syncs.ts';

const CHANGING_MS = 1_000;
const LEAVING_MS = 10_000;
/** Resuming a sync ends this wait. */
const PAUSED_MS = 60_000;
/** Limit for the writes of one pass, so that the next leader waits for at most this many of the previous one. */
const WRITES_MAX = 6;
/** No pass takes this long. */
const PASS_MS_MAX = 3_600_000;

/** Thrown if a secret can't be copied yet, which is not a failure. */
export class SyncPostponed extends Error {
  readonly pauseMs: number;

  constructor(pauseMs: number) {
    super('The secret is being changed');
    this.pauseMs = pauseMs;
  }
}

export interface SyncDeps {
  readonly storage: StorageAccess;
  readonly runner: TransactionRunner;
  readonly namespaces: Pick<VaultCore['namespaces'], 'leavingState'>;
  readonly recordDelivery: VaultCore['recordDelivery'];
  readonly engines: readonly Plugin[];
  readonly clock: Clock;
  /** Distinguishes this leadership from earlier ones. */
  readonly leadership: string;
  readonly signal: AbortSignal;
}

interface Syncing {
  readonly location: SecretLocation;
  /** The destination's type and name, such as "gh/shop". */
  readonly destination: string;
  readonly kind: StoreKind;
  readonly open: (destination: Destination) => SyncStore;
  readonly isCheck: boolean;
}

/** The copies that a secret should have, as read at one revision. */
interface Plan {
  readonly association: Association;
  readonly destination: Destination;
  readonly wanted: readonly KeyedSync[];
  /** The secret's version; 0 if it has no value. */
  readonly version: number;
  /** The secrets whose values are in `wanted`: its own, and the sources of its links. */
  readonly read?: { readonly mount: MountRef; readonly sources: readonly string[] };
  readonly ending?: Ending;
}

/**
 * Brings the copies of one secret at one store up to date. Names are stored before anything is written there, so that
 * the next leader knows them if this one fails in between.
 *
 * @returns `ended` if the association doesn't exist any more.
 * @throws StoreFailure, SyncPostponed
 */
export async function syncSecret(deps: SyncDeps, c: Syncing): Promise<'done' | 'ended'> {
  let plan: Plan | undefined;
  const results = new Map<string, SyncRecord | undefined>();
  try {
    plan = await planOf(deps, c);
    if (plan === undefined) return 'ended';
    const { association, destination, wanted } = plan;
    const digest = digestBy(destination);
    const store = c.open(destination);
    const steps =
      plan.ending === 'without-copies'
        ? stepsToForget(association)
        : await stepsFor({
            store,
            association,
            wanted,
            digest,
            isCheck: c.isCheck,
            restores: destination.restoresCopies,
          });
    if (steps.some(({ kind }) => kind === 'write')) {
      await announce(deps, c, plan, steps, digest);
      await recordDelivery(deps, c, plan);
    }
    const failure = await perform(deps, plan, store, steps, results);
    if (failure !== undefined) throw failure;
    await finish(deps, c, plan, results, statusOf(association, results, wanted));
    return plan.ending === undefined ? 'done' : 'ended';
  } catch (error) {
    if (error instanceof StoreFailure) await finish(deps, c, plan, results, statusOfFailure(error));
    throw error;
  }
}

async function planOf(deps: SyncDeps, c: Syncing): Promise<Plan | undefined> {
  const { storage, clock } = deps;
  using view = storage.view();
  const { location, destination: at } = c;
  const association = syncsOf(view, location)[at];
  const destination = destinationAt(view, location.namespace, at);
  if (association === undefined || destination === undefined) return undefined;
  // The copies may belong to the other cluster by now.
  if (deps.namespaces.leavingState(location.namespace) !== undefined)
    throw new SyncPostponed(LEAVING_MS);
  const { writing } = association;
  const leftMs = (writing?.untilMs ?? 0) - clock.wallMs();
  // A request of the previous leader may still be on its way, and would replace what is written now.
  // A time much further ahead is from a wrong clock.
  const isOnItsWay = leftMs > 0 && leftMs < PASS_MS_MAX;
  if (writing !== undefined && writing.by !== deps.leadership && isOnItsWay)
    throw new SyncPostponed(Math.min(leftMs, WRITES_MAX * REQUEST_MS_MAX));
  const ending = destination.ending ?? association.ending;
  const current = ending === undefined ? await currentOf(deps, view, c) : 'gone';
  const nothing = { association, destination, wanted: [], version: 0 };
  if (current === 'gone') return { ...nothing, ending: ending ?? 'after-copies' };
  if (whyPaused(association, destination) !== undefined) throw new SyncPostponed(PAUSED_MS);
  const data = current?.data();
  if (current === undefined || data === undefined) return nothing;
  try {
    const { version, mount, sources = [] } = current;
    const wanted = wantedSyncs({ version, data }, at, association, c.kind, destination.customTags);
    return { association, destination, wanted, version, read: { mount, sources } };
  } finally {
    data.fill(0);
  }
}

/** Reads the secret's current value. Returns `gone` if the mount was removed, or has another type now. */
async function currentOf({ engines, clock }: SyncDeps, storage: StorageView, c: Syncing) {
  const { location, destination: consumer } = c;
  const id = fromHex(location.mountId);
  for await (const mount of mountsOf(storage, location.namespace)) {
    if (!equalBytes(mount.uuid, id)) continue;
    const copied = engines.find(({ type }) => type === mount.type)?.copied;
    if (copied === undefined) return 'gone';
    const nowMs = clock.wallMs();
    const current = copied.current({ storage, mount, nowMs, consumer }, location.path);
    if (current === 'changing') throw new SyncPostponed(CHANGING_MS);
    return current && { ...current, mount };
  }
  return 'gone';
}

/** Stores which copies are about to be written. @throws SyncPostponed if something has changed since the plan was made */
async function announce(
  deps: SyncDeps,
  c: Syncing,
  plan: Plan,
  steps: readonly SyncStep[],
  digest: (value: string) => string,
): Promise<void> {
  const { runner, clock, signal, leadership } = deps;
  const atMs = clock.wallMs();
  await runner.run(
    async (tx) => {
      const association = syncsOf(tx, c.location)[c.destination];
      const current = plan.ending !== undefined ? undefined : await currentOf(deps, tx, c);
      const version = current === 'gone' ? 0 : (current?.version ?? 0);
      if (association?.edition !== plan.association.edition || version !== plan.version)
        throw new SyncPostponed(0);
      const destination = destinationAt(tx, c.location.namespace, c.destination);
      if (whyPaused(association, destination) !== undefined) throw new SyncPostponed(PAUSED_MS);
      const copies = { ...association.copies };
      for (const step of steps) {
        if (step.kind !== 'write') continue;
        const { name, key, value } = step.copy;
        const known = copies[name];
        const isKnown = known !== undefined && known.trouble !== 'foreign';
        copies[name] = {
          ...(key === undefined ? {} : { key }),
          digest: digest(value),
          version: plan.version,
          mark: isKnown && step.found !== undefined ? known.mark : undefined,
          atMs,
        };
      }
      const count = Math.min(steps.length, WRITES_MAX);
      const writing = { by: leadership, untilMs: atMs + count * REQUEST_MS_MAX };
      putAssociation(tx, c.location, c.destination, { ...association, copies, writing });
    },
    { signal },
  );
}

/** Runs before a value is sent, so that none leaves without a record. @throws StrongroomError `audit.sink-failed` */
async function recordDelivery(deps: SyncDeps, c: Syncing, { read, version }: Plan): Promise<void> {
  invariant(read !== undefined, 'Only a secret with a value is written');
  await deps.recordDelivery({
    operation: 'sync.deliver',
    at: `sys/sync/destinations/${c.destination}`,
    ...read,
    path: c.location.path,
    version,
  });
}

/** @returns the failure of a single copy, which doesn't stop the others. @throws StoreFailure that concerns all */
async function perform(
  { clock, signal }: SyncDeps,
  { association, destination, version }: Plan,
  store: SyncStore,
  steps: readonly SyncStep[],
  results: Map<string, SyncRecord | undefined>,
): Promise<StoreFailure | undefined> {
  const digest = digestBy(destination);
  let failure: StoreFailure | undefined;
  for (const step of steps) {
    // Another node leads now, and may already write something newer.
    throwIfAborted(signal);
    const atMs = clock.wallMs();
    if (step.kind === 'remove') {
      if (step.found !== undefined) await store.remove(step.name, step.found);
      results.set(step.name, undefined);
      continue;
    }
    const { name, key, value } = step.copy;
    const record = { ...(key === undefined ? {} : { key }), digest: digest(value), version, atMs };
    if (step.kind === 'trouble') {
      const known = step.trouble === 'foreign' ? undefined : association.copies[name];
      results.set(name, { ...(known ?? { ...record, digest: '' }), trouble: step.trouble });
      continue;
    }
    try {
      const found = step.kind === 'note' ? step.found : await store.write(step.copy, step.found);
      const { mark, revision } = found;
      results.set(name, { ...record, revision, ...(store.hasMarks ? {} : { mark }) });
    } catch (error) {
      if (!(error instanceof StoreFailure) || !error.isOfCopy) throw error;
      failure ??= error;
    }
  }
  return failure;
}

interface Outcome {
  readonly status: SyncStatus;
  readonly reason: string;
}

function statusOf(
  { copies }: Association,
  results: ReadonlyMap<string, SyncRecord | undefined>,
  wanted: readonly KeyedSync[],
): Outcome {
  const troubled = wanted.flatMap(({ name }) => {
    const trouble = (results.has(name) ? results.get(name) : copies[name])?.trouble;
    return trouble === undefined ? [] : [{ name, trouble }];
  });
  const foreign = troubled.find(({ trouble }) => trouble === 'foreign');
  if (foreign !== undefined)
    return {
      status: 'CONFLICT',
      reason: `The destination already has "${foreign.name}", which the vault did not create. Set the association with take_over=true to replace it`,
    };
  const [changed] = troubled;
  if (changed !== undefined)
    return {
      status: 'CHANGED_BY_OTHERS',
      reason: `Somebody has ${changed.trouble} "${changed.name}" at the destination. Set the association again to restore it`,
    };
  return { status: wanted.length === 0 ? 'UNSYNCED' : 'SYNCED', reason: '' };
}

function statusOfFailure({ kind, message: reason }: StoreFailure): Outcome {
  if (kind === 'busy') return { status: 'PENDING', reason };
  return { status: kind === 'refused' ? 'CLIENT_SIDE_ERROR' : 'EXTERNAL_SERVICE_ERROR', reason };
}

/** Stores the result of the steps. Changes that a person has made in the meantime are kept. */
async function finish(
  { runner, clock, signal }: SyncDeps,
  { location, destination }: Syncing,
  plan: Plan | undefined,
  results: ReadonlyMap<string, SyncRecord | undefined>,
  outcome: Outcome,
): Promise<void> {
  const work = (tx: StorageTransaction) => {
    const association = syncsOf(tx, location)[destination];
    if (association === undefined) return;
    const copies = { ...association.copies };
    for (const [name, record] of results) {
      if (record === undefined) delete copies[name];
      else copies[name] = record;
    }
    const isCurrent = plan === undefined || plan.association.edition === association.edition;
    const isSettled = isCurrent && settledStatuses.has(outcome.status);
    const isDone = isSettled && ['SYNCED', 'UNSYNCED'].includes(outcome.status);
    if (isDone && plan?.ending !== undefined && Object.keys(copies).length === 0)
      return putAssociation(tx, location, destination, undefined);
    const { writing: _, takesOver, ...rest } = association;
    const { status, reason } = isCurrent ? outcome : association;
    const next: Association = {
      ...rest,
      copies,
      status,
      reason,
      version: isSettled ? (plan?.version ?? 0) : association.version,
      ...(takesOver && !isDone ? { takesOver } : {}),
    };
    // Most checks find nothing new, and must not add anything to the log.
    if (isDeepStrictEqual(next, association)) return;
    putAssociation(tx, location, destination, { ...next, updatedAtMs: clock.wallMs() });
  };
  await runner.run(work, { signal });
}

export function digestBy({ digestKey }: Pick<Destination, 'digestKey'>): (value: string) => string {
  return (value) => createHmac('sha256', digestKey).update(value).digest('hex');
}
