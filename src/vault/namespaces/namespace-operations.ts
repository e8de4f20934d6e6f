import { fromHex, hasCode, hex, invalidRequest, StrongroomError } from '../../lib/index.ts';
import { quotedNames } from '../consents/words.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import { changeResponse } from '../mounts/mount-messages.ts';
import { removeQuotas } from '../mounts/moved-quotas.ts';
import {
  type EndOfNamespace,
  type IssuedByMounts,
  LEFT_WARNING,
  type LeftTo,
} from '../mounts/unmount.ts';
import {
  longPageFields,
  moreField,
  PAGE_LIMIT_MAX,
  pageOf,
  revision,
} from '../plugin/messages/common-fields.ts';
import type { ProcedureContext } from '../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../plugin/operations/operation.ts';
import { removedKeys } from '../plugin/settings/setting-kinds.ts';
import { isReserved } from '../policy/is-reserved.ts';
import { putDefaultPolicy } from '../policy-store/default-policy.ts';
import type { Caller } from '../records/caller.ts';
import type { DeletionKeeper } from '../records/deleted-item.ts';
import { type NamespaceRecord, withDefaultProfile } from '../records/namespace-record.ts';
import { encodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { isNameOfRoot, namespaceSegments } from '../storage/paths.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { changeOperations } from './change-operations.ts';
import { forwardings, leaving } from './moved-namespaces.ts';
import { type NamespaceDeletion, scheduleErasure, takeOutOfService } from './namespace-deletion.ts';
import { notFound } from './namespace-registry.ts';
import {
  checkedMetadata,
  describeNamespace,
  fullPath,
  listNamespaces,
  read,
  records,
  request,
  response,
} from './stored-namespaces.ts';

const UUID_BYTES = 16;
const ids = systemArea(ROOT_NAMESPACE, systemKind.namespaceId);

const listRequest = {
  ...longPageFields,
  after: { ...longPageFields.after, max: request.path.max, about: 'Start after this one' },
} as const satisfies MessageSpec;
const listResponse = {
  revision,
  namespaces: { type: { list: { message: response } }, about: 'Sorted' },
  more: moreField,
} as const satisfies MessageSpec;

const PATH = 'sys/namespaces/{path}';

const NOTHING_MADE = [
  'namespace.exists',
  'namespace.not-found',
  'namespace.too-many',
  'namespace.over-limit',
  'namespace.moving',
  'store.conflict',
] as const;

/** The operations that create, read, list and delete namespaces. */
export function namespaceOperations(
  backend: VaultBackend,
  deletion: NamespaceDeletion,
  namespacesBelowMax: number,
  issued: IssuedByMounts & Ending,
): readonly Operation[] {
  return [
    defineOperation({
      name: 'namespace.create',
      summary: 'Creates a namespace with its own key, policies and mounts',
      pathTemplate: PATH,
      capability: 'update',
      addsData: true,
      setting: {
        updatedBy: 'namespace.patch',
        resets(values, current) {
          const remove = removedKeys(values['customMetadata'], current['customMetadata']);
          return remove.length === 0 ? {} : { remove };
        },
      },
      request,
      response,
      run: {
        kind: 'procedure',
        handle: (context, { path, customMetadata }) =>
          create(backend, context, fullPath(context.namespace, path), {
            namespacesBelowMax,
            customMetadata: checkedMetadata(customMetadata),
          }),
      },
    }),
    defineOperation({
      name: 'namespace.get',
      summary: 'Shows a namespace',
      pathTemplate: PATH,
      capability: 'read',
      request,
      response,
      run: {
        kind: 'read',
        handle({ storage, namespace }, { path }) {
          const full = fullPath(namespace, path);
          const found = read(storage, full);
          if (found === undefined || found.deleting === true) throw notFound();
          return describeNamespace(full, found);
        },
      },
    }),
    defineOperation({
      name: 'namespace.list',
      summary: 'Lists the namespaces directly below this one',
      pathTemplate: 'sys/namespaces',
      capability: 'list',
      http: { keyedBy: 'path', isOneFolder: true },
      request: listRequest,
      response: listResponse,
      run: {
        kind: 'read',
        async handle({ storage, namespace }, { after, ...page }) {
          const above = namespaceSegments(namespace.path);
          // Responses contain paths from the root, and the last one is where the next page begins.
          const name = after.startsWith(`${namespace.path}/`)
            ? after.slice(namespace.path.length + 1)
            : after;
          return listNamespaces(storage, above, pageOf({ ...page, after: name }));
        },
      },
    }),
    defineOperation({
      name: 'namespace.delete',
      summary:
        'Deletes a namespace with everything in it; its key is destroyed after the waiting time',
      pathTemplate: PATH,
      capability: 'delete',
      request,
      response: changeResponse,
      async consent({ storage, namespace }, { path }) {
        const full = fullPath(namespace, path);
        const { uuid } = await requireEmpty(storage, full);
        return {
          effects: [`namespace-key:${uuid}`],
          terms: {
            grant: `The namespace ${quotedNames(full.join('/'))} is deleted.`,
            lifetime: 'Once it is purged, this cannot be undone.',
          },
          reachesNextRun: true,
          consequence: "The namespace's key is destroyed, and with it everything in the namespace.",
          facts: { path: full.join('/'), uuid },
        };
      },
      run: {
        kind: 'procedure',
        handle: (context, { path }) =>
          remove({ deletion, issued }, context, fullPath(context.namespace, path)),
      },
    }),
    ...changeOperations(),
  ];
}

/** Checks that a new namespace can have this path. @throws StrongroomError `namespace.exists`, `namespace.not-found` */
export async function requireFreeName(
  storage: StorageView,
  full: readonly string[],
): Promise<void> {
  if (read(storage, full) !== undefined) {
    throw new StrongroomError(
      'namespace.exists',
      'Cannot create the namespace: it already exists, or is still being deleted',
    );
  }
  const parent = full.slice(0, -1);
  const above = parent.length === 0 ? undefined : read(storage, parent);
  if (parent.length > 0 && (above === undefined || above.deleting === true)) throw notFound();
  if (above?.leaving !== undefined) throw leaving();
  await refuseNameOfMount(storage, above, full.at(-1) ?? '');
}

/** Rejects a namespace that has the name of a mount, because a policy rule for `name/...` would then apply to both. */
async function refuseNameOfMount(
  storage: StorageView,
  parent: NamespaceRecord | undefined,
  name: string,
): Promise<void> {
  const inUse = (why: string) =>
    new StrongroomError('namespace.exists', `Cannot create the namespace: ${why}`);
  if (isNameOfRoot(name)) throw inUse('"root" is reserved for the root namespace');
  if (isReserved(name))
    throw inUse('policies could not distinguish this name from paths of the vault itself');
  const uuid = parent === undefined ? ROOT_NAMESPACE : fromHex(parent.uuid);
  const mounts = systemArea(uuid, systemKind.mount);
  const below = await storage.list(mounts, [name], { limit: 1 });
  if (storage.get(mounts, [name]) !== undefined || below.names.length > 0) {
    throw inUse('an engine is mounted under this name, and policies could not tell them apart');
  }
}

/** Limits the namespaces of one tenant. Each takes space on the disks, which all tenants share. */
async function requireCapacity(
  storage: StorageView,
  [tenant = '', ...below]: readonly string[],
  max: number,
): Promise<void> {
  if (below.length === 0) return;
  const folders = [[tenant]];
  let count = 0;
  for (let folder = folders.pop(); folder !== undefined; folder = folders.pop()) {
    let after: string | undefined;
    for (let more = true; more; ) {
      const listing = await storage.list(records, folder, {
        ...(after === undefined ? {} : { after }),
        limit: PAGE_LIMIT_MAX,
      });
      for (const name of listing.names) {
        if (name.endsWith('/')) folders.push([...folder, name.slice(0, -1)]);
        else count++;
      }
      if (count >= max) throw tooMany(tenant, max);
      after = listing.names.at(-1);
      more = listing.more;
    }
  }
}

function tooMany(tenant: string, max: number): StrongroomError {
  return new StrongroomError(
    'namespace.too-many',
    `Cannot create the namespace: there are ${max} below "${tenant}", which is the limit (limits.namespacesBelowMax); delete some, or raise the limit on every voter`,
    { details: { max } },
  );
}

/** @throws StrongroomError like `requireFreeName`, and `namespace.too-many` */
export async function requireAddable(
  storage: StorageView,
  full: readonly string[],
  namespacesBelowMax: number,
): Promise<void> {
  await requireFreeName(storage, full);
  await requireCapacity(storage, full, namespacesBelowMax);
}

/** Gives a namespace its path. One that is undeleted, or restored with a profile, doesn't get the default one. @throws StrongroomError like `requireFreeName`, and `namespace.too-many` */
export async function addNamespace(
  storage: StorageTransaction,
  full: readonly string[],
  record: NamespaceRecord,
  namespacesBelowMax = Number.POSITIVE_INFINITY,
): Promise<void> {
  await requireAddable(storage, full, namespacesBelowMax);
  if (storage.has(ids, [record.uuid]))
    throw invalidRequest('Cannot add the namespace: a restore has already brought it back');
  const isNew = record.incarnation === undefined && record.profile === undefined;
  storage.put(
    records,
    full,
    encodeRecord(isNew ? withDefaultProfile(storage, full, record) : record),
  );
  storage.put(ids, [record.uuid], encodeRecord({ path: full.join('/') }));
  storage.delete(forwardings, full);
}

async function create(
  backend: VaultBackend,
  context: ProcedureContext,
  full: readonly string[],
  {
    namespacesBelowMax,
    customMetadata,
  }: {
    readonly namespacesBelowMax: number;
    readonly customMetadata: Readonly<Record<string, string>>;
  },
) {
  const uuid = context.random.bytes(UUID_BYTES);
  const check = async (storage: StorageView) => {
    await requireFreeName(storage, full);
    await requireCapacity(storage, full, namespacesBelowMax);
  };
  // The first check runs before a key is created, so that a request for an existing name costs nothing.
  await context.transact(check);
  await backend.namespaceKeys.create(uuid);
  const record: NamespaceRecord = { uuid: hex(uuid), createdAtMs: context.nowMs, customMetadata };
  const answer = describeNamespace(full, record);
  try {
    await context.transact(
      async (storage) => {
        await addNamespace(storage, full, record, namespacesBelowMax);
        putDefaultPolicy(storage, uuid);
      },
      { answer: () => answer },
    );
  } catch (error) {
    // The key is destroyed only if it is certain that no namespace was created. A namespace without its key would be
    // lost, while a spare key costs a few bytes.
    if (hasCode(error, ...NOTHING_MADE)) {
      await backend.namespaceKeys.destroy(uuid);
    }
    throw error;
  }
  return answer;
}

interface Ending {
  readonly deletedItems: DeletionKeeper;
  readonly namespaceEnds?: EndOfNamespace | undefined;
}

/** How often leases that were issued in the meantime are also revoked, before the caller has to retry. */
const ROUNDS_MAX = 5;

async function remove(
  {
    deletion,
    issued,
  }: { readonly deletion: NamespaceDeletion; readonly issued: IssuedByMounts & Ending },
  context: ProcedureContext,
  full: readonly string[],
) {
  let isLeft = false;
  const answer = () => (isLeft ? { warnings: [LEFT_WARNING] } : {});
  for (let round = 1; ; round++) {
    // Leases are revoked while the namespace still works and its key exists.
    const { result: found } = await context.transact((storage) => requireEmpty(storage, full));
    const parent = full.slice(0, -1);
    const { result: above } = await context.transact((storage) =>
      parent.length === 0 ? undefined : read(storage, parent),
    );
    const namespace = above === undefined ? ROOT_NAMESPACE : fromHex(above.uuid);
    const left = { namespace, name: full.at(-1) ?? '' };
    if (await unlessKeyless(found, () => issued.revokeAll(context, fromHex(found.uuid), left)))
      isLeft = true;
    try {
      // From here on, requests in the namespace are refused, and a retry gets the stored response.
      const { result: uuid } = await context.transact(
        (tx) => mark(tx, context.caller, issued, full, left),
        {
          answer,
        },
      );
      if (uuid !== undefined) await deletion.finish(uuid, full.join('/'));
      return answer();
    } catch (error) {
      if (round === ROUNDS_MAX || !hasCode(error, 'lease.not-ended')) throw error;
    }
  }
}

/** A namespace that has lost its key fails every backup, so it must be possible to delete it. */
async function unlessKeyless<T>(
  { uuid }: NamespaceRecord,
  work: () => Promise<T>,
): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    if (hasCode(error, 'barrier.no-namespace-key') && error.details['namespace'] === uuid)
      return undefined;
    throw error;
  }
}

async function requireEmpty(
  storage: StorageView,
  full: readonly string[],
): Promise<NamespaceRecord> {
  const found = read(storage, full);
  if (found === undefined) throw notFound();
  if (found.leaving !== undefined) throw leaving();
  const below = await storage.list(records, full, { limit: 1 });
  if (below.names.length === 0) return found;
  throw new StrongroomError(
    'namespace.not-empty',
    'Cannot delete the namespace: there are namespaces inside it, delete those first',
  );
}

/** Lets a namespace wait, or marks it as being deleted. @returns its id, if it is to be erased now. */
async function mark(
  storage: StorageTransaction,
  caller: Caller,
  issued: IssuedByMounts & Ending,
  full: readonly string[],
  above: LeftTo,
): Promise<string | undefined> {
  const found = await requireEmpty(storage, full);
  const hasKey = await unlessKeyless(found, async () => {
    await issued.requireNone(storage, fromHex(found.uuid));
    return true;
  });
  await unlessKeyless(
    found,
    async () => await issued.namespaceEnds?.(storage, fromHex(found.uuid), above),
  );
  // The next tenant with this name must not be redirected to where parts of this one have moved.
  for await (const { path } of storage.walk(forwardings, full)) storage.delete(forwardings, path);
  const quotas = removeQuotas(storage, caller, full.join('/'), '');
  const { deletedItems } = issued;
  if (hasKey && found.deleting !== true && deletedItems.waitingMs(storage) > 0) {
    takeOutOfService(storage, full, found.uuid);
    storage.declare(`namespace-key:${found.uuid}`);
    const isConsented = deletedItems.isDualControlOn;
    const deletion = { id: found.uuid, path: above.name, hasKeys: true, isConsented };
    deletedItems.add(storage, above.namespace, {
      ...deletion,
      type: 'namespace',
      namespace: found,
      quotas,
    });
    return undefined;
  }
  storage.put(records, full, encodeRecord({ ...found, deleting: true }));
  scheduleErasure(storage, found.uuid, full.join('/'));
  return found.uuid;
}
