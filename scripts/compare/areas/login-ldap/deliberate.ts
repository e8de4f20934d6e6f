import { folded, ofAllLogins } from '../../logins/deliberate.ts';
import type { Deliberate, Difference } from '../../search/index.ts';
import type { Case } from './index.ts';

const isGrant = ({ at }: Difference) => at === 'policies' || at === 'groups';
const onlyIn = (names: readonly string[], others: readonly string[]) =>
  names.filter((name) => !others.includes(name));

export const deliberate: readonly Deliberate<Case>[] = [
  ...ofAllLogins,
  {
    request: 'The name of a person who logs in with LDAP',
    vault: 'is partly as it was typed, also in `rawUsername` and `effectiveUsername` of the alias',
    ours: 'is as in the directory, by default in lower case, and the alias has only `name`',
    why: 'no spelling and no second name escapes a `deny` or a disabled entity',
    matches(one) {
      const { at, ours, vault, about, direction } = one;
      const isOtherName = about.typed?.toLowerCase() !== about.name?.toLowerCase();
      if (direction === 'we allow' && one.label === 'log in') return about.typed?.endsWith(' ');
      if (/^metadata\.(?:raw|effective)Username$/.test(at)) return true;
      const isRespelled = about.typed !== about.name || JSON.stringify(about).includes('İ');
      if (isGrant(one)) return isOtherName || (isRespelled && onlyIn(vault, ours).length === 0);
      if (one.label === 'renew') return isOtherName || (isRespelled && direction === 'we refuse');
      const names = [about.typed, about.typed?.trim(), about.name].map(folded);
      return (
        ['alias', 'metadata.name', 'metadata.username', 'displayName'].includes(at) &&
        (isOtherName || [ours, vault].every((name) => names.includes(folded(name))))
      );
    },
  },
  {
    request: '`users/NAME` and `groups/NAME` under `case_sensitive_names`',
    vault: 'apply to one spelling',
    ours: 'apply in any letter case',
    why: 'directories compare these names without case, so a `deny` holds for each spelling',
    matches: (one) =>
      String(one.input.config['case_sensitive_names']) === 'true' &&
      ((isGrant(one) && onlyIn(one.vault, one.ours).length === 0) ||
        (one.label === 'renew' && one.direction === 'we refuse')),
  },
  {
    request: 'An LDAP group whose entry is not named by `cn`, or whose `cn` looks like a DN',
    vault: 'is its whole DN, or a part of its name',
    ours: "is the value in its entry's own name",
    why: 'a group called `cn=admins` must not get the policies of `admins`',
    matches: (one) =>
      (isGrant(one) || one.label === 'renew') &&
      one.about.groups.some(
        ({ name, namedBy }: Case['groups'][number]) =>
          name.startsWith('cn=') ||
          (namedBy === 'ou' && /^(?:dn|absent|memberOf)/.test(one.input.groupsBy)),
      ),
  },
];
