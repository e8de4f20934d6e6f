import type { Uuid } from '../../barrier/index.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import type { StorageView } from '../storage/storage.ts';
import { readEntity } from './entities.ts';
import { readGroup } from './groups.ts';
import { isBlocked } from './identity-records.ts';
import { identityOf } from './known-identity.ts';

/** The current identity of an entity, or of the one that it was merged into; undefined if it is blocked or deleted. */
export function activePerson(
  storage: StorageView,
  namespace: Uuid,
  id: string,
): KnownIdentity | undefined {
  const entity = readEntity(storage, namespace, id);
  if (entity === undefined || isBlocked(entity)) return undefined;
  return identityOf(entity, (group) => readGroup(storage, namespace, group));
}
