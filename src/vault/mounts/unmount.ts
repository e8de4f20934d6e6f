import type { Uuid } from '../../barrier/index.ts';
import type { Payload } from '../../lib/index.ts';
import { dropGroupAliasesAt, retainedAliases } from '../identity/drop-group.ts';
import type { ProcedureContext } from '../plugin/operations/contexts.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { rulesOf } from '../plugin/records/in-restore.ts';
import { moveRule } from '../records/consistency-record.ts';
import { type DeletionKeeper, itemArea } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import { issuerId, type MountRecord, type MountRef, mountRef } from '../records/mount-record.ts';
import { encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { unlessUnreadable } from '../storage/unreadable.ts';
import { dropConversion } from './convert-mount.ts';
import { putLeftMount } from './left-mounts.ts';
import { kindOfPath, type Mountable, mountPath, readMount } from './mount-path.ts';
import { removeQuotas } from './moved-quotas.ts';

/** Revokes what engines have issued before they are removed. Failed revocations are retried later. */
export interface IssuedByMounts {
  revoke(c: ProcedureContext, mount: MountRef): Promise<void>;
  /**
   * Revokes the leases of all engines of a namespace. Remaining leases move to the namespace above, with the records
   * for revoking them.
   * @returns whether any leases remain.
   */
  revokeAll(c: ProcedureContext, namespace: Uuid, above: LeftTo): Promise<boolean>;
  /**
   * Checks that a namespace has no leases. Call it in the transaction that deletes the namespace.
   * @throws StrongroomError `lease.not-ended` if any leases remain.
   */
  requireNone(storage: StorageTransaction, namespace: Uuid): Promise<void>;
  /** The kinds of records that an engine of this type needs to revoke its leases. */
  needsOf(type: string): readonly number[];
}

/** The namespace above a deleted one, and the name of the deleted one there. */
export interface LeftTo {
  readonly namespace: Uuid;
  readonly name: string;
}

/**
 * Runs in the transaction that deletes a namespace, while its records can still be read. Later work can be stored in
 * the parent namespace.
 */
export type EndOfNamespace = (
  storage: StorageTransaction,
  namespace: Uuid,
  above: LeftTo,
) => Promise<void>;

export const REMOVAL = ['mount'];

export const LEFT_WARNING =
  'Some leases could not be revoked yet: this is retried until it succeeds, and "strongroom lease list --stuck" shows them meanwhile';

/** A note that the tokens of an auth method must end. */
export interface LeftTokens {
  readonly path: string;
  /** The id of a mount that is still there, if only the tokens of its deleted users are meant. */
  readonly ofDeletedUsersIn?: string;
}

export interface Unmounting {
  readonly kind: Mountable;
  readonly path: string;
  readonly plugins: readonly Plugin[];
  readonly leases: IssuedByMounts;
  readonly deletedItems: DeletionKeeper;
}

/** Removes a mount, and revokes its tokens and leases. */
export async function unmount(c: ProcedureContext, request: Unmounting): Promise<Payload> {
  const namespace = c.namespace.uuid;
  if (request.kind === 'secrets') {
    const { result: mount } = await c.transact((storage) =>
      mountRef(namespace, request.path, readMount(storage, namespace, request.kind, request.path)),
    );
    await request.leases.revoke(c, mount);
  }
  if (request.kind === 'auth') await forgetGroups(c, request);
  const answer = (isLeft: boolean) => (isLeft ? { warnings: [LEFT_WARNING] } : {});
  const { result } = await c.transact((storage) => remove(storage, c, request), { answer });
  return answer(result);
}

/** Empties the external groups of an auth method, because nothing reports their members any longer. */
async function forgetGroups(
  c: ProcedureContext,
  { path, deletedItems }: Unmounting,
): Promise<void> {
  const namespace = c.namespace.uuid;
  const forget = (storage: StorageTransaction) => {
    const { uuid } = readMount(storage, namespace, 'auth', path);
    const isRetained = deletedItems.waitingMs(storage) > 0;
    return dropGroupAliasesAt(storage, namespace, uuid, { isRetained });
  };
  for (let more = true; more; ) more = (await c.transact(forget)).result;
}

/** Frees a mount's path, and lets its data wait or erases it. @returns whether any leases remain. */
async function remove(
  storage: StorageTransaction,
  { namespace: { uuid: namespace, path: namespacePath }, nowMs, caller }: ProcedureContext,
  { kind, path: name, plugins, leases, deletedItems }: Unmounting,
): Promise<boolean> {
  const record = readMount(storage, namespace, kind, name);
  const path = mountPath(kind, name);
  const removed = { namespace, path, record, nowMs };
  const rule = moveRule(storage, record.uuid, undefined);
  const quotas = removeQuotas(storage, caller, namespacePath, path);
  storage.delete(systemArea(namespace, systemKind.mount), pathSegments(path, 'path'));
  if (kind === 'auth') leaveTokens(storage, namespace, path, record);
  if (deletedItems.waitingMs(storage) === 0)
    return await eraseMount(storage, removed, plugins, leases.needsOf(record.type));
  const mount = mountRef(namespace, path, record);
  // A seal-wrapped mount can be deleted without its HSM.
  unlessUnreadable(() => storage.put(mount.area(mountedKind.removal), REMOVAL, new Uint8Array()));
  // Syncs and the jobs of a namespace notice a removed mount by a deleted range.
  storage.deleteBelow(mount.area(mountedKind.guessedNames), []);
  const hasKeys = await holdsKeys(storage, mount, pluginOfMount(plugins, mount));
  deletedItems.add(storage, namespace, {
    type: 'mount',
    id: record.uuid,
    path,
    hasKeys,
    mount: record,
    rule,
    quotas,
  });
  return await leaveLeases(storage, removed);
}

/** Whether a mount has keys, deleted ones included. It reads only names, so it needs no HSM. */
async function holdsKeys(
  storage: StorageView,
  mount: MountRef,
  plugin: Plugin | undefined,
): Promise<boolean> {
  const declared = Object.values(plugin?.records ?? {}).filter((kind) => rulesOf(kind).key);
  for (const kind of [...declared.map(({ number }) => number), mountedKind.deletedKey])
    if ((await storage.list(mount.area(kind), [], { limit: 1 })).names.length > 0) return true;
  // The records of an external plug-in may be anything.
  return plugin === undefined || plugin.hostsExternal === true;
}

const ERASED_KINDS = [
  'leakedValue',
  'hold',
  'importNote',
  'guessedNames',
  'deletedKey',
  'removal',
  'settingHistory',
  'savedSetting',
] as const;

interface RemovedMount {
  readonly namespace: Uuid;
  readonly path: string;
  readonly record: MountRecord;
  readonly nowMs: number;
}

/**
 * Erases the data of a removed mount, with its deleted keys.
 * @param needs the kinds that stay while the mount has leases. @returns whether any leases remain.
 */
export async function eraseMount(
  storage: StorageTransaction,
  removed: RemovedMount,
  plugins: readonly Plugin[],
  needs: readonly number[],
): Promise<boolean> {
  const { namespace, path, record } = removed;
  const mount = mountRef(namespace, path, record);
  const plugin = pluginOfMount(plugins, mount);
  const isLeft = await leaveLeases(storage, removed);
  dropConversion(storage, namespace, mount, plugin?.successor);
  for (const { number } of Object.values(plugin?.records ?? {}))
    if (!isLeft || !needs.includes(number)) storage.deleteBelow(mount.area(number), []);
  for (const own of ERASED_KINDS) storage.deleteBelow(mount.area(mountedKind[own]), []);
  for (const type of ['key', 'setting'] as const)
    storage.deleteBelow(itemArea(namespace, type), [type, record.uuid]);
  storage.deleteBelow(retainedAliases(namespace), [record.uuid]);
  return isLeft;
}

/** Lets the leader go on revoking the leases of a removed engine. @returns whether it has any. */
export async function leaveLeases(
  storage: StorageTransaction,
  { namespace, path, record, nowMs }: RemovedMount,
): Promise<boolean> {
  if (!(await hasLeases(storage, mountRef(namespace, path, record)))) return false;
  putLeftMount(storage, namespace, { ...record, path, removedAtMs: nowMs, seenAtMs: 0 }, 1);
  return true;
}

export function pluginOfMount(plugins: readonly Plugin[], mount: MountRef): Plugin | undefined {
  return plugins.find(({ kind, type }) => kind === kindOfPath(mount.path) && type === mount.type);
}

/** Whether a mount has leases. Reading the range causes a conflict if a lease is issued at the same time. */
export async function hasLeases(storage: StorageView, mount: MountRef): Promise<boolean> {
  const { names } = await storage.list(mount.area(mountedKind.lease), [], { limit: 1 });
  return names.length > 0;
}

/**
 * Notes that an auth method is no longer at this path, which ends its tokens. They are refused immediately, and
 * everything that belongs to them is removed later.
 */
export function leaveTokens(
  storage: StorageTransaction,
  namespace: Uuid,
  path: string,
  { uuid, incarnation }: Pick<MountRecord, 'uuid' | 'incarnation'>,
): void {
  const note: LeftTokens = { path };
  storage.put(
    systemArea(namespace, systemKind.leftTokens),
    [issuerId(uuid, incarnation)],
    encodeRecord(note),
    {
      expiresAtMs: 1,
    },
  );
}
