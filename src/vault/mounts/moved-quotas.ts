import type { Caller } from '../records/caller.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import {
  defaultLeaseQuotas,
  putQuotas,
  QUOTAS_MAX,
  type QuotaRecord,
  type QuotaScope,
  type RemovedQuotas,
  readQuotas,
} from '../records/quota-record.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction } from '../storage/storage.ts';

/** Leaves space for a number in the name of a quota. */
const STEM_CHARACTERS_MAX = 56;

/** Updates the quotas of a mount that moves, and of paths below it. */
export function moveQuotas(
  storage: StorageTransaction,
  namespace: NamespaceRef,
  from: string,
  to: string,
): void {
  const record = readQuotas(storage);
  const own = quotasAt(record, namespace.path, from);
  if (own === undefined) return;
  const moved = relocated(own, namespace.path, to);
  putQuotas(storage, {
    ...record,
    rates: { ...record.rates, ...byName(moved.rates) },
    ...(record.leases && { leases: { ...record.leases, ...byName(moved.leases) } }),
  });
}

/**
 * Removes the quotas of a mount, or with "" of a namespace, so that the next one at its path doesn't inherit them. They
 * stay unless the caller may delete them, or a tenant could shed its limits by creating the mount again.
 */
export function removeQuotas(
  storage: StorageTransaction,
  caller: Caller,
  namespace: string,
  mount: string,
): RemovedQuotas | undefined {
  const record = unlessDamaged(() => readQuotas(storage));
  if (record === DAMAGED) return undefined;
  const own = quotasAt(record, namespace, mount);
  if (own === undefined || caller.namespace.path !== '') return undefined;
  const mayDelete =
    (kind: string) =>
    ({ name }: QuotaScope) =>
      caller.acl.allows({
        path: `sys/quotas/${kind}/${name}`,
        capability: 'delete',
        sudo: false,
        wrapMs: undefined,
        parameters: () => ({}),
      });
  if (!own.rates.every(mayDelete('rate-limit')) || !own.leases.every(mayDelete('lease-count')))
    return undefined;
  putQuotas(storage, {
    ...record,
    rates: without(record.rates, own.rates),
    ...(record.leases && { leases: without(record.leases, own.leases) }),
  });
  return own;
}

/** Gives an undeleted mount or namespace its quotas again. @returns warnings about those that no longer fit. */
export function restoreQuotas(
  storage: StorageTransaction,
  removed: RemovedQuotas,
  namespace: string,
  mount: string,
): readonly string[] {
  const record = readQuotas(storage);
  const warnings: string[] = [];
  const { rates, leases } = relocated(removed, namespace, mount);
  putQuotas(storage, {
    ...record,
    rates: withAdded(record.rates, rates, warnings),
    ...(leases.length > 0 && {
      leases: withAdded(record.leases ?? defaultLeaseQuotas, leases, warnings),
    }),
  });
  return warnings;
}

type ByName<Quota> = Readonly<Record<string, Quota>>;

function quotasAt(
  record: QuotaRecord,
  namespace: string,
  mount: string,
): RemovedQuotas | undefined {
  const prefix = prefixOf(namespace, mount);
  const isOwn = (quota: QuotaScope) =>
    quota.namespace === namespace && quota.path.startsWith(prefix);
  const rates = Object.values(record.rates).filter(isOwn);
  const leases = Object.values(record.leases ?? {}).filter(isOwn);
  return rates.length + leases.length === 0 ? undefined : { prefix, rates, leases };
}

function relocated({ prefix, rates, leases }: RemovedQuotas, namespace: string, mount: string) {
  const moved = <Thing extends { readonly path: string }>(thing: Thing): Thing => ({
    ...thing,
    path: prefixOf(namespace, mount) + thing.path.slice(prefix.length),
  });
  return {
    rates: rates.map((quota) => ({ ...moved(quota), namespace })),
    leases: leases.map((quota) => ({
      ...moved(quota),
      namespace,
      ...(quota.mount && { mount: moved(quota.mount) }),
    })),
  };
}

function prefixOf(namespace: string, mount: string): string {
  return `${[namespace, mount].filter((part) => part !== '').join('/')}/`;
}

function byName<Quota extends QuotaScope>(quotas: readonly Quota[]): ByName<Quota> {
  return Object.fromEntries(quotas.map((quota) => [quota.name, quota]));
}

function without<Quota extends QuotaScope>(all: ByName<Quota>, removed: readonly Quota[]) {
  return byName(Object.values(all).filter((quota) => !removed.includes(quota)));
}

/** A quota whose name has been taken meanwhile gets a number, so that neither limit is lost. */
function withAdded<Quota extends QuotaScope>(
  present: ByName<Quota>,
  added: readonly Quota[],
  warnings: string[],
) {
  const all = new Map(Object.entries(present));
  for (const quota of added) {
    let { name } = quota;
    for (let number = 2; all.has(name); number++)
      name = `${quota.name.slice(0, STEM_CHARACTERS_MAX)}-${number}`;
    if (all.size < QUOTAS_MAX) all.set(name, { ...quota, name });
    else
      warnings.push(
        `Its quota ${quota.name} is not back, because the limit of ${QUOTAS_MAX} quotas is reached. Delete one, and create it again`,
      );
  }
  return Object.fromEntries(all);
}
