import { relativePath } from '../../records/namespace-record.ts';
import { isDamaged } from '../../storage/damaged.ts';
import type { RecordArea } from '../../storage/storage.ts';
import type { WriteContext } from '../operations/contexts.ts';

export type DroppingContext = Pick<WriteContext, 'storage' | 'caller' | 'namespace' | 'wrapMs'>;

/**
 * Whether a request that deletes or restores this very record may drop it, because nobody can decrypt it.
 *
 * For every other request such a record is an error, and never absent, because it may have forbidden something. A
 * restore loses its restrictions, too, so it needs the right to delete the record. The transaction has read the
 * record, so it conflicts if a restore or another leader replaces that meanwhile.
 *
 * @param deletedAt the path for policies at which the record is deleted.
 */
export function mayDropDamaged(
  c: DroppingContext,
  { area, path }: { readonly area: RecordArea; readonly path: readonly string[] },
  deletedAt: string,
): boolean {
  if (!isDamaged(c.storage, area, path)) return false;
  const below = relativePath(c.caller.namespace, c.namespace);
  if (below === undefined) return false;
  return c.caller.acl.allows({
    path: below === '' ? deletedAt : `${below}/${deletedAt}`,
    capability: 'delete',
    sudo: false,
    wrapMs: c.wrapMs,
    isUse: true,
    parameters: () => ({}),
  });
}
