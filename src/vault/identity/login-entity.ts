import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Uuid } from '../../barrier/index.ts';
import { subjectName } from '../../formats/claims/index.ts';
import { newUuid, type Random, StrongroomError } from '../../lib/index.ts';
import type { LoginAlias } from '../plugin/logins/token-grant.ts';
import { wrongCredentials } from '../plugin/logins/wrong-credentials.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import {
  aliasAt,
  entityIdOfAlias,
  newEntityRecord,
  putAliasIndex,
  putAnyCase,
  putEntity,
  readEntity,
} from './entities.ts';
import { groupIdOfLogin, readGroup, withMemberships } from './groups.ts';
import {
  type AliasMount,
  type AliasRecord,
  type EntityRecord,
  isStoppedAgent,
} from './identity-records.ts';
import { GROUPS_OF_ONE_MAX, identityOf } from './known-identity.ts';
import { leaveShared, requireOwn } from './misread-alias.ts';
import { groupAliasKey } from './names.ts';

/** The longest alias name. The full name is stored once, and returned in lookups. */
const ALIAS_NAME_CHARS_MAX = 4096;

export interface LoginScope {
  readonly namespace: Uuid;
  readonly mount: AliasMount;
  readonly random: Random;
  readonly nowMs: number;
  /** The id for a new entity, if other nodes must arrive at the same one. By default, it is random. */
  readonly newId?: (alias: LoginAlias) => string | undefined;
}

/**
 * Returns the identity of a successful login, and creates an entity at the first login. This runs in the login's
 * transaction. If two first logins happen together, one is retried and finds the entity that the other created.
 * @param groups the person's groups, as the auth method names them.
 * @throws StrongroomError `auth.wrong-credentials` if the entity is disabled, or may be somebody else's.
 */
export function entityOfLogin(
  storage: StorageTransaction,
  scope: LoginScope,
  alias: LoginAlias,
  groups: readonly string[] = [],
): KnownIdentity {
  const { namespace, mount, nowMs } = scope;
  if (subjectName(alias.name) === undefined || alias.name.length > ALIAS_NAME_CHARS_MAX)
    throw wrongCredentials('The auth method provides no name for an entity');
  const id = entityIdOfAlias(storage, namespace, mount, alias.name, alias);
  const known = id === undefined ? undefined : readEntity(storage, namespace, id);
  if (known?.disabled === true) throw wrongCredentials(`Its entity ${known.id} is disabled`);
  if (known !== undefined && isStoppedAgent(known))
    throw wrongCredentials(
      `Its entity ${known.id} is a stopped AI agent: register it again, or release it at agent-registry/release`,
    );
  if (known === undefined) leaveShared(storage, scope, alias);
  else requireOwn(known, mount, alias);
  const before = known ?? newEntity(storage, scope, alias);
  const own = aliasAt(before, mount, alias.name);
  // Older aliases lack a case-insensitive key, so it is added here.
  if (known !== undefined && own !== undefined) putAnyCase(storage, namespace, own, before.id);
  const updated = withGroupsOf(storage, scope, withFactsOf(scope, before, alias), alias, groups);
  // Most logins change nothing in the entity, so they write nothing.
  if (known === undefined || updated !== before)
    putEntity(
      storage,
      namespace,
      { ...updated, updatedAtMs: nowMs },
      known === undefined ? undefined : before,
    );
  return identityOf(updated, (group) => readGroup(storage, namespace, group));
}

function newEntity(
  storage: StorageTransaction,
  { namespace, mount, random, nowMs, newId }: LoginScope,
  input: LoginAlias,
): EntityRecord {
  const { name, metadata = {} } = input;
  const id = newId?.(input);
  const alias: AliasRecord = {
    id: id === undefined ? newUuid(random) : uuidOf(`alias ${id}`),
    name,
    mount,
    metadata,
    customMetadata: {},
    createdAtMs: nowMs,
    updatedAtMs: nowMs,
    isExact: true,
  };
  const entity = { ...newEntityRecord(random, nowMs, id), aliases: [alias] };
  putAliasIndex(storage, namespace, alias, entity.id);
  return entity;
}

/** An id in the usual form that depends only on the text. */
export function uuidOf(text: string): string {
  return newUuid({
    bytes: (count) => createHash('sha256').update(text).digest().subarray(0, count),
  });
}

/** Updates the alias with what the auth method reports. Returns the same object if nothing changed. */
function withFactsOf(
  { mount, nowMs }: Pick<LoginScope, 'mount' | 'nowMs'>,
  entity: EntityRecord,
  { name, metadata = {} }: LoginAlias,
): EntityRecord {
  const alias = aliasAt(entity, mount, name);
  if (alias === undefined) return entity;
  const isKnown = isDeepStrictEqual({ ...alias.metadata }, { ...metadata });
  if (isKnown && alias.mount.path === mount.path) return entity;
  const withFacts = { ...alias, metadata, mount };
  return {
    ...entity,
    aliases: entity.aliases.with(entity.aliases.indexOf(alias), {
      ...withFacts,
      updatedAtMs: nowMs,
    }),
  };
}

/**
 * Applies what a renewal reported about a person, as after a login. This affects their other tokens, too.
 * @param id the entity to which the token belongs.
 */
export function learnOfRenewal(
  storage: StorageTransaction,
  scope: Omit<LoginScope, 'random'>,
  id: string,
  { alias, groups }: { readonly alias: LoginAlias; readonly groups: readonly string[] },
): void {
  const { namespace, nowMs } = scope;
  const before = readEntity(storage, namespace, id);
  if (before === undefined) return;
  const updated = withGroupsOf(storage, scope, withFactsOf(scope, before, alias), alias, groups);
  if (updated !== before) putEntity(storage, namespace, { ...updated, updatedAtMs: nowMs }, before);
}

/** Puts the entity into the external groups that this auth method names, and removes it from its others. */
function withGroupsOf(
  storage: StorageTransaction,
  { namespace, mount }: Pick<LoginScope, 'namespace' | 'mount'>,
  entity: EntityRecord,
  { name: aliasName }: LoginAlias,
  named: readonly string[],
): EntityRecord {
  const alias = aliasAt(entity, mount, aliasName)?.id;
  // The alias has been deleted in the meantime, so it can't have memberships.
  if (alias === undefined) return entity;
  if (named.length > GROUPS_OF_ONE_MAX)
    throw new StrongroomError(
      'request.too-large',
      `Cannot log in: the auth method says that this is a member of over ${GROUPS_OF_ONE_MAX} groups`,
    );
  const wanted = new Map<string, string>();
  for (const name of named) {
    const group = groupIdOfLogin(storage, namespace, mount.uuid, name);
    if (group !== undefined) wanted.set(group, groupAliasKey(name));
  }
  const followed = entity.groups.filter((group) => group.mount === mount.uuid);
  if (
    followed.length === wanted.size &&
    followed.every(
      (membership) =>
        wanted.get(membership.group) === membership.name && membership.alias === alias,
    )
  )
    return entity;
  const others = entity.groups.filter((group) => group.mount !== mount.uuid);
  return withMemberships(storage, namespace, entity, [
    ...others,
    ...[...wanted].map(([group, name]) => ({ group, mount: mount.uuid, name, alias })),
  ]);
}
