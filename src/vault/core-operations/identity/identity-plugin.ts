import type { Plugin } from '../../plugin/plugin.ts';
import type { AclSource } from '../../policy-store/acl-source.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { aliasOperations } from './alias-operations.ts';
import { entityOperations } from './entity-operations.ts';
import { groupAliasOperations } from './group-alias-operations.ts';
import { groupOperations } from './group-operations.ts';
import { identityImporters } from './identity-importers.ts';
import { lookupOperations } from './lookup-operations.ts';
import { mergeOperation } from './merge-operation.ts';
import { tidyOperation } from './tidy-operation.ts';

/** The plug-in `identity.*`, for people and programs, whichever auth methods they use. */
export function identityPlugin(storage: StorageAccess, acls: AclSource): Plugin {
  return {
    kind: 'system',
    type: 'identity',
    about: 'People, programs and their groups, whichever auth methods they use.',
    forms: {
      putEntityByName: { title: 'Entity', section: 'Access' },
      putEntityAlias: {
        title: 'Entity alias',
        section: 'Access',
        common: ['name', { name: 'canonicalId', label: 'Entity' }, 'mountAccessor'],
      },
      putGroupByName: {
        title: 'Group',
        section: 'Access',
        common: [
          'policies',
          'memberEntityIds',
          'memberGroupIds',
          {
            name: 'type',
            options: { internal: 'Members are added here', external: 'Members come from logins' },
          },
        ],
      },
      putGroupAlias: {
        title: 'Group alias',
        section: 'Access',
        common: ['name', { name: 'canonicalId', label: 'Group' }, 'mountAccessor'],
      },
    },
    actions: ['deleteEntities', 'mergeEntities', 'tidyEntities'],
    operations: [
      ...entityOperations(),
      ...aliasOperations(),
      ...groupOperations(),
      ...groupAliasOperations(),
      ...lookupOperations(),
      mergeOperation(acls),
      tidyOperation(storage),
    ],
    importers: identityImporters,
    errors: { 'identity.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
  };
}
