import type { Uuid } from '../../barrier/index.ts';
import type { LoginAlias } from '../plugin/logins/token-grant.ts';
import { wrongCredentials } from '../plugin/logins/wrong-credentials.ts';
import type { StorageView } from '../storage/storage.ts';
import { aliasAt, entityIdOfAlias, readEntity } from './entities.ts';
import { readRules } from './factors/factor-records.ts';
import {
  type AliasMount,
  type EntityRecord,
  identityArea,
  identityKind,
} from './identity-records.ts';
import { isAsLoginMadeIt } from './plain-entities.ts';

/**
 * An entity under a misread name may stand for several people, and only an administrator can say whose it is. Until
 * then nobody gets it, and nobody escapes its restrictions by getting a new one.
 * @throws StrongroomError `auth.wrong-credentials`
 */
export function requireNotMisread(
  storage: StorageView,
  { namespace, mount }: { readonly namespace: Uuid; readonly mount: AliasMount },
  { name, misreadAs }: LoginAlias,
): void {
  if (misreadAs === undefined) return;
  const id = entityIdOfAlias(storage, namespace, mount, misreadAs);
  const entity = id === undefined ? undefined : readEntity(storage, namespace, id);
  const alias = entity && aliasAt(entity, mount, misreadAs);
  if (entity === undefined || alias === undefined || alias.isExact) return;
  if (name === misreadAs || mayBeRestricted(storage, namespace, entity))
    throw wrongCredentials(
      `The entity ${entity.id} may stand for several people: write its alias ${alias.id} with the whole name of one of them, or delete the alias`,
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
