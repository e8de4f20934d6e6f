import { hex, type Payload, rethrowUnless, StrongroomError } from '../../../lib/index.ts';
import type { DeletionNote } from '../../deleted-items/deletion-notes.ts';
import { mountsOf } from '../../mounts/mount-at.ts';
import type { MountTable } from '../../mounts/mount-table.ts';
import { systemMount } from '../../mounts/record-kinds.ts';
import { revision, warnings } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { mountField, type SettingKind } from '../../plugin/settings/setting-kinds.ts';
import { mountedKind } from '../../records/lease-record.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { decodeRecord, systemKind } from '../../records/record-areas.ts';
import type { RecordArea } from '../../storage/storage.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { CallerRights } from '../../tokens/caller-rights.ts';
import { PolicyRefusal } from '../../tokens/policy-refusal.ts';
import { protectionOperations } from './protection-operations.ts';
import { fieldChanges, fieldName } from './recorded-values.ts';
import { rollbackRequest } from './rollback-request.ts';
import {
  type HistoryRecord,
  historyKind,
  historyOf,
  POLICY_KIND,
  type SettingVersion,
  versionInForce,
} from './setting-history.ts';
import { pathOf, readValues, type SettingRef, settingAt, settingOf } from './setting-ref.ts';
import { versionOperations } from './version-operations.ts';

export interface HistoryDeps {
  readonly storage: StorageAccess;
  readonly mounts: MountTable;
  readonly kinds: () => readonly SettingKind[];
  /** Returns the context in which the caller would read a setting. @throws PolicyRefusal if they may not. */
  asReader(c: ReadContext, setting: SettingRef): ReadContext;
}

/** Limits on one page: the histories that are read, and the text that is returned. */
const SETTINGS_MAX = 500;
const PAGE_CHARACTERS_MAX = 512 * 1024;

const path = {
  type: 'string',
  max: 2048,
  sensitive: true,
  about: 'The path at which the setting is read',
} as const;
const fieldChange = message('SettingFieldChange', {
  field: { type: 'string', about: "The field's name in the HTTP API" },
  before: { type: 'string', sensitive: true, about: 'Its previous value, as text' },
  after: { type: 'string', sensitive: true, about: 'Its new value, as text' },
});
// The audit log has each change from when it was made.
const changes = {
  type: { list: { message: fieldChange } },
  unaudited: true,
  about: 'The fields that differ',
} as const;
const identityTies = message('IdentityTies', {
  id: { type: 'string', about: 'Its id' },
  groupIds: { type: { list: 'string' }, about: 'The groups to which people had added it' },
  aliases: { type: 'map', sensitive: true, about: 'Their names, by the accessors of auth methods' },
});
const settingVersion = message('SettingVersion', {
  path,
  version: { type: 'uint32', about: 'Counts the changes of the setting, from 1' },
  action: {
    type: 'string',
    about: '"created", "changed", "deleted", or "oldest" if the previous version is unknown',
  },
  writtenAtMs: { type: 'uint64', httpUnset: 'null', about: 'When it was written; 0: unknown' },
  writtenBy: {
    type: 'string',
    about: "The author's entity, or the name of a token without one; empty: unknown",
  },
  entityId: { type: 'string', about: 'The id of that entity' },
  changes,
  credentials: { type: { list: 'string' }, about: 'The names of the credentials that were set' },
  ties: { type: { message: identityTies }, about: 'What a deleted entity or group had' },
});
const versions = {
  type: { list: { message: settingVersion } },
  unaudited: true,
  about: 'For each setting, the oldest first',
} as const;

/** The plug-in `config.*`. */
export function historyPlugin(deps: HistoryDeps): Plugin {
  return {
    kind: 'system',
    type: 'config',
    about: 'The history and protection of settings, such as roles, connections and policies.',
    forms: {
      putProtection: { title: 'Protection of settings' },
      putVaultVersion: { title: 'Reported version of Vault' },
    },
    operations: [
      history(deps),
      listChanges(deps),
      planRollback(deps),
      ...protectionOperations,
      ...versionOperations,
    ],
    records: { settingHistory: historyKind },
  };
}

function history(deps: HistoryDeps): Operation {
  return defineOperation({
    name: 'config.history',
    summary: 'Returns the latest versions of a setting with their authors, also after its deletion',
    pathTemplate: 'sys/config/history/{path}',
    capability: 'read',
    isReadAt: '{path}',
    request: {
      path,
      pluginVersion: {
        type: 'string',
        max: 128,
        inRules: { scope: 'unlisted' },
        about: 'For a registered plug-in: its version, if it has one',
      },
    },
    response: {
      revision,
      version: {
        type: 'uint32',
        about: "The current version, for `cas`; 0: the setting doesn't exist",
      },
      versions,
    },
    run: {
      kind: 'read',
      async handle(c, request) {
        const found = await historyAt(deps, c, request.path, request.pluginVersion);
        return { version: found.cas, versions: described(found) };
      },
    },
  });
}

function planRollback(deps: HistoryDeps): Operation {
  return defineOperation({
    name: 'config.planRollback',
    summary: 'Returns the request that would write an earlier version of a setting again',
    pathTemplate: 'sys/config/rollback/{path}',
    alsoAt: ['sys/config/history/{path}'],
    capability: 'read',
    isReadAt: '{path}',
    request: {
      path,
      version: { type: 'uint32', about: 'The version; 0: the previous one' },
      force: {
        type: 'bool',
        about:
          'Also if the write rotates a password, or creates an entity, group, mount or namespace with a new id',
      },
    },
    response: {
      revision,
      version: { type: 'uint32', about: 'The version that the request writes' },
      operation: { type: 'string', about: "The name of the setting's write" },
      request: {
        type: 'string',
        isJson: true,
        sensitive: true,
        about: "Its message in protobuf's JSON, with `cas`",
      },
      changes,
      warnings,
    },
    run: {
      kind: 'read',
      handle: async (c, request) =>
        rollbackRequest(await historyAt(deps, c, request.path), request),
    },
  });
}

function listChanges(deps: HistoryDeps): Operation {
  return defineOperation({
    name: 'config.listChanges',
    summary: "Lists the recorded versions of the namespace's settings that the caller may read",
    pathTemplate: 'sys/config/history',
    capability: 'read',
    request: {
      prefix: { ...path, about: 'Only settings whose path begins with this' },
      maxAgeMs: { type: 'uint64', about: 'Only versions of at most this age; 0: all' },
      from: {
        type: 'string',
        max: 256,
        sensitive: true,
        about: 'The `next` of the previous response',
      },
      deletions: {
        type: 'bool',
        about: 'Add secrets and keys as version 0: "deleted", "destroyed", "erased" or "purged"',
      },
    },
    response: {
      revision,
      versions,
      next: { type: 'string', sensitive: true, about: 'Empty after the last page' },
      warnings,
    },
    run: {
      kind: 'read',
      async handle(c, { prefix, maxAgeMs, from, deletions }) {
        const isWanted = (one: { readonly writtenAtMs: number }) =>
          maxAgeMs === 0 || one.writtenAtMs >= c.nowMs - maxAgeMs;
        const found = [];
        const gaps = new Set<string>();
        let count = 0;
        let characters = 0;
        const versionsOf = (setting: SettingRef) =>
          readHistory(deps, c, setting).then(described, (error: unknown) => {
            if (error instanceof PolicyRefusal) return;
            rethrowUnless(error, ['barrier.tampered']);
            gaps.add(`${pathOf(setting)} is damaged, so its history is left out`);
          });
        for await (const one of recordedSettings(deps, c, { prefix, from }, gaps)) {
          const own = one.setting ? await versionsOf(one.setting) : deletions && noted(c, one);
          // A page ends only at a setting that the caller may read, because the cursor would reveal its name.
          if (!own) continue;
          const shown = own.filter(isWanted);
          found.push(...shown);
          characters += JSON.stringify(shown).length;
          if (++count === SETTINGS_MAX || characters > PAGE_CHARACTERS_MAX)
            return { versions: found, next: one.cursor, warnings: [...gaps] };
        }
        return { versions: found, next: '', warnings: [...gaps] };
      },
    },
  });
}

/** The settings that have a stored history, ordered by area and then as in the store. */
async function* recordedSettings(
  deps: HistoryDeps,
  c: ReadContext,
  { prefix, from }: { prefix: string; from: string },
  gaps: Set<string>,
) {
  const kinds = new Map(deps.kinds().map((kind) => [kind.put.name, kind]));
  const system = systemMount(c.namespace.uuid);
  const areas = [
    { id: 'policies', mount: system, area: system.area(systemKind.policyHistory) },
    { id: 'system', mount: system, area: system.area(mountedKind.settingHistory) },
  ];
  for await (const mount of mountsOf(c.storage, c.namespace.uuid))
    if (mount.path.startsWith(prefix.slice(0, mount.path.length)))
      areas.push({ id: hex(mount.uuid), mount, area: mount.area(mountedKind.settingHistory) });
  const [firstId = '', after = ''] = from.split(/\/(.*)/);
  using view = deps.storage.aside().view();
  async function* reachable(area: RecordArea, last: readonly string[] | undefined) {
    try {
      yield* view.walkPast(area, [], last);
    } catch (error) {
      rethrowUnless(error, ['seal.wrap-unavailable']);
      gaps.add('Seal-wrapped mounts are left out, because no HSM can open them');
    }
  }
  for (const { id, mount, area } of areas.sort((a, b) => (a.id < b.id ? -1 : 1))) {
    if (id < firstId) continue;
    for await (const stored of reachable(area, id === firstId ? [after] : undefined)) {
      if (stored.value === undefined) continue;
      const [name] = stored.path;
      const record =
        id === 'policies'
          ? { kind: POLICY_KIND, target: { name } }
          : decodeRecord<HistoryRecord | DeletionNote>(stored.value);
      const cursor = `${id}/${name}`;
      if ('action' in record) {
        const at = mount === system ? record.path : `${mount.path}/${record.path}`;
        if (at.startsWith(prefix)) yield { note: record, mount, at, cursor };
        continue;
      }
      const kind = kinds.get(record.kind);
      const target: Payload = { ...record.target, ...(mount !== system && mountField(mount.path)) };
      if (kind && pathOf({ kind, target }).startsWith(prefix))
        yield { setting: { kind, target }, cursor };
    }
  }
}

/** Shows a note as a version, if the caller may read the key, or the metadata of the secret. */
function noted(c: ReadContext, found: { note: DeletionNote; mount: MountRef; at: string }) {
  const { note, mount, at } = found;
  const readAt = mount.type === 'kv' ? `${mount.path}/metadata/${note.path}` : at;
  if (!new CallerRights(c).may(readAt, 'read')) return undefined;
  const { action, writtenAtMs, author } = note;
  return [{ path: at, action, writtenAtMs, writtenBy: author.name, entityId: author.entityId }];
}

async function historyAt(deps: HistoryDeps, c: ReadContext, at: string, version = '') {
  const named = settingAt(deps.kinds(), at, deps.mounts.mountOf(c.namespace, at));
  if (named === undefined) {
    // Others must not learn which mounts exist.
    new CallerRights(c).demand(at, 'read');
    throw new StrongroomError(
      'config.not-found',
      'Cannot find the history: this is not the path of a setting',
    );
  }
  const target = named.kind.declared.alsoNamedBy ? { ...named.target, version } : named.target;
  const setting = await settingOf(deps.asReader(c, named), named.kind, target);
  return await readHistory(deps, c, setting ?? named);
}

async function readHistory(deps: HistoryDeps, c: ReadContext, setting: SettingRef) {
  const reader = deps.asReader(c, setting);
  const current = await readValues(reader, setting);
  const all = historyOf(reader, setting, current);
  const readable = all.filter(
    (one) => (current && one === all.at(-1)) || mayRead(reader, setting, one),
  );
  return { setting, current, versions: readable, cas: versionInForce(all) };
}

/** A name may have belonged to a group or entity that the caller is denied. */
export function mayRead(
  c: ReadContext,
  setting: SettingRef,
  { id }: Pick<SettingVersion, 'id'>,
): boolean {
  if (id === undefined) return true;
  try {
    const others = setting.kind.declared.renamed?.pathsOf(c, id);
    new CallerRights(c).demand(pathOf(setting), 'read', false, others);
    return true;
  } catch (error) {
    if (error instanceof PolicyRefusal) return false;
    throw error;
  }
}

function described({
  setting,
  versions: all,
}: {
  setting: SettingRef;
  versions: readonly SettingVersion[];
}) {
  return all.map(({ version, values, writtenAtMs, author, ties, credentials = [] }, at) => {
    const before = all[at - 1]?.values;
    const isOldest = at === 0 && (version > 1 || writtenAtMs === 0);
    const written = isOldest ? 'oldest' : before ? 'changed' : 'created';
    return {
      path: pathOf(setting),
      version,
      action: values === undefined ? 'deleted' : written,
      writtenAtMs,
      writtenBy: author?.name ?? '',
      entityId: author?.entityId ?? '',
      changes: values === undefined ? [] : fieldChanges(setting.kind, before, values),
      ...(ties && { ties }),
      credentials: credentials.map((name) => fieldName(setting.kind, name)),
    };
  });
}
