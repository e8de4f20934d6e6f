import { fromHex, hasCode, hex, invalidRequest, StrongroomError } from '../../lib/index.ts';
import { AT_ONCE_MS } from '../background-jobs/due-records.ts';
import { restoreGroupAliasesAt } from '../identity/drop-group.ts';
import { tidyLeftMount } from '../leases/tidy-left-mount.ts';
import { requireFreePath } from '../mounts/add-mount.ts';
import { mountsOf } from '../mounts/mount-at.ts';
import { kindOfPath, mountPath, namedMount } from '../mounts/mount-path.ts';
import { restoreQuotas } from '../mounts/moved-quotas.ts';
import { refuseNameOfNamespace } from '../mounts/name-of-namespace.ts';
import { pluginOfMount, REMOVAL } from '../mounts/unmount.ts';
import { eraseCredentials } from '../namespaces/namespace-deletion.ts';
import { addNamespace } from '../namespaces/namespace-operations.ts';
import { fullPath } from '../namespaces/stored-namespaces.ts';
import { asDuty } from '../plugin/hooks/duty-context.ts';
import type { ProcedureContext } from '../plugin/operations/contexts.ts';
import { renewDefaultPoliciesAgain } from '../policy-store/default-policy.ts';
import { restoreRule } from '../records/consistency-record.ts';
import { type DeletedItem, dropDeletedItem, putItem } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import { type MountRef, mountRef } from '../records/mount-record.ts';
import { encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { checkName, pathSegments } from '../storage/paths.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { CallerRights } from '../tokens/caller-rights.ts';
import type { DeletedDeps } from './deleted-deps.ts';
import { policyPathOf, requireWaiting } from './find-items.ts';
import { finishReturn } from './purge.ts';

const INCARNATION_BYTES = 8;

/** Brings back an engine or auth method. @param name its new path; "": the old one. */
export async function undeleteMount(
  deps: DeletedDeps,
  c: ProcedureContext,
  item: DeletedItem<'mount'>,
  name: string,
) {
  const namespace = c.namespace.uuid;
  const isAuth = kindOfPath(item.path) === 'auth';
  const named = namedMount('secrets', name || item.path);
  if (named.kind === 'auth' && !isAuth)
    throw invalidRequest('Cannot undelete the engine: paths below "auth/" are for auth methods');
  const path = mountPath(kindOfPath(item.path), named.path);
  requireRights(c, item, path, isAuth);
  const record = { ...item.mount, incarnation: hex(c.random.bytes(INCARNATION_BYTES)) };
  const mount = mountRef(namespace, path, record);
  const check = async (storage: StorageTransaction) => {
    requireWaiting(storage, namespace, item);
    await orAdviseName(() => requireFreeMount(storage, c, mount));
    await pluginOfMount(deps.engines, mount)?.requireUndeletable?.(storage, mount);
  };
  // Groups can deny access, so their aliases return before the first login.
  const restoreAliases = async (storage: StorageTransaction) => {
    await check(storage);
    return await restoreGroupAliasesAt(storage, namespace, mount);
  };
  if (isAuth) while ((await c.transact(restoreAliases)).result);
  // This marks the leases that were issued during the deletion, so that they still end.
  else await tidyLeftMount(deps.leases, asDuty(c, mount), item.id);
  const commit = async (storage: StorageTransaction) => {
    await check(storage);
    const mounts = systemArea(namespace, systemKind.mount);
    storage.put(mounts, pathSegments(path, 'as'), encodeRecord(record));
    storage.delete(systemArea(namespace, systemKind.leftMount), [item.id]);
    storage.delete(mount.area(mountedKind.removal), REMOVAL);
    if (item.rule !== undefined) restoreRule(storage, item.id, item.rule);
    const warnings = item.quotas ? restoreQuotas(storage, item.quotas, c.namespace.path, path) : [];
    putItem(storage, namespace, { ...item, phase: 'returning' }, AT_ONCE_MS);
    deps.recordsReturn?.(storage, namespace);
    return { path, warnings };
  };
  const { result } = await c.transact(commit, { answer: (response) => response });
  await finishReturn(asDuty(c, mount), item);
  return result;
}

/** Brings back a namespace into its parent. @param name its new name; "": the old one. */
export async function undeleteNamespace(
  deps: DeletedDeps,
  c: ProcedureContext,
  item: DeletedItem<'namespace'>,
  name: string,
) {
  const path = checkName(name || item.path, 'as');
  requireRights(c, item, path, false);
  const record = { ...item.namespace, incarnation: hex(c.random.bytes(INCARNATION_BYTES)) };
  const commit = async (storage: StorageTransaction) => {
    requireWaiting(storage, c.namespace.uuid, item);
    const full = fullPath(c.namespace, path);
    await orAdviseName(() => addNamespace(storage, full, record, deps.namespacesBelowMax));
    const warnings = item.quotas ? restoreQuotas(storage, item.quotas, full.join('/'), '') : [];
    // A login that was under way may have stored its token after the deletion.
    eraseCredentials(storage, fromHex(item.id));
    renewDefaultPoliciesAgain(storage);
    dropDeletedItem(storage, c.namespace.uuid, item);
    deps.recordsReturn?.(storage, fromHex(item.id));
    return { path, warnings };
  };
  const { result } = await c.transact(commit, { answer: (response) => response });
  return result;
}

/** Policies name paths, so a new name changes who has access, as a move does. */
export function requireRightToRename(rights: CallerRights): void {
  rights.demand('sys/remount', 'update', true);
}

function requireRights(c: ProcedureContext, item: DeletedItem, path: string, sudo: boolean): void {
  const rights = new CallerRights(c);
  rights.demand(policyPathOf(item), 'update', sudo);
  if (path === item.path) return;
  rights.demand(policyPathOf({ type: item.type, path }), 'update', sudo);
  requireRightToRename(rights);
}

async function requireFreeMount(
  storage: StorageTransaction,
  { namespace }: ProcedureContext,
  mount: MountRef,
): Promise<void> {
  const { kind, path } = namedMount('secrets', mount.path);
  if (kind === 'secrets') refuseNameOfNamespace(storage, namespace, path);
  await requireFreePath(storage, namespace.uuid, kind, path);
  for await (const other of mountsOf(storage, namespace.uuid, mount.type))
    if (other.accessor === mount.accessor)
      throw invalidRequest(
        'Cannot undelete the mount: an import or a restore has created another one with its accessor. Disable that first',
      );
}

async function orAdviseName(work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (!hasCode(error, 'mount.in-use', 'namespace.exists')) throw error;
    const message = `${error.message}. Undelete it under another name (--as)`;
    throw new StrongroomError(error.code, message, { cause: error });
  }
}
