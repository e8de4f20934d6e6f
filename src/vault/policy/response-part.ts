import { type Acl, type AclQuestion, isPartial } from './acl.ts';
import { couldAllow } from './capabilities-at.ts';
import { fillFilterPath } from './filter-path.ts';
import type { PartialRights } from './policy-rule.ts';

type Limit = PartialRights & { readonly path: string };
type Asked = Pick<AclQuestion, 'path' | 'alsoAllowedAt' | 'alsoLimitedAt'>;

/**
 * The fields of a secret that a caller is limited to; undefined if no rule limits them. It doesn't say whether the
 * caller may read the secret. An agent gets the fields that all of its sides allow.
 */
export function readableFields(acl: Acl, asked: Asked): readonly string[] | undefined {
  const [first, ...others] = partialRights(acl, asked, 'read');
  return first?.fields.filter((field) => others.every(({ fields }) => fields.includes(field)));
}

/** Decides whether a list shows a name. The name of a folder ends with "/". */
export type NameFilter = (name: string) => boolean;

/**
 * The filter that a caller's rules put on the list of a folder; undefined if there is none. It doesn't say whether the
 * caller may list the folder. Everything that shows names because of `list` or `scan` must apply it.
 */
export function listFilter(
  acl: Acl,
  asked: Asked,
  capability: AclQuestion['capability'] = 'list',
): NameFilter | undefined {
  const limits = partialRights(acl, asked, capability);
  if (limits.length === 0) return undefined;
  const { sides } = acl;
  const part = { isPartEnough: true };
  return (key) => {
    const needed = key.endsWith('/') ? 'list' : 'read';
    return limits.every(({ filters, path }) =>
      filters.some((filter) => {
        const at = fillFilterPath(filter, { path, key });
        return at !== undefined && sides.every((one) => couldAllow(one.acl, at, needed, [], part));
      }),
    );
  };
}

/** The limits from each side of the ACL and each path of the request. All of them apply. */
function partialRights(
  acl: Acl,
  { path, alsoAllowedAt = [], alsoLimitedAt = [] }: Asked,
  capability: AclQuestion['capability'],
): readonly Limit[] {
  const found: Limit[] = [];
  for (const side of acl.sides)
    for (const at of [path, ...alsoAllowedAt, ...alsoLimitedAt]) {
      const grant = side.acl.decidingGrant(at, capability);
      if (grant?.partial !== undefined && isPartial(grant, capability))
        found.push({ ...grant.partial, path: at });
    }
  return found;
}
