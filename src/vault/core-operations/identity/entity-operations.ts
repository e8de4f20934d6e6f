import { dropEntity } from '../../identity/drop-entity.ts';
import { entityIdOfName, newEntityRecord, putEntity, readEntity } from '../../identity/entities.ts';
import { readGroup } from '../../identity/groups.ts';
import {
  type AliasRecord,
  type EntityRecord,
  identityKind,
  isStoppedAgent,
} from '../../identity/identity-records.ts';
import { directGroups, groupsAbove } from '../../identity/known-identity.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import type { ReadContext, WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import * as messages from './identity-messages.ts';
import { identityOperations } from './identity-operations.ts';
import { checkIdentityName, invalid, settingsOf } from './identity-settings.ts';
import { namespaceId } from './namespace-id.ts';

const PATH = 'identity/entity';

/** Operations on entities, which are people and programs. */
export function entityOperations(): readonly Operation[] {
  return [
    ...identityOperations<EntityRecord, typeof messages.putEntityRequest>({
      what: 'Entity',
      all: 'Entities',
      path: PATH,
      summaries: {
        put: 'Creates an entity, or changes the given settings',
        get: 'Shows an entity with its aliases',
        delete: 'Deletes an entity; its tokens are refused from then on',
        list: 'Lists the entities by id or name',
      },
      request: messages.putEntityRequest,
      writeResponse: messages.madeEntity,
      readResponse: messages.entity,
      kinds: [identityKind.entity, identityKind.entityName],
      idOfName: entityIdOfName,
      read: readEntity,
      put: changeEntity,
      describe: describeEntity,
      drop({ storage, namespace }, found, { id }) {
        // The id of a merged entity leads to the entity that remains, which must not be deleted with it.
        if (id === '' || id === found.id) dropEntity(storage, namespace.uuid, found);
      },
      groupsOf: ({ groups }) => groups.filter(({ mount }) => !mount).map(({ group }) => group),
      aliasesOf: ({ aliases }) => aliases,
    }),
    defineOperation({
      name: 'identity.deleteEntities',
      summary: 'Deletes several entities',
      pathTemplate: `${PATH}/batch-delete`,
      capability: 'update',
      onlyRemoves: true,
      request: messages.idsRequest,
      response: messages.change,
      run: {
        kind: 'write',
        handle(c, { ids }) {
          for (const id of new Set(ids)) {
            const found = readEntity(c.storage, c.namespace.uuid, id);
            if (found?.id === id) dropEntity(c.storage, c.namespace.uuid, found);
          }
          return {};
        },
      },
    }),
  ];
}

function changeEntity(c: WriteContext, request: MessageOf<typeof messages.putEntityRequest>) {
  const { storage, nowMs, random } = c;
  const namespace = c.namespace.uuid;
  const name = request.name === '' ? undefined : checkIdentityName(request.name);
  const named = name === undefined ? undefined : entityIdOfName(storage, namespace, name);
  const id = request.id === '' ? named : request.id;
  const before = id === undefined ? undefined : readEntity(storage, namespace, id);
  // The right to change a merged entity's path doesn't include the entity that it was merged into.
  if (request.id !== '' && before?.id !== request.id) throw invalid('entity not found from id');
  if (named !== undefined && named !== before?.id) throw invalid('entity name is already in use');
  const base = before ?? newEntityRecord(random, nowMs);
  const record: EntityRecord = {
    ...base,
    ...settingsOf(request, before),
    name: name ?? base.name,
    disabled: request.disabled ?? base.disabled,
    isManaged: true,
    updatedAtMs: nowMs,
  };
  putEntity(storage, namespace, record, before);
  return { id: record.id, name: record.name, isNew: before === undefined };
}

export function describeEntity({ storage, namespace }: ReadContext, record: EntityRecord) {
  const { id, name, policies, metadata, disabled, aliases, mergedIds, createdAtMs, updatedAtMs } =
    record;
  const groupOf = (group: string) => readGroup(storage, namespace.uuid, group);
  const found = directGroups(record, groupOf);
  const direct = found.map((group) => group.id);
  const all = groupsAbove(found, groupOf).map((group) => group.id);
  return {
    id,
    name,
    policies,
    metadata,
    disabled,
    stoppedAgent: isStoppedAgent(record),
    mergedIds,
    createdAtMs,
    updatedAtMs,
    namespaceId: namespaceId(namespace),
    aliases: aliases.map((alias) => describeAlias(alias, record.id)),
    directGroupIds: direct,
    inheritedGroupIds: all.filter((group) => !direct.includes(group)),
  };
}

export function describeAlias(
  { mount, mergedFrom = [], isExact: _isExact, isShared: _isShared, ...alias }: AliasRecord,
  entityId: string,
) {
  return {
    ...alias,
    entityId,
    mergedFrom,
    mountAccessor: mount.accessor,
    mountPath: mount.path,
    mountType: mount.type,
  };
}
