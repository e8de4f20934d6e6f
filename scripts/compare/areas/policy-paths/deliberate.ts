import { beats, bestWildcard, matcher } from '../../../../test/vault/policy/naive-policy.ts';
import type { Deliberate } from '../../search/index.ts';
import type { Case, Rule } from './cases.ts';

type Difference = Parameters<Deliberate<Case>['matches']>[0];

const TEMPLATE = /\{\{.*?\}\}/g;

export const deliberate: readonly Deliberate<Case>[] = [
  {
    request: 'Listing `a/` if different rules with wildcards match `a/` and `a`',
    vault: 'the rule for `a` decides',
    ours: 'the rule for `a/` decides, or a more specific `deny` for `a`',
    why: 'a `deny` for `a/*` hides the names in the folder, and `list` on `a/*` shows no others',
    matches(difference) {
      const [folder = '', bare] = pathsOf(difference);
      const rules = filledRules(difference.input);
      const paths = rules.map(({ path }) => path);
      const own = bestWildcard(paths, folder);
      const ofName = bare && bestWildcard(paths, bare);
      if (!own || !ofName || own === ofName) return false;
      return !(rules.some((rule) => rule.path === ofName && denies(rule)) && beats(ofName, own));
    },
  },
  {
    request: 'A `deny` whose template has no value',
    vault: 'is ignored',
    ours: 'denies every path that it could mean',
    why: 'a missing value must not give more rights',
    matches: (difference) =>
      (difference.direction === 'we refuse' || difference.ours === 'deny') &&
      unfilledRules(difference.input).some(
        (rule) => denies(rule) && mayMean(rule, '?', difference),
      ),
  },
  {
    request: 'A template whose value is empty, or contains `/`, `*` or `+`',
    vault: 'puts the value into the path',
    ours: 'treats it as missing',
    why: 'whoever sets the value could reach the paths of others',
    matches: (difference) =>
      unfilledRules(difference.input).some(
        (rule) =>
          difference.input.team !== null && mayMean(rule, difference.input.team, difference),
      ),
  },
];

const denies = ({ capabilities }: Rule) => capabilities.includes('deny');

/** The path of the request, and for a folder also its name. */
function pathsOf({ label, about }: Difference): readonly string[] {
  const path: string = label === 'LIST' ? `${about.path}/` : (about.path ?? '');
  return path.endsWith('/') ? [path, path.slice(0, -1)] : [path];
}

function isFilled({ path }: Rule, { team }: Case): boolean {
  return !path.includes('{{') || (/^\w+$/.test(team ?? '') && !path.includes('none'));
}

function filledRules(input: Case): readonly Rule[] {
  const rules = input.policies.flat().filter((rule) => isFilled(rule, input));
  return rules.map((rule) => ({ ...rule, path: rule.path.replace(TEMPLATE, input.team ?? '') }));
}

function unfilledRules(input: Case): readonly Rule[] {
  return input.policies.flat().filter((rule) => !isFilled(rule, input));
}

function mayMean({ path }: Rule, value: string, difference: Difference): boolean {
  const filled = path.replace(TEMPLATE, value).replace(/(?<=[^/])\+|\*(?=.)/g, '-');
  return pathsOf(difference).some((at) => matcher(filled).test(at));
}
