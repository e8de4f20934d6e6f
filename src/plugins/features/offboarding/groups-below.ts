import { type EntityRecord, identityOf, readGroup } from '../../../vault/identity/index.ts';
import type { NamespaceRef } from '../../../vault/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import { type Authenticator, guestNamespaces } from '../../../vault/tokens/index.ts';

const GROUPS_MAX = 100;

/** The groups of the namespaces inside a person's own that contain them, such as "shop/admins", even if they are disabled. */
export async function groupsBelow(
  { guests }: Pick<Authenticator, 'guests'>,
  storage: StorageView,
  home: NamespaceRef,
  person: EntityRecord,
): Promise<readonly string[]> {
  const member = identityOf(person, (id) => readGroup(storage, home.uuid, id));
  const found: string[] = [];
  for await (const { namespace, identity } of guestNamespaces(
    guests,
    storage,
    { home, member },
    home,
  )) {
    found.push(...identity.groups.map(({ name }) => `${namespace.path}/${name}`));
    if (found.length >= GROUPS_MAX) break;
  }
  return found.slice(0, GROUPS_MAX).sort();
}
