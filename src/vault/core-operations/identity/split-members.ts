/** Decides which members of a group belong to its own namespace, and which to one above. */
import type { Uuid } from '../../../barrier/index.ts';
import { type Steps } from '../../../lib/index.ts';
import { readEntity } from '../../identity/entities.ts';
import { readGroup } from '../../identity/groups.ts';
import { namespacesAbove } from '../../namespaces/namespaces-within.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';

type Scope = Pick<ReadContext, 'storage' | 'namespace'>;

/**
 * Separates the ids of namespaces above from all others, which the caller must check. So the id of a sibling or child
 * gets the same error as an unknown one.
 * @param previous the group's outer members. They stay valid, so that a tenant doesn't learn who was deleted above.
 */
export function* splitMembers(
  scope: Scope,
  kind: 'entity' | 'group',
  ids: readonly string[],
  previous: readonly string[] = [],
): Steps<Readonly<Record<'own' | 'outer', readonly string[]>>> {
  const { storage, namespace } = scope;
  const above = namespacesAbove(storage, namespace);
  if (above.length === 0) return { own: ids, outer: [] };
  const read = kind === 'entity' ? readEntity : readGroup;
  const listed = new Set(previous);
  const own: string[] = [];
  const outer: string[] = [];
  for (const id of new Set(ids)) {
    yield;
    const isIn = (uuid: Uuid) => read(storage, uuid, id) !== undefined;
    const isOuter = listed.has(id) || (!isIn(namespace.uuid) && above.some(isIn));
    (isOuter ? outer : own).push(id);
  }
  return { own, outer };
}
