import { folded, ofAllLogins } from '../../logins/deliberate.ts';
import type { Deliberate, Difference } from '../../search/index.ts';
import { type Group, mappedNames } from './entries.ts';
import type { Case } from './play.ts';

type Found = Difference & { readonly input: Case };

const isGrant = ({ at }: Difference) => at === 'policies' || at === 'groups';
const onlyIn = (names: readonly string[], others: readonly string[]) =>
  names.filter((name) => !others.includes(name));

const isCaseSensitive = ({ config }: Case) => String(config['case_sensitive_names']) === 'true';
const isOdd = ({ name, namedBy }: Group, { groupsBy }: Case) =>
  name.startsWith('cn=') || (namedBy === 'ou' && /^(?:dn|absent|memberOf)/.test(groupsBy));
const isRespelled = ({ about }: Difference) =>
  about.typed !== about.name || JSON.stringify(about).includes('İ');
/** Vault refuses a renewal if it would now find other policies. */
const isOtherRenewal = ({ label, direction, vaultMessage }: Difference) =>
  label === 'renew' && (direction === 'we refuse' || /policies have changed/.test(vaultMessage));

/** Whether all that only we grant is the person's own, and Vault misses it for one of the reasons below. */
function grantsOnlyOwn(one: Found): boolean {
  const { about, input } = one;
  const isSearchedByName =
    isRespelled(one) && !['member', 'memberOf by DN'].includes(input.groupsBy);
  const isMappedOtherwise = isCaseSensitive(input) && input.mapped !== 'exact';
  const isUserMissed = isRespelled(one) || isCaseSensitive(input);
  const groups = (about.groups as Group[]).filter(
    (group) => isOdd(group, input) || isSearchedByName || isMappedOtherwise,
  );
  const names = groups.flatMap(({ name, formerName }) => [name, formerName]);
  if (groups.some(({ name }) => name === input.groups[0]?.name)) names.push('1000');
  if (isUserMissed && about.person === 0) names.push('local');
  const policies = names.map((name) => `group-${mappedNames(input.groups).indexOf(name)}`);
  if (isUserMissed) policies.push(`person-${about.person}`);
  return onlyIn(onlyIn(one.ours, one.vault), one.at === 'groups' ? names : policies).length === 0;
}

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
      if (direction === 'we allow' && one.label === 'log in')
        return about.isRightPassword && about.typed.endsWith(' ');
      if (/^metadata\.(?:raw|effective)Username$/.test(at)) return true;
      if (isGrant(one))
        return (
          grantsOnlyOwn(one) &&
          (isOtherName || (isRespelled(one) && onlyIn(vault, ours).length === 0))
        );
      if (one.label === 'renew')
        return isOtherName ? isOtherRenewal(one) : isRespelled(one) && direction === 'we refuse';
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
      isCaseSensitive(one.input) &&
      ((isGrant(one) && grantsOnlyOwn(one) && onlyIn(one.vault, one.ours).length === 0) ||
        (one.label === 'renew' && one.direction === 'we refuse')),
  },
  {
    request: 'An LDAP group whose entry is not named by `cn`, or whose `cn` looks like a DN',
    vault: 'is its whole DN, or a part of its name',
    ours: "is the value in its entry's own name",
    why: 'a group called `cn=admins` must not get the policies of `admins`',
    matches: (one) =>
      (isGrant(one) ? grantsOnlyOwn(one) : isOtherRenewal(one)) &&
      one.about.groups.some((group: Group) => isOdd(group, one.input)),
  },
];
