import { type Acl, type AclQuestion, isPartial } from './acl.ts';
import type { PartialRights } from './policy-rule.ts';

type Asked = Pick<AclQuestion, 'path' | 'alsoAllowedAt' | 'alsoLimitedAt'>;

/**
 * The fields of a secret that a caller is limited to; undefined if no rule limits them. It doesn't say whether the
 * caller may read the secret. An agent gets the fields that all of its sides allow.
 */
export function readableFields(acl: Acl, asked: Asked): readonly string[] | undefined {
  const [first, ...others] = partialRights(acl, asked, 'read');
  return first?.fields.filter((field) => others.every(({ fields }) => fields.includes(field)));
}

/** The limits from each side of the ACL and each path of the request. All of them apply. */
function partialRights(
  acl: Acl,
  { path, alsoAllowedAt = [], alsoLimitedAt = [] }: Asked,
  capability: AclQuestion['capability'],
): readonly PartialRights[] {
  const found: PartialRights[] = [];
  for (const side of acl.sides)
    for (const at of [path, ...alsoAllowedAt, ...alsoLimitedAt]) {
      const grant = side.acl.decidingGrant(at, capability);
      if (grant?.partial !== undefined && isPartial(grant, capability)) found.push(grant.partial);
    }
  return found;
}
