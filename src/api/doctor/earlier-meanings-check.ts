import { shellWord } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Check, Trouble } from './check.ts';

type Affected = ResponseOf<'why.earlierMeanings'>['objects'][number];

const MORE = { found: 'There are more', mend: 'settle these, and run strongroom doctor again' };

/** Names the stored policies and roles whose meaning the cluster has inferred from its data format. */
export const earlierMeaningsCheck: Check = {
  id: 'earlier-meanings',
  isSlow: true,
  fromDay: 0,
  isAdvice: true,
  subject: 'policies and roles of earlier releases',
  about: 'No stored policy or role depends on the release that wrote it',
  problem: 'Releases 0.2.0 and 0.2.1 read a stored policy or role differently',
  why: 'Neither marked what it wrote, so confirm the meaning: docs/guides/operations/upgrade.md#policies-and-roles-of-earlier-releases',
  // So an earlier node, or a token without the right, never changes the exit status.
  applies: async (facts) => (await facts.query('why.earlierMeanings', {})).objects.length > 0,
  async look(facts) {
    const { objects, more } = await facts.query('why.earlierMeanings', {});
    // The store lists them by their encrypted names.
    const sorted = objects.toSorted(
      (a, b) =>
        a.namespace.localeCompare(b.namespace) ||
        a.mount.localeCompare(b.mount) ||
        a.name.localeCompare(b.name),
    );
    return [...sorted.map(troubleOf), ...(more ? [MORE] : [])];
  },
};

function troubleOf(affected: Affected): Trouble {
  const { namespace, mount, name, path, parameter, release, wasIgnored } = affected;
  const where = namespace === '' ? '' : ` in namespace ${namespace}`;
  const flag = namespace === '' ? '' : ` --namespace ${shellWord(namespace)}`;
  if (mount === '') {
    const policy = `${shellWord(name)}${flag}`;
    return {
      found: wasIgnored
        ? `Policy ${name}${where} now obeys "${parameter}" at ${path}, which 0.2.0 ignored`
        : `Policy ${name}${where} reads "${parameter}" at ${path} as ${release} did`,
      mend: `confirm it, or ${wasIgnored ? 'remove that parameter first' : 'name the other release'}: ${confirmation(affected, policy)}`,
    };
  }
  const role = `${mount}/role/${name}`;
  const isBound = release === '0.2.0';
  return {
    found: `${role}${where} ${isBound ? 'refuses' : 'accepts'} logins outside ${parameter}, as ${release} did`,
    mend: `confirm it, or choose the opposite: strongroom write${flag} ${shellWord(role)} bind_login_to_token_cidrs=${isBound}`,
  };
}

/** Gives a command only if it can be run as it is, and changes no decision. */
function confirmation({ release, isJson, isMixed, casRequired }: Affected, policy: string): string {
  const write = `strongroom policy write ${policy}`;
  if (!isJson && !isMixed && !casRequired)
    return `text=$(strongroom policy read ${policy}) && printf '%s\\n# parameters: ${release}\\n' "$text" | ${write} -`;
  const edit = isJson
    ? `"comment": "parameters: ${release}" to one of its rules`
    : `the line "# parameters: ${release}"`;
  const caution = isMixed
    ? '. This also changes its rules from other releases, so first move those to another policy'
    : '';
  // The confirmation sends the version that it has shown as `cas`.
  return `add ${edit}, then: ${write} FILE --confirm${caution}`;
}
