import type { ReadContext } from '../../../vault/index.ts';
import { relativePath } from '../../../vault/records/index.ts';

/** Whether the caller has any right below a path. Policies contain paths relative to their own namespace. */
export function mayReach(
  { caller, namespace }: Pick<ReadContext, 'caller' | 'namespace'>,
  path: string,
): boolean {
  const below = relativePath(caller.namespace, namespace);
  if (below === undefined) return false;
  return caller.acl.reaches(below === '' ? `${path}/` : `${below}/${path}/`);
}
