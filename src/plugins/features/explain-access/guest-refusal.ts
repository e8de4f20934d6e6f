import type { NamespaceRef } from '../../../vault/index.ts';
import { relativePath } from '../../../vault/namespaces/index.ts';
import type { StoredRefusal } from './refusal-memory.ts';

/**
 * The refusal in the terms of the policies that have decided it: those of the token, or those that the groups of a
 * namespace below have added. Undefined if they belong to a namespace above the viewer's.
 */
export function refusalSeenFrom(
  viewer: NamespaceRef,
  found: StoredRefusal,
): StoredRefusal | undefined {
  const { who, question } = found;
  const isTokenVisible = relativePath(viewer, who.namespace) !== undefined;
  if (question?.added === undefined) return isTokenVisible ? found : undefined;
  const { namespace, prefix, policies } = question.added;
  if (relativePath(viewer, namespace) === undefined) return undefined;
  const inside = (path: string) => path.slice(prefix.length);
  const { grant } = question;
  return {
    ...found,
    ...(isTokenVisible ? {} : { remoteAddress: '', correlationId: '' }),
    path: inside(found.path),
    who: {
      ...who,
      ...(isTokenVisible ? {} : { displayName: '', accessor: '' }),
      policies,
      namespace,
    },
    question: {
      ...question,
      path: inside(question.path),
      grant: grant && { ...grant, path: inside(grant.path) },
    },
  };
}
