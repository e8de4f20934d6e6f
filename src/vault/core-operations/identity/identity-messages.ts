import type { Payload } from '../../../lib/index.ts';
import type { AliasRecord } from '../../identity/identity-records.ts';
import { foldedName } from '../../identity/names.ts';
import {
  asFolder,
  longPageFields,
  moreField,
  revision,
  textList,
  warnings,
} from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { steeringFields } from '../../plugin/settings/setting-fields.ts';

const id = { type: 'string', max: 64, about: 'The id, which never changes' } as const;
const name = {
  type: 'string',
  max: 512,
  about: 'The name; case-insensitive',
  folded: foldedName,
} as const;
const accessor = {
  type: 'string',
  max: 128,
  about: 'The accessor of the auth method, as in the list of auth methods',
} as const;
const policies = { type: { list: 'string' }, about: 'Policies that it grants' } as const;
const metadata = {
  type: 'map',
  httpUnset: 'null',
  about: 'Metadata that policies can use',
} as const;
const ids = (about: string) => ({ type: { list: 'string' }, about }) as const;
/** Declares a list of ids with its name in the HTTP API. */
const idsAs = (httpName: string, about: string) =>
  ({ ...ids(about), httpName, httpUnset: 'null' }) as const;
const namespaceId = { type: 'string', about: 'Id of the namespace, or "root"' } as const;
const createdAtMs = {
  type: 'uint64',
  httpName: 'creation_time',
  about: 'When it was created',
} as const;
const updatedAtMs = {
  type: 'uint64',
  httpName: 'last_update_time',
  about: 'When it was last changed',
} as const;
const mountPath = {
  type: 'string',
  toHttp: asFolder,
  about: 'Path of the auth method',
} as const;
const textMap = message('TextMap', {
  entries: { type: 'map', max: 64, about: 'Values by key; at most 512 bytes each' },
});

/** A list of group members, which may be longer than other lists. */
const memberList = message('MemberList', {
  items: { type: { list: 'string' }, max: 4096, about: 'Ids' },
});

/** The settings of an entity or group in a request. Absent fields stay unchanged. */
const settings = {
  policies: { type: { message: textList }, optional: true, about: 'Policies that it grants' },
  metadata: { type: { message: textMap }, optional: true, about: 'Metadata that policies can use' },
} as const satisfies MessageSpec;

export const change = message('IdentityChangeResponse', { revision });
export const named = message('IdentityRequest', { id, name, ...steeringFields });
/** The policy paths for access by id and by name. */
export const namedBy = (path: string) =>
  ({ id: `${path}/id/{id}`, name: `${path}/name/{name}` }) as const;
export const byId = message('IdentityIdRequest', { id, ...steeringFields });
export const idsRequest = {
  ids: { ...ids('Ids; at most 256'), httpName: 'entity_ids' },
} as const satisfies MessageSpec;

export const made = message('IdentityMadeResponse', {
  revision,
  id,
  name,
  isNew: { type: 'bool', httpName: [], about: 'Whether it is new' },
  warnings,
});
/** For an entity, the HTTP API also returns the aliases, of which there are none yet. */
export const madeEntity = message('IdentityMadeResponse', made, () => ({ aliases: null }));

export const putEntityRequest = message('EntityPutRequest', {
  id,
  name,
  ...settings,
  disabled: { type: 'bool', optional: true, about: 'Whether its logins and tokens are refused' },
  ...steeringFields,
});

export const alias = message(
  'EntityAlias',
  {
    revision,
    id,
    name: { ...name, about: 'The name in the auth method' },
    entityId: { type: 'string', httpName: 'canonical_id', about: 'The entity that it belongs to' },
    mountAccessor: accessor,
    mountPath: { ...mountPath, about: 'Path of the auth method, currently or at the last login' },
    mountType: { type: 'string', about: 'Its type' },
    metadata: { ...metadata, about: 'Metadata from the auth method, updated at each login' },
    customMetadata: { ...metadata, about: 'Metadata that people have set' },
    mergedFrom: idsAs(
      'merged_from_canonical_ids',
      'Entities that it belonged to before they were merged',
    ),
    createdAtMs,
    updatedAtMs,
  },
  () => ({ local: false }),
);

export const entity = message(
  'EntityResponse',
  {
    revision,
    id,
    name,
    policies,
    metadata,
    disabled: { type: 'bool', about: 'Whether its logins and tokens are refused' },
    aliases: { type: { list: { message: alias } }, about: 'Its aliases in the auth methods' },
    directGroupIds: ids('Groups that it is a member of'),
    inheritedGroupIds: ids('Groups that those belong to'),
    mergedIds: idsAs('merged_entity_ids', 'Entities that were merged into this one'),
    namespaceId,
    createdAtMs,
    updatedAtMs,
    stoppedAgent: {
      type: 'bool',
      since: '0.5.0',
      httpUnset: 'left-out',
      about: 'Whether it is refused because its registration as an AI agent was deleted',
    },
  },
  ({ directGroupIds, inheritedGroupIds }) => ({
    group_ids: [directGroupIds, inheritedGroupIds].flat(),
    mfa_secrets: {},
  }),
);

export const listRequest = message('IdentityListRequest', {
  ...longPageFields,
  byName: { type: 'bool', about: 'Return names instead of ids' },
});

const listedAlias = message('IdentityListAlias', {
  id,
  name: { ...name, about: 'The name in the auth method' },
  mountAccessor: accessor,
  mountPath,
  mountType: { type: 'string', about: 'Its type' },
});

const listed = message('IdentityListItem', {
  key: { type: 'string', about: 'The id, or the name if names were requested' },
  id,
  name,
  accessors: ids('Accessors of its auth methods'),
  aliases: {
    type: { list: { message: listedAlias } },
    about: 'The aliases of an entity or group; for an alias, itself',
  },
  canonicalId: { type: 'string', about: 'For an alias: the entity or group that it belongs to' },
  parentGroups: { type: 'uint32', about: 'For a group: the number of groups that contain it' },
  mayBeShared: {
    since: '0.5.0',
    type: 'bool',
    about: 'For an alias: an earlier release may have given it to several people',
  },
});

/** Creates one item of a list. */
export function listedItem(
  key: string,
  { id: at, name: called }: { readonly id: string; readonly name: string },
  aliases: readonly Pick<AliasRecord, 'id' | 'name' | 'mount'>[],
) {
  return {
    key,
    id: at,
    name: called,
    accessors: aliases.map(({ mount }) => mount.accessor),
    aliases: aliases.map(({ id: alias, name: there, mount }) => ({
      id: alias,
      name: there,
      mountAccessor: mount.accessor,
      mountPath: mount.path,
      mountType: mount.type,
    })),
  };
}

export const listResponse = message('IdentityListResponse', {
  revision,
  items: { type: { list: { message: listed } }, about: 'Sorted by key' },
  more: moreField,
});

export const mergeRequest = {
  fromIds: idsAs('from_entity_ids', 'The entities to merge into the other'),
  toId: { type: 'string', httpName: 'to_entity_id', max: 64, about: 'The entity to keep' },
  keptAliasIds: idsAs(
    'conflicting_alias_ids_to_keep',
    'If both have an alias in the same auth method: the ones to keep',
  ),
} as const satisfies MessageSpec;

export const putAliasRequest = message('AliasPutRequest', {
  id,
  name: { type: 'string', max: 1024, about: 'The name in the auth method' },
  canonicalId: {
    type: 'string',
    // Older clients use the name that fits entities only.
    httpName: ['canonical_id', 'entity_id'],
    max: 64,
    about: 'The entity or group that it belongs to; empty: the current one, or a new one',
  },
  mountAccessor: accessor,
  customMetadata: {
    type: { message: textMap },
    optional: true,
    about: 'Metadata that policies can use',
  },
  ...steeringFields,
});

export const putEntityAliasRequest = message('EntityAliasPutRequest', {
  ...putAliasRequest,
  profileName: {
    type: 'string',
    max: 128,
    about: 'Instead of an accessor: the profile of a trusted OAuth issuer',
  },
  issuer: { type: 'string', max: 1024, about: 'The same: the issuer itself' },
  externalId: {
    type: 'string',
    max: 1024,
    about: 'The name in the tokens of that issuer; empty: the name',
  },
  ...steeringFields,
});

export const madeAlias = message('AliasMadeResponse', {
  revision,
  id,
  canonicalId: { type: 'string', about: 'The entity or group that it belongs to' },
  warnings,
});

export const lookupRequest = message('IdentityLookupRequest', {
  id,
  name,
  aliasId: { type: 'string', max: 64, about: 'The id of an alias' },
  aliasName: { type: 'string', max: 1024, about: 'The name of an alias, with the accessor' },
  aliasMountAccessor: accessor,
});

export const putGroupRequest = message('GroupPutRequest', {
  id,
  name,
  type: { type: 'string', max: 16, about: '"internal", or "external": members come from logins' },
  ...settings,
  memberEntityIds: {
    type: { message: memberList },
    optional: true,
    about: 'All member entities, of this namespace or one above; absent: unchanged',
  },
  memberGroupIds: {
    type: { message: memberList },
    optional: true,
    about: 'All member groups, of this namespace or one above; absent: unchanged',
  },
  ...steeringFields,
});

export const groupAlias = message(
  'GroupAlias',
  {
    revision,
    id,
    name: { ...name, about: 'The name of the group in the auth method' },
    groupId: { type: 'string', httpName: 'canonical_id', about: 'The group that it belongs to' },
    mountAccessor: accessor,
    mountPath,
    mountType: { type: 'string', about: 'Its type' },
    createdAtMs,
    updatedAtMs,
  },
  () => ({ metadata: null, merged_from_canonical_ids: null }),
);

export const group = message('GroupResponse', {
  revision,
  id,
  name,
  type: { type: 'string', about: '"internal" or "external"' },
  policies,
  metadata,
  memberEntityIds: {
    ...ids('Its direct members; at most 10,000 are shown'),
    // Clients compare this with their own settings, and those of an external group have no members.
    toHttp: (value: readonly string[], { type }: Payload) =>
      type === 'external' && value.length === 0 ? null : value,
  },
  memberGroupIds: idsAs('member_group_ids', 'Groups whose members are its members too'),
  parentGroupIds: idsAs('parent_group_ids', 'Groups that it is a member of'),
  alias: {
    type: { message: groupAlias },
    toHttp: (value?: object) => value ?? {},
    about: 'The alias of an external group',
  },
  namespaceId,
  changes: { type: 'uint64', httpName: 'modify_index', about: 'How often it was changed' },
  createdAtMs,
  updatedAtMs,
});
