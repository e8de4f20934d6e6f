// Finds items in the backup, and what has become of them since. Ids decide, because paths can change.
import { isSealWrapped, type Uuid } from '../../../barrier/index.ts';
import { equalBytes, fromHex, hex } from '../../../lib/index.ts';
import {
  decodeRecord,
  type MountRef,
  mountAt,
  mountsOf,
  type NamespaceRef,
  type StorageView,
  systemKind,
  waitingItem,
} from '../../../vault/index.ts';
import { readNamespace } from '../../../vault/namespaces/index.ts';
import { type MountRecord, mountRef, systemArea } from '../../../vault/records/index.ts';
import { type MountIn, notInBackup, type RestoreJob, refused } from './restore-job.ts';

/** A mount of the backup. */
export interface SourceMount extends MountIn {
  /** The same mount in the present state; undefined if it was purged, or was never here. */
  readonly original: (MountIn & { readonly isWaiting: boolean }) | undefined;
}

/** The namespace that the selection names, in the backup and in the present state. */
export function selectedNamespace(job: RestoreJob): Record<'source' | 'target', NamespaceRef> {
  const { namespace: target } = job.context.inNamespace(job.selection.namespace);
  if (target.isAbsent) throw refused('the namespace does not exist; restore or create it first');
  return { source: target.path === '' ? target : namespaceInBackup(job, target.path), target };
}

export function namespaceInBackup(job: RestoreJob, path: string): NamespaceRef {
  const record = readNamespace(job.source, path.split('/'));
  if (record === undefined || record.deleting) throw notInBackup(`the namespace "${path}"`);
  return { uuid: fromHex(record.uuid), path };
}

/** @param home the present namespace that has taken the place of the mount's, if there is one. */
export async function withOriginal(
  job: RestoreJob,
  source: MountIn,
  home?: NamespaceRef,
): Promise<SourceMount> {
  const { storage, namespaces } = job.deps.core;
  using view = storage.view();
  const id = hex(source.mount.uuid);
  for (const namespace of [home, namespaces.byUuid(source.namespace.uuid) ?? source.namespace]) {
    if (namespace === undefined || !job.hasNamespace(namespace.uuid)) continue;
    const waiting = waitingItem(view, namespace.uuid, 'mount', id);
    const atPath = mountAt(view, namespace.uuid, source.mount.path)?.mount;
    const mount =
      (waiting && mountRef(namespace.uuid, waiting.path, waiting.mount)) ??
      (atPath !== undefined && hex(atPath.uuid) === id
        ? atPath
        : await mountOfId(view, namespace.uuid, id));
    if (mount === undefined) continue;
    if (mount.type !== source.mount.type)
      throw refused(`the mount "${mount.path}" has another type in the backup`);
    return { ...source, original: { namespace, mount, isWaiting: waiting !== undefined } };
  }
  return { ...source, original: undefined };
}

/** The original of a mount, if it is in this namespace. */
export function originalIn(
  { original }: SourceMount,
  { uuid }: NamespaceRef,
): SourceMount['original'] {
  return original !== undefined && equalBytes(original.namespace.uuid, uuid) ? original : undefined;
}

/** Resolves the names of a key or secret, which begin with their mounts. */
export async function selectedInMount(job: RestoreJob) {
  const { from, to } = job.selection;
  const { source: home, target: namespace } = selectedNamespace(job);
  const found = mountAt(job.source, home.uuid, from);
  if (found === undefined) throw notInBackup('a mount at this path');
  const source = await withOriginal(job, { namespace: home, mount: found.mount }, namespace);
  const original = originalIn(source, namespace);
  using view = job.deps.core.storage.view();
  const into =
    to === '' && original?.isWaiting === false
      ? { mount: original.mount, path: found.path }
      : mountAt(view, namespace.uuid, to || from);
  if (into?.mount.type !== found.mount.type)
    throw refused('no mount of the same type is at the destination; restore the mount instead');
  requireSameWrap(source.mount, into.mount);
  return { source, name: found.path, target: { namespace, mount: into.mount }, newName: into.path };
}

export function requireSameWrap(source: MountRef, target: MountRef): void {
  if (isSealWrapped(source.uuid) && !isSealWrapped(target.uuid))
    throw refused(`the mount in the backup is seal-wrapped, and "${target.path}" is not`);
}

export function mountRecordOf(
  storage: StorageView,
  { namespace, mount }: MountIn,
): MountRecord | undefined {
  const bytes = storage.get(systemArea(namespace.uuid, systemKind.mount), mount.path.split('/'));
  return bytes && decodeRecord<MountRecord>(bytes);
}

/** Whether a mount has this id, including one that is deleted but not erased yet. */
export async function isMountIdInUse(
  storage: StorageView,
  namespace: Uuid,
  id: string,
): Promise<boolean> {
  return (
    storage.has(systemArea(namespace, systemKind.deletedItem), ['mount', id]) ||
    storage.has(systemArea(namespace, systemKind.leftMount), [id]) ||
    (await mountOfId(storage, namespace, id)) !== undefined
  );
}

/** Runs a transaction in a mount that is served, unless it was moved, deleted or locked meanwhile. */
export function transactIn(job: RestoreJob, target: MountIn): RestoreJob['transact'] {
  return (work) =>
    job.transact((storage) => {
      const { namespace } = job.context.inNamespace(target.namespace.path);
      const isServed = () =>
        equalBytes(namespace.uuid, target.namespace.uuid) &&
        (target.mount.path === '' ||
          mountRecordOf(storage, target)?.uuid === hex(target.mount.uuid));
      if (job.selection.write && !isServed())
        throw refused('the destination was moved or deleted meanwhile');
      return work(storage);
    });
}

async function mountOfId(storage: StorageView, namespace: Uuid, id: string) {
  for await (const mount of mountsOf(storage, namespace)) if (hex(mount.uuid) === id) return mount;
  return undefined;
}
