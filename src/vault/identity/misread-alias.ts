/**
 * Releases before 0.5.0 stored some people under a name that others had, too: a container's common name, a rounded
 * number, or an address in another spelling. Only an administrator can say whose such an entity is, by writing its alias.
 * Until then nobody gets it by chance, and nobody escapes its restrictions by getting a new one.
 */
import type { Uuid } from '../../barrier/index.ts';
import type { StrongroomError } from '../../lib/index.ts';
import type { LoginAlias } from '../plugin/logins/token-grant.ts';
import { wrongCredentials } from '../plugin/logins/wrong-credentials.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { aliasAt, entityIdOfAlias, putEntity, readEntity } from './entities.ts';
import { readRules } from './factors/factor-records.ts';
import {
  type AliasMount,
  type AliasRecord,
  type EntityRecord,
  identityArea,
  identityKind,
} from './identity-records.ts';
import { foldedName, isAddress, isLookalike } from './names.ts';
import { isAsLoginMadeIt } from './plain-entities.ts';

/** The containers for accounts that Active Directory and FreeIPA name by CN. */
const CONTAINERS = /^(?:users|computers|managed service accounts|accounts)$/i;
const WITH_CLAIMS: ReadonlySet<string> = new Set(['jwt', 'oidc', 'oauth']);

/** Whether several people may have used an alias, and no administrator has decided about it. */
export function mayBeShared(alias: AliasRecord): boolean {
  const { name, mount, isExact, isShared = false } = alias;
  if (isExact) return false;
  const number = Number(name);
  const mayBeRounded = Math.abs(number) > Number.MAX_SAFE_INTEGER && String(number) === name;
  return isShared || isOwnerUnknown(alias) || (WITH_CLAIMS.has(mount.type) && mayBeRounded);
}

/**
 * Checks that the entity to which the index leads is that of the caller.
 * @throws StrongroomError `auth.wrong-credentials`
 */
export function requireOwn(entity: EntityRecord, mount: AliasMount, input: LoginAlias): void {
  const alias = aliasAt(entity, mount, input.name);
  if (alias?.isExact) return;
  if (alias === undefined || input.misreadAs === input.name || isOwnerUnknown(alias))
    throw undecided(entity, alias ?? entity.aliases.find((one) => one.mount.uuid === mount.uuid));
}

/**
 * Lets a caller without an entity leave the one that they may have shared, and marks that for `mayBeShared`.
 * @throws StrongroomError `auth.wrong-credentials` if that entity may restrict them.
 */
export function leaveShared(
  storage: StorageTransaction,
  { namespace, mount }: { readonly namespace: Uuid; readonly mount: AliasMount },
  { name, misreadAs = isAddress(mount.type, name) ? foldedName(name) : '' }: LoginAlias,
): void {
  const id = misreadAs === '' ? undefined : entityIdOfAlias(storage, namespace, mount, misreadAs);
  const entity = id === undefined ? undefined : readEntity(storage, namespace, id);
  const alias = entity && aliasAt(entity, mount, misreadAs);
  if (entity === undefined || alias === undefined || alias.isExact) return;
  if (mayBeRestricted(storage, namespace, entity)) throw undecided(entity, alias);
  if (alias.isShared) return;
  const aliases = entity.aliases.with(entity.aliases.indexOf(alias), { ...alias, isShared: true });
  putEntity(storage, namespace, { ...entity, aliases }, entity);
}

/** A shared address stays with the person who has its exact spelling, because anybody could register a similar one. */
function isOwnerUnknown({ name, mount, isShared }: AliasRecord): boolean {
  if (mount.type === 'cert') return isShared ?? CONTAINERS.test(name);
  return isAddress(mount.type, name) && isLookalike(name);
}

function undecided(entity: EntityRecord, alias: AliasRecord | undefined): StrongroomError {
  return wrongCredentials(
    `The entity ${entity.id} may stand for several people: write its alias ${alias?.id} with the exact name of one of them, or delete the alias`,
  );
}

/** Groups that logins report don't count, because a new entity gets them too. */
function mayBeRestricted(storage: StorageView, namespace: Uuid, entity: EntityRecord): boolean {
  const secrets = identityArea(namespace, identityKind.factorSecret);
  return (
    !isAsLoginMadeIt(entity) ||
    entity.groups.some(({ mount }) => mount === undefined) ||
    readRules(storage, namespace).some(
      ({ entityIds, methodIds }) =>
        entityIds.includes(entity.id) ||
        methodIds.some((method) => storage.has(secrets, [method, entity.id])),
    )
  );
}
