import { hasCode, hex, StrongroomError } from '../../../lib/index.ts';
import {
  encodeRecord,
  mountsOf,
  type NamespaceRef,
  type StorageTransaction,
  systemKind,
  waitingItem,
} from '../../../vault/index.ts';
import { systemMount } from '../../../vault/mounts/index.ts';
import {
  addNamespace,
  fullPath,
  namespacesWithin,
  readNamespace,
  requireAddable,
} from '../../../vault/namespaces/index.ts';
import { renewDefaultPoliciesAgain } from '../../../vault/policy-store/index.ts';
import { mountRef, systemArea } from '../../../vault/records/index.ts';
import { isCopiedOwn } from '../export/carried-records.ts';
import {
  type Copying,
  carryRevocations,
  copyKind,
  copyMountRecords,
  REVOCATIONS_UNKNOWN,
} from './copy-records.ts';
import { namespaceInBackup, type SourceMount, withOriginal } from './originals.ts';
import {
  isAuth,
  joined,
  lastSegment,
  type Outcome,
  pathIn,
  type RestoreJob,
  refused,
  type Steps,
} from './restore-job.ts';
import { carryFromBackup } from './restore-keys.ts';
import { copiedMountRecord, requireRightToMount, restoreInPlace } from './restore-mount.ts';
import { requireFullRights, requireNoGain } from './rights.ts';
import { Staging } from './staging.ts';
import { undelete } from './undelete.ts';

/** Restores a namespace and those inside it, one after the other, each before its children. */
export async function* restoreNamespace(job: RestoreJob): Steps {
  const { namespace, from, to } = job.selection;
  const home = job.context.inNamespace(namespace).namespace;
  const pathOf = (name: string) => fullPath(home, name.replace(/\/$/, '')).join('/');
  const newPath = pathOf(to || from);
  if (parentOf(job, newPath).isAbsent) throw refused('the namespace above it does not exist');
  requireRightToCreate(job, newPath);
  const top = namespaceInBackup(job, pathOf(from));
  for await (const source of namespacesWithin(job.source, top)) {
    const path = newPath + source.path.slice(top.path.length);
    requireRightToCreate(job, path);
    yield* path === source.path ? inPlace(job, source) : beside(job, source, path);
  }
}

async function* inPlace(job: RestoreJob, source: NamespaceRef): Steps {
  const id = hex(source.uuid);
  const renamed = job.deps.core.namespaces.byUuid(source.uuid)?.path;
  if (renamed !== undefined && renamed !== source.path)
    throw refused(`the namespace "${source.path}" is now "${renamed}"; use --as`);
  const { namespace } = job.context.inNamespace(source.path);
  if (namespace.movedTo !== undefined)
    throw refused(`the namespace "${source.path}" has moved to another cluster; use --as`);
  if (!namespace.isAbsent) return yield* merge(job, source, namespace);
  if (!job.hasNamespace(source.uuid)) return yield* create(job, source, source.path);
  const parent = parentOf(job, source.path);
  // Only in a preview is the parent still deleted.
  const waits =
    parent.isAbsent ||
    (await job.transact((storage) => waitingItem(storage, parent.uuid, 'namespace', id)));
  if (!waits) return yield* create(job, source, source.path);
  yield* undelete(job, parent, { id, path: lastSegment(source.path) });
  yield* merge(job, source, source);
}

async function* beside(job: RestoreJob, source: NamespaceRef, path: string): Steps {
  const present = await job.transact((storage) => readNamespace(storage, path.split('/')));
  if (present?.restoredFrom !== job.markOf(hex(source.uuid)))
    return yield* create(job, source, path);
  yield [{ result: 'left', path, detail: 'it was restored from this backup before' }];
}

async function* merge(job: RestoreJob, source: NamespaceRef, namespace: NamespaceRef): Steps {
  await requireFullRights(job, joined(namespace.path, 'identity'));
  const own = { namespace, mount: systemMount(namespace.uuid) };
  yield* carryFromBackup(job, ownRecords(job, source), own, {
    meanings: ['key'],
    only: isCopiedOwn,
  });
  for await (const mount of mountsOf(job.source, source.uuid)) {
    const path = pathIn({ namespace, mount });
    try {
      const found = await withOriginal(job, { namespace: source, mount }, namespace);
      if (isAuth(mount.path) && found.original?.isWaiting !== false)
        yield [
          { result: 'left', path, detail: 'it was disabled since; use "strongroom restore auth"' },
        ];
      else yield* restoreInPlace(job, found, namespace);
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      const { code, message: detail } = error;
      if (
        String(code) !== 'restore.refused' &&
        !hasCode(error, 'mount.in-use', 'auth.permission-denied')
      )
        throw error;
      yield [{ result: 'skipped', path, detail }];
    }
  }
  yield [
    {
      result: 'left',
      path: namespace.path,
      detail: 'its present policies and identities; use "strongroom restore setting" for each',
    },
  ];
}

/** The new namespace has another id and key than the old one, so none of the old tokens is valid in it. */
async function* create(job: RestoreJob, from: NamespaceRef, path: string): Steps {
  const { backend, namespacesBelowMax } = job.deps.core;
  const source = ownRecords(job, from);
  const uuid = job.context.random.bytes(from.uuid.length);
  const target = { namespace: { uuid, path }, mount: systemMount(uuid) };
  const staging = new Staging(job, { namespace: hex(uuid) });
  const copying = {
    source,
    target,
    staging,
    isSecond: path !== from.path || source.original !== undefined,
  };
  await requireFullRights(job, path);
  await requireNoGain(job, pathIn(source.original ?? source), path);
  await job.transact(async (storage) => {
    if (!parentOf(job, path).isAbsent)
      await requireAddable(storage, path.split('/'), namespacesBelowMax);
    staging.begin(storage);
  });
  if (job.selection.write) await backend.namespaceKeys.create(uuid);
  const mounts = yield* copyMounts(job, copying);
  yield* copyOwnRecords(job, copying);
  const { customMetadata = {}, profile } = readNamespace(job.source, from.path.split('/')) ?? {};
  const record = {
    uuid: hex(uuid),
    createdAtMs: job.context.nowMs,
    customMetadata,
    ...(!path.includes('/') && { profile }),
    restoredFrom: job.markOf(hex(from.uuid)),
  };
  await staging.finish(async (storage) => {
    requireRightToCreate(job, path);
    await addNamespace(storage, path.split('/'), record, namespacesBelowMax);
    renewDefaultPoliciesAgain(storage);
  });
  yield [{ result: job.done, path, detail: 'a new namespace' }, ...mounts];
}

/** @returns the results, which are true only once the namespace is served. */
async function* copyMounts(job: RestoreJob, own: Copying): Steps<readonly Outcome[]> {
  const { namespace } = own.target;
  const from = own.source.namespace;
  const outcomes: Outcome[] = [];
  for await (const mount of mountsOf(job.source, from.uuid)) {
    const source = await withOriginal(job, { namespace: from, mount });
    const path = pathIn({ namespace, mount });
    const isDisabled =
      isAuth(mount.path) &&
      own.source.original !== undefined &&
      source.original?.isWaiting !== false;
    if (isDisabled && !job.selection.reviveRevoked) {
      yield [{ result: 'left', path, detail: 'it was disabled since' }];
      continue;
    }
    requireRightToMount(job, namespace, mount);
    // An auth method keeps its id, because aliases name it.
    const record = copiedMountRecord(job, source, own.isSecond && !isAuth(mount.path));
    const target = { namespace, mount: mountRef(namespace.uuid, mount.path, record) };
    const count = yield* copyMountRecords(job, { ...own, source, target });
    const add = (storage: StorageTransaction) =>
      storage.put(
        systemArea(namespace.uuid, systemKind.mount),
        mount.path.split('/'),
        encodeRecord(record),
      );
    if (job.selection.write) await own.staging.transact(add);
    outcomes.push({ result: job.done, path, detail: `a new mount; records: ${count}` });
  }
  return outcomes;
}

/** Copies policies and identities. */
async function* copyOwnRecords(job: RestoreJob, copying: Copying): Steps {
  const { source, target } = copying;
  const isCopied = (kind: number, path: readonly string[] = []) =>
    kind !== systemKind.mount && isCopiedOwn(kind, path);
  for (const kind of job.goingBack.kindsOf(source.mount)) {
    if (!isCopied(kind.number) && kind.number !== systemKind.single) continue;
    yield* copyKind(job, copying, kind, (_, { path, value }) =>
      isCopied(kind.number, path) ? value : undefined,
    );
  }
  yield* carryRevocations(job, copying, (kind) => isCopied(kind));
  const path = pathIn(target);
  yield [{ result: 'left', path, detail: 'tokens, leases, approvals, syncs and managed keys' }];
  if (source.original === undefined)
    yield [{ result: 'warning', path, detail: REVOCATIONS_UNKNOWN }];
}

/** @throws StrongroomError `namespace.locked` if the original is locked. */
function ownRecords(job: RestoreJob, source: NamespaceRef): SourceMount {
  const mount = systemMount(source.uuid);
  const served = job.deps.core.namespaces.byUuid(source.uuid);
  job.guardIn(served ?? source);
  const original = { namespace: served ?? source, mount, isWaiting: served === undefined };
  return {
    namespace: source,
    mount,
    original: job.hasNamespace(source.uuid) ? original : undefined,
  };
}

function requireRightToCreate(job: RestoreJob, path: string): void {
  job.guardIn(parentOf(job, path)).requireRequest('namespace.create', { path: lastSegment(path) });
}

function parentOf(job: RestoreJob, path: string): NamespaceRef {
  return job.context.inNamespace(path.split('/').slice(0, -1).join('/')).namespace;
}
