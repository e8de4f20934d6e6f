import { exactDurationText, invalidRequest } from '../../lib/index.ts';
import { quotedNames } from '../consents/words.ts';
import {
  WAITING_MS_DEFAULT,
  WAITING_MS_MAX,
  waitingSetting,
  waitingTimeMs,
} from '../going-back/waiting-time.ts';
import { kindOfPath } from '../mounts/mount-path.ts';
import { systemMount } from '../mounts/record-kinds.ts';
import { namespacesWithin } from '../namespaces/namespaces-within.ts';
import { asDuty } from '../plugin/hooks/duty-context.ts';
import { pageFields, pageOf, revision, warnings } from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';
import {
  type ProcedureContext,
  type ReadContext,
  type WriteContext,
} from '../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import type { GuardedAction } from '../plugin/operations/guarded-action.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { steeringFields } from '../plugin/settings/setting-fields.ts';
import { type DeletedItem, itemArea, itemPath } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemKind } from '../records/record-areas.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageView } from '../storage/storage.ts';
import { CallerRights } from '../tokens/caller-rights.ts';
import { deletedKeyRule } from './carried-keys.ts';
import type { DeletedDeps } from './deleted-deps.ts';
import { undeleteSetting } from './deleted-settings.ts';
import { noteDeletion } from './deletion-notes.ts';
import {
  allItems,
  bare,
  findItem,
  hasPath,
  isVisible,
  policyPathOf,
  requireWaiting,
} from './find-items.ts';
import { beginPurge, finishPurge, itemDue, purgeEffect } from './purge.ts';
import { undeleteMount, undeleteNamespace } from './undelete.ts';
import { undeleteKeys } from './undelete-keys.ts';

const PURGED_AT_ONCE_MAX = 200;
const WRITE_MS = 30_000;
const NAME_BYTES_MAX = 2048;

const COPIES_REMAIN =
  'A state that a restore has replaced may hold a copy, until that is purged too';

const deletedItem = message('DeletedItem', {
  id: { type: 'string', about: 'Identifies the item' },
  type: {
    type: 'string',
    about: '"engine", "auth", "namespace", "key", "setting", or "state" from before a restore',
  },
  namespace: { type: 'string', about: 'The namespace that contained it; empty: the root' },
  path: {
    type: 'string',
    sensitive: true,
    about: 'Its last path; for several keys, the shared part',
  },
  description: { type: 'string', sensitive: true, about: 'For people, such as "transit key"' },
  deletedAtMs: { type: 'uint64', about: 'When it was deleted' },
  purgeAtMs: { type: 'uint64', about: 'When it is purged, at the earliest' },
  needsConsent: { type: 'bool', about: 'It stays until the custodians consent to its purge' },
  deletedBy: { type: 'string', about: 'As `writtenBy` in a history of settings' },
  entityId: { type: 'string', about: 'The id of that entity' },
});
const items = {
  type: { list: { message: deletedItem } },
  about: 'In no particular order',
} as const;

/** The plug-in `deleted.*`. */
export function deletedPlugin(deps: DeletedDeps): Plugin {
  const countTime = async () => {
    const signal = AbortSignal.timeout(WRITE_MS);
    await deps.runner.run((storage) => deps.deletedItems.runningTime.advance(storage), { signal });
  };
  return {
    kind: 'system',
    type: 'deleted',
    about:
      'Deleted engines, auth methods, namespaces, keys, roles and groups, which wait until they are purged.',
    forms: { putConfig: { title: 'Waiting time of deleted items' } },
    actions: ['undelete', 'purge'],
    operations: [list(deps), listOverdue(deps), undelete(deps), purge(deps), ...config(deps)],
    duties: [{ name: 'running-time', run: countTime }],
    records: {
      deletedKey: {
        number: mountedKind.deletedKey,
        inRestore: { key: deletedKeyRule(deps.goingBack) },
      },
      deletedSetting: {
        number: systemKind.deletedSetting,
        inRestore: 'data',
        ended: (c, _path, value) => itemDue(deps, c, decodeRecord<DeletedItem>(value)),
      },
      deletedItem: {
        number: systemKind.deletedItem,
        // An entry is carried with the first key or mirror of its item.
        inRestore: { partOf: systemKind.mount },
        ended: (c, _path, value) => itemDue(deps, c, decodeRecord<DeletedItem>(value)),
      },
    },
  };
}

function list(deps: DeletedDeps): Operation {
  return defineOperation({
    name: 'deleted.list',
    summary: "Lists the namespace's deleted items that the caller may see",
    pathTemplate: 'sys/deleted/items',
    capability: 'read',
    request: {
      path: {
        type: 'string',
        max: NAME_BYTES_MAX,
        sensitive: true,
        about: 'Only items with this path',
      },
      from: {
        type: 'string',
        max: 128,
        sensitive: true,
        about: 'The `next` of the previous response',
      },
      limit: pageFields.limit,
      settings: { type: 'bool', about: 'Also list roles and groups' },
    },
    response: { revision, items, next: { type: 'string', about: 'Empty after the last page' } },
    run: {
      kind: 'read',
      async handle(c, { path, from, settings, ...page }) {
        const { limit } = pageOf({ ...page, after: '' });
        const rights = new CallerRights(c);
        const after = from === '' ? undefined : pathSegments(from, 'from');
        const found = [];
        for await (const item of allItems(deps.storage, c.namespace.uuid, after)) {
          // Settings come last.
          if (item.type === 'setting' && !settings) break;
          if ((path !== '' && !hasPath(item, path)) || !isVisible(rights, item)) continue;
          found.push(described(deps, c.namespace, item));
          if (found.length === limit) return { items: found, next: itemPath(item).join('/') };
        }
        return { items: found, next: '' };
      },
    },
  });
}

function listOverdue(deps: DeletedDeps): Operation {
  return defineOperation({
    name: 'deleted.listOverdue',
    summary: 'Lists the items of all namespaces whose purge only waits for the custodians',
    pathTemplate: 'sys/deleted/overdue',
    capability: 'read',
    rootNamespaceOnly: true,
    request: {},
    response: { revision, items, more: { type: 'bool', about: 'Further items are overdue' } },
    run: {
      kind: 'read',
      async handle(c) {
        if (!deps.deletedItems.isDualControlOn) return { items: [], more: false };
        const found = [];
        for await (const namespace of namespacesWithin(c.storage, c.namespace))
          for await (const item of allItems(deps.storage, namespace.uuid)) {
            if (item.purgeAtMs > c.nowMs || !deps.deletedItems.awaitsConsent(item)) continue;
            if (found.length === PURGED_AT_ONCE_MAX) return { items: found, more: true };
            const isShown = isVisible(
              new CallerRights({ caller: c.caller, namespace, wrapMs: c.wrapMs }),
              item,
            );
            found.push({
              ...described(deps, namespace, item),
              ...(!isShown && { path: '', description: item.type, deletedBy: '', entityId: '' }),
            });
          }
        return { items: found, more: false };
      },
    },
  });
}

function undelete(deps: DeletedDeps): Operation {
  return defineOperation({
    name: 'deleted.undelete',
    summary: 'Brings back a deleted item; its tokens and leases stay revoked',
    pathTemplate: 'sys/deleted/undelete',
    capability: 'update',
    request: {
      item: {
        type: 'string',
        max: NAME_BYTES_MAX,
        about: 'Its id, or its old path if that is unique',
      },
      as: {
        type: 'string',
        max: 1024,
        about: 'Another path for a mount, or name for a namespace or key',
      },
      withoutTies: {
        type: 'bool',
        about: 'A group returns without its alias and its parent groups',
      },
    },
    response: { revision, path: { type: 'string', about: 'Its path now' }, warnings },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const item = await findItem(deps.storage, c, request.item);
        const name = bare(request.as);
        if (item.type === 'mount') return await undeleteMount(deps, c, item, name);
        if (item.type === 'state')
          throw invalidRequest(
            `Cannot undelete a whole state. "strongroom operator snapshot carry-forward ${item.id}" brings back its keys, and "take-back" all of it`,
          );
        if (item.type === 'setting')
          return await undeleteSetting(deps, c, item, { ...request, name });
        if (item.type === 'key') return await undeleteKeys(deps, c, item, name);
        return await undeleteNamespace(deps, c, item, name);
      },
    },
  });
}

function purge(deps: DeletedDeps): Operation {
  const findAll = async (c: ReadContext | ProcedureContext, names: readonly string[]) => {
    if (names.length === 0) throw invalidRequest('Cannot purge: "items" names nothing');
    const found = new Map<string, DeletedItem>();
    for (const name of new Set(names)) {
      const item = await findItem(deps.storage, c, name);
      new CallerRights(c).demand(policyPathOf(item), item.type === 'state' ? 'update' : 'delete');
      found.set(item.id, item);
    }
    return [...found.values()];
  };
  return defineOperation({
    name: 'deleted.purge',
    summary: 'Destroys deleted items now',
    pathTemplate: 'sys/deleted/purge',
    capability: 'update',
    onlyRemoves: true,
    needsSudo: () => true,
    request: {
      items: {
        type: { list: 'string' },
        max: PURGED_AT_ONCE_MAX,
        itemMax: NAME_BYTES_MAX,
        about: 'Their ids, or their old paths if those are unique',
      },
    },
    response: { revision, warnings },
    async consent(c, request) {
      const guarded = (await findAll(c, request.items)).filter(({ hasKeys }) => hasKeys);
      if (guarded.length === 0) return undefined;
      const line = (item: DeletedItem) =>
        `${descriptionOf(item)} ${item.path} (${item.id}), deleted ${new Date(item.deletedAtMs).toISOString()}`;
      return {
        effects: guarded.map(purgeEffect),
        terms: {
          grant: `The deleted items ${quotedNames(...guarded.map(({ path }) => path))} in namespace ${quotedNames(c.namespace.path || 'root')} are destroyed now.`,
          lifetime: 'This cannot be undone.',
        },
        consequence: 'The keys are destroyed, and all that they have encrypted is lost.',
        facts: { namespace: c.namespace.path || 'root', destroyed: guarded.map(line) },
      };
    },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const found = await findAll(c, request.items);
        const { caller, nowMs } = c;
        const noted = { caller, nowMs, mount: systemMount(c.namespace.uuid) };
        await c.transact(
          (storage) => {
            for (const item of found) {
              requireWaiting(storage, c.namespace.uuid, item);
              beginPurge(storage, c.namespace.uuid, item, 'request');
              if (item.type === 'key') noteDeletion({ ...noted, storage }, item.path, 'purged');
            }
          },
          { answer: () => ({}) },
        );
        for (const item of found) await finishPurge(deps, asDuty(c, undefined), item);
        using view = deps.storage.view();
        const states = await view.list(itemArea(ROOT_NAMESPACE), ['state'], { limit: 1 });
        return states.names.length === 0 ? {} : { warnings: [COPIES_REMAIN] };
      },
    },
  });
}

function config(deps: DeletedDeps): readonly Operation[] {
  const pathTemplate = 'sys/deleted/config';
  const time = {
    type: 'uint64',
    about: 'How long deletions wait; 0: they are final',
  } as const;
  return [
    defineOperation({
      name: 'deleted.getConfig',
      summary: 'Shows how long deletions wait in this cluster',
      pathTemplate,
      capability: 'read',
      request: {},
      response: {
        revision,
        waitingTimeMs: time,
      },
      run: {
        kind: 'read',
        handle: ({ storage }) => ({ waitingTimeMs: deps.deletedItems.waitingMs(storage) }),
      },
    }),
    defineOperation({
      name: 'deleted.putConfig',
      summary: 'Sets how long later deletions wait',
      pathTemplate,
      capability: 'update',
      needsSudo: () => true,
      rootNamespaceOnly: true,
      setting: { defaults: { waitingTimeMs: WAITING_MS_DEFAULT } },
      request: { waitingTimeMs: { ...time, max: WAITING_MS_MAX, optional: true } },
      response: { revision, waitingTimeMs: time, warnings },
      consent: ({ storage }, request) => shortening(storage, request.waitingTimeMs),
      run: {
        kind: 'write',
        handle(c, { waitingTimeMs: waitingMs }) {
          if (waitingMs === undefined)
            throw invalidRequest('Invalid request: the waiting time is missing');
          setWaitingTime(c, waitingMs);
          const effective = { waitingTimeMs: deps.deletedItems.waitingMs(c.storage) };
          if (effective.waitingTimeMs === waitingMs) return effective;
          return {
            ...effective,
            warnings: ['While dual control is on, deletions still wait for seven days'],
          };
        },
      },
    }),
    defineOperation({
      name: 'deleted.resetConfig',
      summary: 'Lets later deletions wait for seven days, which is the default',
      pathTemplate,
      capability: 'delete',
      needsSudo: () => true,
      rootNamespaceOnly: true,
      request: steeringFields,
      response: { revision },
      run: {
        kind: 'write',
        handle(c) {
          c.secrets.requireRequest('deleted.putConfig', { waitingTimeMs: WAITING_MS_DEFAULT });
          setWaitingTime(c, WAITING_MS_DEFAULT);
          return {};
        },
      },
    }),
  ];
}

function setWaitingTime({ storage }: WriteContext, waitingMs: number): void {
  if (shortening(storage, waitingMs)) storage.declare('protection');
  waitingSetting.put(storage, { waitingMs });
}

/** Undefined unless the time gets shorter, and less than the default. Under dual control, 0 means the default. */
function shortening(storage: StorageView, waitingMs = 0): GuardedAction | undefined {
  if (waitingMs === 0 || waitingMs >= Math.min(WAITING_MS_DEFAULT, waitingTimeMs(storage, true)))
    return undefined;
  return {
    effects: ['protection'],
    terms: {
      grant: `Deleted items without keys are destroyed after ${exactDurationText(waitingMs)}, in all namespaces.`,
      lifetime: 'This lasts until an administrator sets a longer time.',
    },
    consequence: 'There is less time to notice a wrong deletion, and to undo it.',
    reachesNextRun: true,
  };
}

function described({ deletedItems }: DeletedDeps, namespace: NamespaceRef, item: DeletedItem) {
  const { id, path, deletedAtMs, purgeAtMs } = item;
  const typeOfMount = kindOfPath(path) === 'auth' ? 'auth' : 'engine';
  return {
    id,
    type: item.type === 'mount' ? typeOfMount : item.type,
    namespace: namespace.path,
    path,
    description: descriptionOf(item),
    deletedAtMs,
    purgeAtMs,
    needsConsent: deletedItems.awaitsConsent(item),
    deletedBy: item.author?.name ?? '',
    entityId: item.author?.entityId ?? '',
  };
}

function descriptionOf(item: DeletedItem): string {
  if (item.type === 'state') return 'replaced state';
  if (item.type === 'namespace') return 'namespace';
  if (item.type === 'setting') return item.noun;
  if (item.type === 'key' && item.count > 1) return `${item.count} ${item.noun}s`;
  if (item.type === 'key')
    return item.path.endsWith(item.name) ? item.noun : `${item.noun} ${item.name}`;
  const { type, plugin } = item.mount;
  return `${plugin?.name ?? type} ${kindOfPath(item.path) === 'auth' ? 'auth method' : 'engine'}`;
}
