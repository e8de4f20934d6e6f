import { newUuid } from '../../../lib/index.ts';
import { dropGroupAliasIndex } from '../../identity/drop-group.ts';
import {
  groupIdOfAlias,
  groupIdOfAliasId,
  newGroupRecord,
  putGroup,
  putGroupAliasIndex,
  readGroup,
} from '../../identity/groups.ts';
import {
  type GroupAlias,
  type GroupRecord,
  identityArea,
  identityKind,
} from '../../identity/identity-records.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import { pageOfItems } from '../../plugin/messages/page-of-items.ts';
import type { ReadContext, WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { type Setting } from '../../plugin/settings/setting.ts';
import * as messages from './identity-messages.ts';
import { invalid, notFound, requireRightTo } from './identity-settings.ts';
import { mountOfAccessor } from './mount-of-accessor.ts';

const PATH = 'identity/group-alias';
const REPLACED =
  'A group has one alias, so its previous alias was deleted, with the memberships that came from it';

const setting: Setting = {
  readBy: 'identity.getGroupAlias',
  listedBy: 'identity.listGroupAliases',
  deletedBy: 'identity.deleteGroupAlias',
  alsoChangedBy: ['identity.putGroupAliasById'],
  identifiedBy: ['mountAccessor', 'name'],
  transient: ['id', 'customMetadata'],
  refersTo: { canonicalId: 'identity.putGroupByName', mountAccessor: 'namespace.enableAuth' },
  writtenAs: ({ groupId }) => ({ canonicalId: groupId }),
  async targetOf(c, request: MessageOf<typeof messages.putAliasRequest>) {
    const id = request.id || ('name' in request && (await idOfName(c, request)));
    return id ? { id } : undefined;
  },
};

/** Operations on group aliases, the names of groups in auth methods. */
export function groupAliasOperations(): readonly Operation[] {
  const put = (name: string, pathTemplate: string, about: string) =>
    defineOperation({
      name,
      summary: `Creates or changes the alias of a group${about}`,
      pathTemplate,
      alsoAt: [PATH, `${PATH}/id/{id}`],
      capability: 'update',
      addsData: true,
      setting: pathTemplate === PATH ? setting : undefined,
      request: messages.putAliasRequest,
      response: messages.madeAlias,
      run: { kind: 'write', handle: (c, request) => putAlias(c, request) },
    });
  return [
    put('identity.putGroupAlias', PATH, ''),
    put('identity.putGroupAliasById', `${PATH}/id/{id}`, ', by id'),
    defineOperation({
      name: 'identity.getGroupAlias',
      summary: 'Shows the alias of a group',
      pathTemplate: `${PATH}/id/{id}`,
      capability: 'read',
      request: messages.byId,
      response: messages.groupAlias,
      run: {
        kind: 'read',
        handle(c, { id }) {
          const group = groupOfAliasId(c, id);
          if (group?.alias === undefined) throw notFound();
          return describeGroupAlias(group.alias, group.id);
        },
      },
    }),
    defineOperation({
      name: 'identity.deleteGroupAlias',
      summary: 'Deletes the alias of a group, which disconnects it from its auth method',
      pathTemplate: `${PATH}/id/{id}`,
      capability: 'delete',
      request: messages.byId,
      response: messages.change,
      run: {
        kind: 'write',
        handle(c, { id }) {
          const group = groupOfAliasId(c, id);
          if (group?.alias === undefined) return {};
          dropGroupAliasIndex(c.storage, c.namespace.uuid, group.alias);
          const { alias: _, ...rest } = group;
          putGroup(c.storage, c.namespace.uuid, { ...rest, updatedAtMs: c.nowMs }, group);
          return {};
        },
      },
    }),
    defineOperation({
      name: 'identity.listGroupAliases',
      summary: 'Lists the aliases of groups',
      pathTemplate: `${PATH}/id`,
      capability: 'list',
      request: messages.listRequest,
      response: messages.listResponse,
      run: {
        kind: 'read',
        handle(c, request) {
          const area = identityArea(c.namespace.uuid, identityKind.groupAlias);
          return pageOfItems(c.storage, area, request, (key) => {
            const group = groupOfAliasId(c, key);
            if (group?.alias === undefined) return undefined;
            return {
              ...messages.listedItem(key, group.alias, [group.alias]),
              canonicalId: group.id,
            };
          });
        },
      },
    }),
  ];
}

async function idOfName(c: ReadContext, request: MessageOf<typeof messages.putAliasRequest>) {
  const name = request.name.trim();
  if (request.mountAccessor === '' || name === '') return undefined;
  const mount = await mountOfAccessor(c.storage, c.namespace, request.mountAccessor);
  const holder = groupIdOfAlias(c.storage, c.namespace.uuid, mount.uuid, name);
  return holder && readGroup(c.storage, c.namespace.uuid, holder)?.alias?.id;
}

async function putAlias(c: WriteContext, request: MessageOf<typeof messages.putAliasRequest>) {
  const { storage, nowMs, random } = c;
  const namespace = c.namespace.uuid;
  const byId = request.id === '' ? undefined : groupOfAliasId(c, request.id);
  if (request.id !== '' && byId === undefined) throw invalid('invalid alias ID provided');
  const known = byId?.alias;
  if (known === undefined && (request.name === '' || request.mountAccessor === ''))
    throw invalid("'id' or 'mount_accessor' and 'name' must be provided");
  const mount =
    known !== undefined && request.mountAccessor === ''
      ? known.mount
      : await mountOfAccessor(storage, c.namespace, request.mountAccessor);
  const name = request.name === '' ? (known?.name ?? '') : request.name.trim();
  if (name === '') throw invalid('the name of an alias is empty');
  const holder = groupIdOfAlias(storage, namespace, mount.uuid, name);
  const byName = holder === undefined ? undefined : readGroup(storage, namespace, holder);
  if (byId !== undefined && byName !== undefined && byName.id !== byId.id)
    throw invalid('alias with combination of mount accessor and name already exists');
  const before = byId ?? byName;
  const group = ownerOf(c, request.canonicalId, before);
  if (group.type !== 'external') throw invalid('alias can only be set on an external group');
  // Everybody that the auth method reports as a member gets the group's rights.
  const isNew = before === undefined && request.canonicalId === '';
  if (!isNew) requireRightTo(c, [group.id, before?.id ?? group.id], 'group', before?.alias?.id);
  const alias: GroupAlias = {
    id: before?.alias?.id ?? newUuid(random),
    name,
    mount,
    createdAtMs: before?.alias?.createdAtMs ?? nowMs,
    updatedAtMs: nowMs,
  };
  if (before?.alias !== undefined) dropGroupAliasIndex(storage, namespace, before.alias);
  if (before !== undefined && before.id !== group.id) {
    const { alias: _, ...rest } = before;
    putGroup(storage, namespace, rest, before);
  }
  // A group has one alias, so the previous one ends, and with it the memberships that came from it.
  if (group.alias !== undefined) dropGroupAliasIndex(storage, namespace, group.alias);
  putGroupAliasIndex(storage, namespace, alias, group.id);
  const changed = { ...group, alias, changes: group.changes + 1, updatedAtMs: nowMs };
  putGroup(storage, namespace, changed, readGroup(storage, namespace, group.id));
  const isReplaced = group.alias !== undefined && group.alias.id !== alias.id;
  return { id: alias.id, canonicalId: group.id, ...(isReplaced && { warnings: [REPLACED] }) };
}

/** Returns the group for an alias: the requested one, the present one, or a new one. */
function ownerOf(c: WriteContext, wanted: string, before: GroupRecord | undefined): GroupRecord {
  if (wanted === '') return before ?? newGroupRecord(c.random, c.nowMs, 'external');
  const found = readGroup(c.storage, c.namespace.uuid, wanted);
  if (found === undefined) throw invalid("invalid group ID given in 'canonical_id'");
  return found;
}

export function groupOfAliasId(c: ReadContext, id: string): GroupRecord | undefined {
  const owner = groupIdOfAliasId(c.storage, c.namespace.uuid, id);
  return owner === undefined ? undefined : readGroup(c.storage, c.namespace.uuid, owner);
}

export function describeGroupAlias({ mount, ...alias }: GroupAlias, groupId: string) {
  return {
    ...alias,
    groupId,
    mountAccessor: mount.accessor,
    mountPath: mount.path,
    mountType: mount.type,
  };
}
