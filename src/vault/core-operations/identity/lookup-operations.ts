import { entityIdOfAlias, entityIdOfName, readEntity } from '../../identity/entities.ts';
import { groupIdOfAlias, groupIdOfName, readGroup } from '../../identity/groups.ts';
import type { AliasMount } from '../../identity/identity-records.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { aliasOf } from './alias-operations.ts';
import { describeEntity } from './entity-operations.ts';
import { groupOfAliasId } from './group-alias-operations.ts';
import { describeGroup } from './group-operations.ts';
import * as messages from './identity-messages.ts';
import { invalid, notFound } from './identity-settings.ts';
import { aliasName, findMountOfAccessor } from './mount-of-accessor.ts';

type LookupRequest = MessageOf<typeof messages.lookupRequest>;

/** Operations that find an entity or group by any of its ids or names. */
export function lookupOperations(): readonly Operation[] {
  return [
    defineOperation({
      name: 'identity.lookupEntity',
      summary: 'Finds an entity by id, name or alias',
      pathTemplate: 'identity/lookup/entity',
      capability: 'update',
      http: { ifNotFound: '' },
      request: messages.lookupRequest,
      response: messages.entity,
      run: {
        kind: 'read',
        async handle(c, request) {
          const at = c.namespace.uuid;
          const id = await idOf(c, request, {
            name: (name) => entityIdOfName(c.storage, at, name),
            aliasId: (alias) => aliasOf(c, alias)?.entity.id,
            alias: (mount, name) =>
              entityIdOfAlias(c.storage, at, mount, aliasName(c, mount, name)),
          });
          const found = id === undefined ? undefined : readEntity(c.storage, at, id);
          if (found === undefined) throw notFound();
          return describeEntity(c, found);
        },
      },
    }),
    defineOperation({
      name: 'identity.lookupGroup',
      summary: 'Finds a group by id, name or alias',
      pathTemplate: 'identity/lookup/group',
      capability: 'update',
      http: { ifNotFound: '' },
      request: messages.lookupRequest,
      response: messages.group,
      run: {
        kind: 'read',
        async handle(c, request) {
          const at = c.namespace.uuid;
          const id = await idOf(c, request, {
            name: (name) => groupIdOfName(c.storage, at, name),
            aliasId: (alias) => groupOfAliasId(c, alias)?.id,
            alias: ({ uuid }, name) => groupIdOfAlias(c.storage, at, uuid, name),
          });
          const found = id === undefined ? undefined : readGroup(c.storage, at, id);
          if (found === undefined) throw notFound();
          return describeGroup(c, found);
        },
      },
    }),
  ];
}

interface Finders {
  name(name: string): string | undefined;
  aliasId(id: string): string | undefined;
  alias(mount: AliasMount, name: string): string | undefined;
}

async function idOf(
  c: ReadContext,
  request: LookupRequest,
  find: Finders,
): Promise<string | undefined> {
  const { id, name, aliasId, aliasMountAccessor } = request;
  const input = [id, name, aliasId, request.aliasName].filter((value) => value !== '');
  if (input.length === 0) throw invalid('query parameters not provided');
  if (input.length > 1) throw invalid('only one of id, name, alias_id and alias_name can be given');
  if (id !== '') return id;
  if (name !== '') return find.name(name);
  if (aliasId !== '') return find.aliasId(aliasId);
  if (aliasMountAccessor === '')
    throw invalid("both 'alias_name' and 'alias_mount_accessor' needs to be set");
  const mount = await findMountOfAccessor(c.storage, c.namespace, aliasMountAccessor);
  return mount === undefined ? undefined : find.alias(mount, request.aliasName);
}
