import { inSlices } from '../../../lib/index.ts';
import { dropGroup } from '../../identity/drop-group.ts';
import { membersOf, setMembers, withMemberGroupsInSteps } from '../../identity/group-members.ts';
import { groupIdOfName, newGroupRecord, putGroup, readGroup } from '../../identity/groups.ts';
import { type GroupRecord, identityKind } from '../../identity/identity-records.ts';
import { requireOuterCapacity, withOuterMembers } from '../../identity/outer-members.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import type { ReadContext, WriteContext } from '../../plugin/operations/contexts.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import { text } from '../../plugin/operations/path-template.ts';
import { requesterOf } from '../../plugin/operations/requester.ts';
import { describeGroupAlias } from './group-alias-operations.ts';
import { groupUndelete, reclaimedId } from './group-undelete.ts';
import * as messages from './identity-messages.ts';
import { identityOperations } from './identity-operations.ts';
import { checkIdentityName, invalid, settingsOf } from './identity-settings.ts';
import { namespaceId } from './namespace-id.ts';
import { splitMembers } from './split-members.ts';

const LISTED_MEMBERS_MAX = 10_000;
const TAKEN =
  'A group with this name already existed, and its members were replaced. Send cas=0 to only create one';

/** Operations on groups, whose members are entities and other groups, of their own namespace or of one above. */
export function groupOperations(): readonly Operation[] {
  return identityOperations<GroupRecord, typeof messages.putGroupRequest>({
    what: 'Group',
    all: 'Groups',
    path: 'identity/group',
    summaries: {
      put: 'Creates a group, or changes the given settings',
      get: 'Shows a group with its members',
      delete: 'Deletes a group; its members lose its policies',
      list: 'Lists the groups by id or name',
    },
    request: messages.putGroupRequest,
    writeResponse: messages.made,
    readResponse: messages.group,
    setting: {
      omitsUnset: true,
      undelete: groupUndelete,
      defaults: { type: 'internal' },
      refersTo: {
        memberEntityIds: 'identity.putEntityByName',
        memberGroupIds: 'identity.putGroupByName',
      },
      read({ storage, namespace: { uuid } }, { id, name }) {
        const known = text(id) || groupIdOfName(storage, uuid, text(name));
        const group = known === undefined ? undefined : readGroup(storage, uuid, known);
        return group?.type === 'external' ? { ...group } : undefined;
      },
      writtenAs({ type, memberEntityIds }) {
        // Logins decide the members of an external group.
        if (type === 'external') return { memberEntityIds: [], memberGroupIds: [] };
        // Writing a truncated list back would remove the other members.
        const isTruncated =
          Array.isArray(memberEntityIds) && memberEntityIds.length >= LISTED_MEMBERS_MAX;
        return isTruncated ? { memberEntityIds: undefined } : {};
      },
    },
    kinds: [identityKind.group, identityKind.groupName],
    idOfName: groupIdOfName,
    read: readGroup,
    put: changeGroup,
    describe: describeGroup,
    drop: (c, found) => dropGroup(c.storage, c.namespace.uuid, found, requesterOf(c)),
    groupsOf: ({ parents }) => parents,
    aliasesOf: ({ alias }) => (alias === undefined ? [] : [alias]),
    listed: ({ parents }) => ({ parentGroups: parents.length }),
  });
}

async function changeGroup(
  c: WriteContext,
  request: MessageOf<typeof messages.putGroupRequest>,
  isInPath: boolean,
) {
  const { storage, nowMs, random } = c;
  const namespace = c.namespace.uuid;
  const name = request.name === '' ? undefined : checkIdentityName(request.name);
  const named = name === undefined ? undefined : groupIdOfName(storage, namespace, name);
  const id = request.id === '' ? named : request.id;
  const before = id === undefined ? undefined : readGroup(storage, namespace, id);
  if (request.id !== '' && before === undefined) throw invalid('invalid group ID');
  if (named !== undefined && named !== before?.id) throw invalid('group name is already in use');
  const base = before ?? newGroupRecord(random, nowMs, typeOf(request.type));
  if (request.type !== '' && typeOf(request.type) !== base.type)
    throw invalid('group type cannot be changed');
  if (base.type === 'external' && hasAny(request.memberEntityIds, request.memberGroupIds))
    throw invalid("members can't be set for external groups: they come from an auth method");
  const requester = requesterOf(c);
  const changed: GroupRecord = {
    ...base,
    id: (await inSlices(reclaimedId(c), requester)) ?? base.id,
    ...settingsOf(request, before),
    name: name ?? base.name,
    changes: base.changes + 1,
    updatedAtMs: nowMs,
  };
  const { memberEntityIds, memberGroupIds } = request;
  const members =
    memberEntityIds &&
    (await inSlices(
      splitMembers(c, 'entity', memberEntityIds.items, base.outerEntities),
      requester,
    ));
  const groups =
    memberGroupIds &&
    (await inSlices(splitMembers(c, 'group', memberGroupIds.items, base.outerGroups), requester));
  const nested =
    groups === undefined
      ? changed
      : await inSlices(withMemberGroupsInSteps(storage, namespace, changed, groups.own), requester);
  const record = withOuterMembers(nested, members?.outer, groups?.outer);
  requireOuterCapacity(storage, namespace, record, before);
  putGroup(storage, namespace, record, before);
  if (members !== undefined && base.type === 'internal')
    await setMembers(storage, namespace, record.id, members.own, requester);
  const made = { id: record.id, name: record.name, isNew: before === undefined };
  const isTaken = !made.isNew && !isInPath && request.id === '';
  return isTaken && base.type === 'internal' && (members ?? groups)
    ? { ...made, warnings: [TAKEN] }
    : made;
}

function typeOf(input: string): GroupRecord['type'] {
  if (input === '') return 'internal';
  if (input === 'internal' || input === 'external') return input;
  throw invalid(`invalid group type ${JSON.stringify(input)}`);
}

/** Whether any list has members. Some clients send an empty list if there are none. */
function hasAny(...lists: readonly ({ readonly items: readonly string[] } | undefined)[]): boolean {
  return lists.some((list) => list !== undefined && list.items.length > 0);
}

export async function describeGroup({ storage, namespace }: ReadContext, record: GroupRecord) {
  const { outerEntities = [], outerGroups = [], ...own } = record;
  const { alias, memberGroups, parents, isImported: _, ...fields } = own;
  const members = await membersOf(storage, namespace.uuid, record.id, LISTED_MEMBERS_MAX);
  return {
    ...fields,
    namespaceId: namespaceId(namespace),
    memberEntityIds: [...members, ...outerEntities],
    memberGroupIds: [...memberGroups, ...outerGroups],
    parentGroupIds: parents,
    ...(alias === undefined ? {} : { alias: describeGroupAlias(alias, record.id) }),
  };
}
