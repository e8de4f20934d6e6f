import { isSealWrapped, newMountId } from '../../../barrier/index.ts';
import { hex } from '../../../lib/index.ts';
import {
  type EntityRecord,
  identityArea,
  identityKind,
  readRules,
} from '../../../vault/identity/index.ts';
import {
  decodeRecord,
  encodeRecord,
  folderSegments,
  type MountRef,
  mountAt,
  type NamespaceRef,
  type StorageTransaction,
  SYSTEM_MOUNT,
  systemKind,
} from '../../../vault/index.ts';
import { namedMount, refuseNameOfNamespace, requireFreePath } from '../../../vault/mounts/index.ts';
import { type MountRecord, mountRef, systemArea } from '../../../vault/records/index.ts';
import { type Copying, copyMountRecords } from './copy-records.ts';
import { mergeMount } from './merge-mount.ts';
import {
  isMountIdInUse,
  mountRecordOf,
  originalIn,
  type SourceMount,
  selectedNamespace,
  withOriginal,
} from './originals.ts';
import {
  isAuth,
  type MountIn,
  notInBackup,
  pathIn,
  type RestoreJob,
  refused,
  type Steps,
} from './restore-job.ts';
import { Staging } from './staging.ts';
import { undelete } from './undelete.ts';

const INCARNATION_BYTES = 8;

export async function* restoreNamedMount(job: RestoreJob): Steps {
  const { kind, from, to } = job.selection;
  const pathOf = (name: string) => {
    const path = folderSegments(name, 'path').join('/');
    return kind === 'auth' && !isAuth(path) ? `auth/${path}` : path;
  };
  const namespaces = selectedNamespace(job);
  const found = mountAt(job.source, namespaces.source.uuid, pathOf(from));
  const newPath = pathOf(to || from);
  if (found?.path !== '') {
    requireRightToMount(job, namespaces.target, { path: newPath, type: '' });
    throw notInBackup(`the mount "${pathOf(from)}"`);
  }
  if (isAuth(newPath) !== isAuth(found.mount.path))
    throw refused('paths below "auth/" are for auth methods, and only for them');
  const source = await withOriginal(
    job,
    { namespace: namespaces.source, mount: found.mount },
    namespaces.target,
  );
  yield* newPath === found.mount.path
    ? restoreInPlace(job, source, namespaces.target)
    : createMount(job, source, namespaces.target, newPath);
}

/** Restores a mount where it is now, or else at its old path. */
export async function* restoreInPlace(
  job: RestoreJob,
  source: SourceMount,
  namespace: NamespaceRef,
): Steps {
  const original = originalIn(source, namespace);
  const { path } = (original ?? source).mount;
  requireRightToMount(job, namespace, { ...source.mount, path });
  const served = await job.transact((storage) => mountAt(storage, namespace.uuid, path));
  if (served?.path === '') {
    const target = { namespace, mount: served.mount };
    return yield* mergeMount(job, source, target);
  }
  if (original === undefined) return yield* createMount(job, source, namespace, path);
  yield* undelete(job, namespace, { id: hex(source.mount.uuid), path });
  yield* mergeMount(job, source, original);
}

export function requireRightToMount(
  job: RestoreJob,
  namespace: NamespaceRef,
  mount: Pick<MountRef, 'path' | 'type' | 'plugin'>,
): void {
  const { kind, path } = namedMount('secrets', mount.path);
  const operation = kind === 'auth' ? 'namespace.enableAuth' : 'namespace.mount';
  job
    .guardIn(namespace)
    .requireRequest(operation, { path, type: mount.plugin?.name ?? mount.type });
}

/** The record of a mount's copy. */
export function copiedMountRecord(
  job: RestoreJob,
  source: MountIn,
  hasNewId: boolean,
): MountRecord {
  const record = mountRecordOf(job.source, source);
  // The id decides where records are stored, and anybody can make a foreign backup.
  if (
    typeof record?.uuid !== 'string' ||
    !/^[0-9a-f]{32}$/.test(record.uuid) ||
    record.uuid === hex(SYSTEM_MOUNT)
  )
    throw refused(`the mount "${source.mount.path}" has an invalid id`);
  if (!hasNewId) return record;
  const uuid = hex(newMountId(job.context.random, isSealWrapped(source.mount.uuid)));
  return { ...record, uuid, restoredFrom: job.markOf(record.uuid) };
}

async function* createMount(
  job: RestoreJob,
  source: SourceMount,
  namespace: NamespaceRef,
  path: string,
): Steps {
  requireRightToMount(job, namespace, { ...source.mount, path });
  const isSecond = path !== source.mount.path || source.original !== undefined;
  const record = {
    ...copiedMountRecord(job, source, isSecond),
    ...(isAuth(path) && !isSecond && newIncarnation(job)),
  };
  const target = { namespace, mount: mountRef(namespace.uuid, path, record) };
  const present = await job.transact((storage) => mountRecordOf(storage, target));
  if (isSecond && present?.restoredFrom === record.restoredFrom)
    return yield [
      { result: 'left', path: pathIn(target), detail: 'it was restored from this backup before' },
    ];
  const staging = new Staging(job, { namespace: hex(namespace.uuid), mount: record.uuid });
  const copying = { source, target, staging, isSecond };
  if (isAuth(path)) await refuseLosingIdentities(job, copying);
  await job.transact(async (storage) => {
    await requireFree(storage, target);
    staging.begin(storage);
  });
  const count = yield* copyMountRecords(job, copying);
  await staging.finish(async (storage) => {
    if (hex(job.context.inNamespace(namespace.path).namespace.uuid) !== hex(namespace.uuid))
      throw refused('the namespace was deleted meanwhile');
    await requireFree(storage, target);
    if (!isSecond) await job.pluginOf(target.mount).requireUndeletable?.(storage, target.mount);
    storage.put(
      systemArea(namespace.uuid, systemKind.mount),
      path.split('/'),
      encodeRecord(record),
    );
  });
  yield [{ result: job.done, path: pathIn(target), detail: `a new mount; records: ${count}` }];
}

/** An auth method keeps its id, which aliases name. Its earlier tokens must stay invalid nevertheless. */
function newIncarnation(job: RestoreJob) {
  return { incarnation: hex(job.context.random.bytes(INCARNATION_BYTES)) };
}

async function requireFree(
  storage: StorageTransaction,
  { namespace, mount }: MountIn,
): Promise<void> {
  const { kind, path } = namedMount('secrets', mount.path);
  if (kind === 'secrets') refuseNameOfNamespace(storage, namespace, path);
  await requireFreePath(storage, namespace.uuid, kind, path);
  if (await isMountIdInUse(storage, namespace.uuid, hex(mount.uuid)))
    throw refused(
      'the original is still being erased, or has leases that could not be revoked; retry later, or use --as',
    );
}

/** Logins at a copy of an auth method get new entities, to which no second factor and no offboarding applies. */
async function refuseLosingIdentities(
  job: RestoreJob,
  { source, target, isSecond }: Copying,
): Promise<void> {
  if (!isSecond || job.selection.reviveRevoked) return;
  const { uuid } = (source.original ?? target).namespace;
  const refusal = (what: string) =>
    refused(
      `a copy of the auth method would ${what}; restore it in its place, or add --revive-revoked`,
    );
  using view = job.deps.core.storage.view();
  if (Object.keys(readRules(view, uuid)).length > 0) throw refusal('not ask for second factors');
  for await (const { value } of view.walk(identityArea(uuid, identityKind.entity), [])) {
    const { disabled, aliases = [] } = decodeRecord<Partial<EntityRecord>>(value);
    if (disabled && aliases.some(({ mount }) => mount.uuid === hex(source.mount.uuid)))
      throw refusal('let disabled people log in');
  }
}
