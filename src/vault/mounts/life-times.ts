import type { MountRecord, MountTuning, TuningInForce } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { SingleRecord } from '../records/single-record.ts';
import type { TenantProfile } from '../records/tenant-profile.ts';
import type { StorageView } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import type { TransactionRunner } from '../storage/transaction-runner.ts';
import { ownMountOf } from './own-mounts.ts';
import { lifeTimes } from './tuning.ts';

/** Lifetimes of tokens and leases, if neither they nor their mount set any. */
export interface LifeTimes {
  readonly defaultMs: number;
  readonly maxMs: number;
}

const setting = new SingleRecord<LifeTimes>('life-times');

/** The cluster-wide setting, for the cache. A change drops all cached mounts, because they contain these lifetimes. */
export const lifeTimesKind = { ...setting.kind, dropsAll: true };

/** Adds the cluster-wide lifetimes to the settings of a mount that has none. */
export function withLifeTimes(tuning: MountTuning, all: LifeTimes | undefined): MountTuning {
  if (all === undefined) return tuning;
  const maxTtlMs = tuning.maxTtlMs || all.maxMs;
  const defaultTtlMs = tuning.defaultTtlMs || Math.min(all.defaultMs, maxTtlMs);
  return { ...tuning, defaultTtlMs, maxTtlMs };
}

/** Adds the limit of a tenant's profile to the settings of a mount. */
export function withCeiling(
  tuning: MountTuning,
  profile: TenantProfile | undefined,
): TuningInForce {
  return profile?.maxTtlMs ? { ...tuning, ceilingMs: profile.maxTtlMs } : tuning;
}

/** The effective lifetimes for a mount. */
export function lifeTimesOf(
  storage: Pick<StorageView, 'get'>,
  { tuning = {} }: Pick<MountRecord, 'tuning'>,
  profile?: TenantProfile,
): LifeTimes {
  return lifeTimes(withCeiling(withLifeTimes(tuning, setting.read(storage)), profile));
}

/** The effective lifetimes for tokens that are created by other tokens. */
export function lifeTimesOfTokens(
  storage: Pick<StorageView, 'get'>,
  { uuid }: Pick<NamespaceRef, 'uuid'>,
): LifeTimes {
  return lifeTimesOf(storage, ownMountOf(storage, uuid, 'auth/token') ?? {});
}

/**
 * Stores the lifetimes from a node's configuration for the whole cluster, so that they still apply if the next leader
 * isn't configured with them. Runs on the leader.
 */
export async function storeLifeTimes(
  wanted: LifeTimes | undefined,
  storage: StorageAccess,
  runner: Pick<TransactionRunner, 'run'>,
): Promise<void> {
  if (wanted === undefined) return;
  const isStored = (view: Pick<StorageView, 'get'>) => {
    const { defaultMs, maxMs } = setting.read(view) ?? lifeTimes({});
    return defaultMs === wanted.defaultMs && maxMs === wanted.maxMs;
  };
  using view = storage.view();
  if (isStored(view)) return;
  const signal = AbortSignal.timeout(STORE_TIMEOUT_MS);
  await runner.run(
    (tx) => {
      if (!isStored(tx)) setting.put(tx, wanted);
    },
    { signal },
  );
}

const STORE_TIMEOUT_MS = 30_000;
