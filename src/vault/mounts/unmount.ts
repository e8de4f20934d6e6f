import type { Uuid } from '../../barrier/index.ts';
import type { Payload } from '../../lib/index.ts';
import { dropGroupAliasesAt } from '../identity/drop-group.ts';
import type { ProcedureContext } from '../plugin/contexts.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { moveRule } from '../records/consistency-record.ts';
import { mountedKind } from '../records/lease-record.ts';
import { type MountRecord, type MountRef, mountRef } from '../records/mount-record.ts';
import { encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { dropConversion } from './convert-mount.ts';
import { putLeftMount } from './left-mounts.ts';
import { type Mountable, mountPath, readMount } from './mount-path.ts';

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

export const LEFT_WARNING =
  'Some leases could not be revoked yet: this is retried until it succeeds, and "strongroom lease list --stuck" shows them meanwhile';

/** A note that the tokens of an auth method must end. */
export interface LeftTokens {
  readonly path: string;
}

interface Unmounting {
  readonly kind: Mountable;
  readonly path: string;
  readonly plugins: readonly Plugin[];
  readonly leases: IssuedByMounts;
}

/** Removes a mount with all its data, except for leases that can't be revoked yet and the records that they need. */
export async function unmount(c: ProcedureContext, request: Unmounting): Promise<Payload> {
  const namespace = c.namespace.uuid;
  if (request.kind === 'secrets') {
    const { result: mount } = await c.transact((storage) =>
      mountRef(namespace, request.path, readMount(storage, namespace, request.kind, request.path)),
    );
    await request.leases.revoke(c, mount);
  }
  if (request.kind === 'auth') await forgetGroups(c, request.path);
  const answer = (isLeft: boolean) => (isLeft ? { warnings: [LEFT_WARNING] } : {});
  const { result } = await c.transact((storage) => remove(storage, c, request), { answer });
  return answer(result);
}

/** Empties the external groups of an auth method, because nothing reports their members any longer. */
async function forgetGroups(c: ProcedureContext, path: string): Promise<void> {
  const namespace = c.namespace.uuid;
  const forget = (storage: StorageTransaction) => {
    const { uuid } = readMount(storage, namespace, 'auth', path);
    return dropGroupAliasesAt(storage, namespace, uuid);
  };
  for (let more = true; more; ) more = (await c.transact(forget)).result;
}

/** Deletes a mount and its data. @returns whether any leases remain. */
async function remove(
  storage: StorageTransaction,
  { namespace: { uuid: namespace }, nowMs }: ProcedureContext,
  { kind, path: name, plugins, leases }: Unmounting,
): Promise<boolean> {
  const record = readMount(storage, namespace, kind, name);
  const path = mountPath(kind, name);
  const mount = mountRef(namespace, path, record);
  const isLeft = await hasLeases(storage, mount);
  const plugin = plugins.find(
    (candidate) => candidate.kind === kind && candidate.type === record.type,
  );
  moveRule(storage, record.uuid, undefined);
  dropConversion(storage, namespace, mount, plugin?.successor);
  const needs = isLeft ? leases.needsOf(record.type) : [];
  for (const { number } of Object.values(plugin?.records ?? {}))
    if (!needs.includes(number)) storage.deleteBelow(mount.area(number), []);
  for (const own of [mountedKind.leakedValue, mountedKind.hold, mountedKind.importNote])
    storage.deleteBelow(mount.area(own), []);
  storage.delete(systemArea(namespace, systemKind.mount), pathSegments(path, 'path'));
  const left = { ...record, path, removedAtMs: nowMs, seenAtMs: 0 };
  if (isLeft) putLeftMount(storage, namespace, left, 1);
  if (kind !== 'auth') return isLeft;
  storage.deleteBelow(mount.area(mountedKind.guessedNames), []);
  leaveTokens(storage, namespace, path, record);
  return isLeft;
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
  { uuid }: Pick<MountRecord, 'uuid'>,
): void {
  const note: LeftTokens = { path };
  storage.put(systemArea(namespace, systemKind.leftTokens), [uuid], encodeRecord(note), {
    expiresAtMs: 1,
  });
}
