import { newUuid } from '../../../lib/index.ts';
import { dropAliasIndex } from '../../identity/drop-entity.ts';
import {
  aliasAt,
  entityIdOfAlias,
  entityIdOfAliasId,
  newEntityRecord,
  putAliasIndex,
  putEntity,
  readEntity,
} from '../../identity/entities.ts';
import {
  type AliasMount,
  type AliasRecord,
  type EntityRecord,
  identityArea,
  identityKind,
  isBlocked,
} from '../../identity/identity-records.ts';
import { mayBeShared } from '../../identity/misread-alias.ts';
import { isAddress } from '../../identity/names.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import { pageOfItems } from '../../plugin/messages/page-of-items.ts';
import type { ReadContext, WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { type Setting } from '../../plugin/settings/setting.ts';
import { describeAlias } from './entity-operations.ts';
import * as messages from './identity-messages.ts';
import { checkTexts, invalid, notFound, requireRightTo } from './identity-settings.ts';
import { aliasName, mountOfAccessor, mountOfIssuer } from './mount-of-accessor.ts';

const PATH = 'identity/entity-alias';
/** The alias path that older clients use. */
const OLDER_PATH = 'identity/alias';
const olderById = { alsoAt: [`${OLDER_PATH}/id/{id}`] } as const;
type AliasChange = MessageOf<typeof messages.putEntityAliasRequest>;
type FoundAlias = { readonly entity: EntityRecord; readonly alias: AliasRecord };

const setting: Setting = {
  readBy: 'identity.getEntityAlias',
  listedBy: 'identity.listEntityAliases',
  deletedBy: 'identity.deleteEntityAlias',
  alsoChangedBy: ['identity.putEntityAliasById'],
  identifiedBy: ['mountAccessor', 'name'],
  transient: ['id', 'profileName', 'issuer', 'externalId'],
  refersTo: { canonicalId: 'identity.putEntityByName', mountAccessor: 'namespace.enableAuth' },
  writtenAs: ({ entityId }) => ({ canonicalId: entityId }),
  async targetOf(c, request: AliasChange) {
    const id = request.id || ('name' in request && (await idOfName(c, request)));
    return id ? { id } : undefined;
  },
};

/** Operations on aliases, the names of entities in auth methods. */
export function aliasOperations(): readonly Operation[] {
  const put = (name: string, pathTemplate: string, about: string) =>
    defineOperation({
      name,
      summary: `Creates or changes an alias of an entity${about}`,
      pathTemplate,
      alsoAt: [PATH, OLDER_PATH].flatMap((template) => [template, `${template}/id/{id}`]),
      capability: 'update',
      addsData: true,
      setting: pathTemplate === PATH ? setting : undefined,
      http: { alsoAt: [pathTemplate.replace(PATH, OLDER_PATH)] },
      request: messages.putEntityAliasRequest,
      response: messages.madeAlias,
      run: { kind: 'write', handle: (c, request) => putAlias(c, request) },
    });
  return [
    put('identity.putEntityAlias', PATH, ''),
    put('identity.putEntityAliasById', `${PATH}/id/{id}`, ', by id'),
    defineOperation({
      name: 'identity.getEntityAlias',
      summary: 'Shows an alias of an entity',
      pathTemplate: `${PATH}/id/{id}`,
      capability: 'read',
      http: olderById,
      request: messages.byId,
      response: messages.alias,
      run: {
        kind: 'read',
        handle(c, { id }) {
          const found = aliasOf(c, id);
          if (found === undefined) throw notFound();
          return describeAlias(found.alias, found.entity.id);
        },
      },
    }),
    defineOperation({
      name: 'identity.deleteEntityAlias',
      summary: 'Deletes an alias; the next login with this name creates a new entity',
      pathTemplate: `${PATH}/id/{id}`,
      capability: 'delete',
      http: olderById,
      request: messages.byId,
      response: messages.change,
      run: {
        kind: 'write',
        handle(c, { id }) {
          const found = aliasOf(c, id);
          if (found === undefined) return {};
          dropAliasIndex(c.storage, c.namespace.uuid, found.alias);
          putEntity(c.storage, c.namespace.uuid, without(found, c.nowMs), found.entity);
          return {};
        },
      },
    }),
    defineOperation({
      name: 'identity.listEntityAliases',
      summary: 'Lists the aliases of entities',
      pathTemplate: `${PATH}/id`,
      alsoAt: [`${OLDER_PATH}/id`],
      capability: 'list',
      request: messages.listRequest,
      response: messages.listResponse,
      run: {
        kind: 'read',
        handle(c, request) {
          const area = identityArea(c.namespace.uuid, identityKind.alias);
          return pageOfItems(c.storage, area, request, (key) => {
            const found = aliasOf(c, key);
            if (found === undefined) return undefined;
            const { alias, entity } = found;
            return {
              ...messages.listedItem(key, alias, [alias]),
              canonicalId: entity.id,
              mayBeShared: mayBeShared(alias),
            };
          });
        },
      },
    }),
  ];
}

async function idOfName(c: ReadContext, request: AliasChange) {
  const { mountAccessor, name: input } = ofIssuer(c, request);
  if (mountAccessor === '' || input === '') return undefined;
  const mount = await mountOfAccessor(c.storage, c.namespace, mountAccessor);
  const name = aliasName(c, mount, input);
  if (name === '') return undefined;
  const isCaseSensitive = isAddress(mount.type, name);
  const holder = entityIdOfAlias(c.storage, c.namespace.uuid, mount, name, { isCaseSensitive });
  return holder && named(c, holder, mount, name)?.alias.id;
}

async function putAlias(c: WriteContext, input: AliasChange) {
  const { storage, nowMs, random } = c;
  const request = ofIssuer(c, input);
  const namespace = c.namespace.uuid;
  const byId = request.id === '' ? undefined : aliasOf(c, request.id);
  if (request.id !== '' && byId === undefined) throw invalid('invalid alias ID provided');
  if (byId === undefined && (request.name === '' || request.mountAccessor === ''))
    throw invalid("'id' or 'mount_accessor' and 'name' must be provided");
  const mount =
    request.mountAccessor === '' && byId !== undefined
      ? byId.alias.mount
      : await mountOfAccessor(storage, c.namespace, request.mountAccessor);
  const name = request.name === '' ? (byId?.alias.name ?? '') : aliasName(c, mount, request.name);
  if (name === '') throw invalid('the name of an alias is empty');
  const holder = entityIdOfAlias(storage, namespace, mount, name);
  const byName = holder === undefined ? undefined : named(c, holder, mount, name);
  if (byId !== undefined && byName !== undefined && byName.alias.id !== byId.alias.id)
    throw invalid('alias with combination of mount accessor and name already exists');
  const before = byId ?? byName;
  // Case counts in `sub`, and an alias doesn't record its claim, so this one may be another person's.
  if (byId === undefined && byName && byName.alias.name !== name && isAddress(mount.type, name))
    throw invalid(
      `alias ${byName.alias.id} has this name in another letter case: if it is the same person's, write it by its id`,
    );
  const entity = ownerOf(c, request.canonicalId, before);
  // Two names in one auth method would be two people.
  const others = entity.aliases.filter(({ id }) => id !== before?.alias.id);
  if (others.some((candidate) => candidate.mount.uuid === mount.uuid))
    throw invalid('the entity already has an alias for this mount accessor');
  const alias: AliasRecord = {
    id: before?.alias.id ?? newUuid(random),
    name,
    mount,
    metadata: before?.alias.metadata ?? {},
    customMetadata:
      checkTexts(request.customMetadata?.entries) ?? before?.alias.customMetadata ?? {},
    createdAtMs: before?.alias.createdAtMs ?? nowMs,
    updatedAtMs: nowMs,
    isExact: true,
  };
  if (before !== undefined) {
    dropAliasIndex(storage, namespace, before.alias);
    if (before.entity.id !== entity.id)
      putEntity(storage, namespace, without(before, nowMs), before.entity);
  }
  putAliasIndex(storage, namespace, alias, entity.id);
  const changed: EntityRecord = {
    ...entity,
    aliases: [...others, alias],
    isManaged: true,
    updatedAtMs: nowMs,
  };
  putEntity(storage, namespace, changed, readEntity(storage, namespace, entity.id));
  return { id: alias.id, canonicalId: entity.id };
}

/** Finds the mount of an alias for an OAuth issuer, whose names are aliases like those of auth methods. */
function ofIssuer({ storage, namespace }: ReadContext, request: AliasChange): AliasChange {
  if (request.profileName + request.issuer === '') return request;
  const { accessor } = mountOfIssuer(storage, namespace, request);
  if (!['', accessor].includes(request.mountAccessor))
    throw invalid('mount_accessor and profile_name name different auth methods');
  return { ...request, mountAccessor: accessor, name: request.externalId || request.name };
}

/** Returns the entity for an alias: the requested one, the present one, or a new one. */
function ownerOf(c: WriteContext, wanted: string, before: FoundAlias | undefined): EntityRecord {
  const isSame = wanted === '' || wanted === before?.entity.id;
  if (before !== undefined && isSame) {
    requireRightTo(c, [before.entity.id], 'entity', before.alias.id);
    return before.entity;
  }
  if (wanted === '') return newEntityRecord(c.random, c.nowMs);
  const found = readEntity(c.storage, c.namespace.uuid, wanted);
  if (found === undefined) throw invalid('invalid canonical ID');
  const ids = before === undefined ? [found.id] : [found.id, before.entity.id];
  requireRightTo(c, ids, 'entity', before?.alias.id);
  // An alias can't move from a disabled entity to an enabled one, or its owner could log in again.
  if (before !== undefined && isBlocked(before.entity) && !isBlocked(found))
    throw invalid(
      'the entity that has the alias is disabled: enable it first, or release it if it is a stopped AI agent',
    );
  return found;
}

export function aliasOf({ storage, namespace }: ReadContext, id: string): FoundAlias | undefined {
  const owner = entityIdOfAliasId(storage, namespace.uuid, id);
  const entity = owner === undefined ? undefined : readEntity(storage, namespace.uuid, owner);
  const alias = entity?.aliases.find((candidate) => candidate.id === id);
  return entity === undefined || alias === undefined ? undefined : { entity, alias };
}

function named(
  c: ReadContext,
  id: string,
  mount: AliasMount,
  name: string,
): FoundAlias | undefined {
  const entity = readEntity(c.storage, c.namespace.uuid, id);
  const alias = entity && aliasAt(entity, mount, name);
  return entity === undefined || alias === undefined ? undefined : { entity, alias };
}

function without({ entity, alias }: FoundAlias, nowMs: number): EntityRecord {
  const aliases = entity.aliases.filter(({ id }) => id !== alias.id);
  return { ...entity, aliases, updatedAtMs: nowMs };
}
