/**
 * A literal implementation of Vault's documentation of policies, for comparisons. It is slow, and shares no
 * code with the one that authorises requests.
 */

/** A `path` block in its JSON form. */
export interface Stanza {
  readonly path: string;
  readonly capabilities: readonly string[];
  readonly allowed_parameters?: Readonly<Record<string, readonly string[]>>;
  readonly denied_parameters?: Readonly<Record<string, readonly string[]>>;
  readonly required_parameters?: readonly string[];
  /** Seconds. */
  readonly min_wrapping_ttl?: number;
  readonly max_wrapping_ttl?: number;
}

export interface Question {
  readonly path: string;
  readonly capability: string;
  /** Seconds; undefined: the answer is not wrapped. */
  readonly wrapTtl: number | undefined;
  readonly parameters: Readonly<Record<string, string>>;
}

/** The values for templates, by their text in the template. */
export type Facts = Readonly<Record<string, string | undefined>>;

const TEMPLATE = /\{\{(.*?)\}\}/g;

export function naivelyAllowed(all: readonly Stanza[], facts: Facts, asked: Question): boolean {
  const isListing = asked.capability === 'list';
  const bare = asked.path.replace(/\/$/, '');
  const candidates = isListing ? [asked.path, bare] : [asked.path];
  const known = all.filter(({ path }) => isWhole(path, facts));
  const unknown = all.filter((one) => !known.includes(one));
  if (unknown.some((one) => isDenied([one]) && candidates.some((at) => couldBe(one, facts, at))))
    return false;
  const filled = known.map((one) => ({ ...one, path: fill(one.path, facts) }));
  const paths = filled.map(({ path }) => path);
  const winner = winnerOf(paths, candidates, (path) =>
    isDenied(filled.filter((one) => one.path === path)),
  );
  const said = filled.filter(({ path }) => path === winner);
  return (
    said.some(({ capabilities }) => capabilities.includes(asked.capability)) &&
    !isDenied(said) &&
    isWrappedWell(said, asked.wrapTtl) &&
    (['delete', 'list'].includes(asked.capability) || isWithinParameters(said, asked.parameters))
  );
}

const isDenied = (said: readonly Stanza[]) => said.some((one) => one.capabilities.includes('deny'));

/** A value must be a single plain name. Others don't count, because they could match more. */
const isValue = (text: string | undefined): text is string =>
  text !== undefined && !['', '.', '..'].includes(text) && !/[/*+,{}]/.test(text);

const isWhole = (path: string, facts: Facts) =>
  [...path.matchAll(TEMPLATE)].every(([, words = '']) => isValue(facts[words]));

const fill = (path: string, facts: Facts) =>
  path.replace(TEMPLATE, (_, words: string) => facts[words] ?? '');

/** Whether a rule whose template has no value could match a path if it had one. */
function couldBe({ path }: Stanza, facts: Facts, at: string): boolean {
  const parts = path.split(/(\{\{.*?\}\})/);
  const filled = parts.map((part) => {
    const [, words] = /^\{\{(.*)\}\}$/.exec(part) ?? [];
    if (words === undefined) return part;
    const value = facts[words];
    return isValue(value) ? value : '?';
  });
  return matcher(filled.join('')).test(at);
}

export function winnerOf(
  paths: readonly string[],
  candidates: readonly string[],
  denies: (path: string) => boolean,
): string | undefined {
  for (const at of candidates) if (paths.includes(at) && isExact(at)) return at;
  const [own, ofName] = candidates.map((at) => bestWildcard(paths, at));
  if (own === undefined || ofName === undefined) return own ?? ofName;
  return denies(ofName) && beats(ofName, own) ? ofName : own;
}

export function bestWildcard(paths: readonly string[], at: string): string | undefined {
  const matching = paths.filter((one) => !isExact(one) && matcher(one).test(at));
  return matching.length === 0 ? undefined : matching.reduce((a, b) => (beats(a, b) ? a : b));
}

const isExact = (rule: string) => !rule.endsWith('*') && !rule.split('/').includes('+');

/** "?" matches an unknown part of one segment. */
export function matcher(rule: string): RegExp {
  const body = rule.replace(/\*$/, '').split('/');
  const parts = body.map((part) => (part === '+' ? '[^/]*' : part.replaceAll('?', '[^/]*')));
  return new RegExp(`^${parts.join('/')}${rule.endsWith('*') ? '.*' : ''}$`);
}

/** Which of two matching rules with a wildcard takes precedence. */
export function beats(a: string, b: string): boolean {
  const first = (rule: string) => {
    const at = rule.search(/(?:^|(?<=\/))\+(?=\/|$)|\*$/);
    return at === -1 ? rule.length : at;
  };
  const pluses = (rule: string) => rule.split('/').filter((part) => part === '+').length;
  if (first(a) !== first(b)) return first(a) > first(b);
  if (a.endsWith('*') !== b.endsWith('*')) return b.endsWith('*');
  if (pluses(a) !== pluses(b)) return pluses(a) < pluses(b);
  if (a.length !== b.length) return a.length > b.length;
  return a > b;
}

/** If several policies have a limit, the lower one counts. */
function isWrappedWell(said: readonly Stanza[], ttl: number | undefined): boolean {
  const bounds = (name: 'min_wrapping_ttl' | 'max_wrapping_ttl') =>
    said.flatMap((one) => one[name] ?? []).filter((one) => one > 0);
  const [mins, maxs] = [bounds('min_wrapping_ttl'), bounds('max_wrapping_ttl')];
  if (mins.length + maxs.length === 0) return true;
  if (ttl === undefined) return false;
  const isLong = mins.length === 0 || ttl >= Math.min(...mins);
  return isLong && (maxs.length === 0 || ttl <= Math.min(...maxs));
}

function isWithinParameters(said: readonly Stanza[], given: Question['parameters']): boolean {
  const names = Object.keys(given);
  const required = said.flatMap((one) => one.required_parameters ?? []);
  if (!required.every((name) => names.includes(name))) return false;
  if (names.length === 0) return true;
  const listed = (kind: 'allowed_parameters' | 'denied_parameters', name: string) =>
    said.flatMap((one) => {
      const values = one[kind]?.[name];
      return values === undefined ? [] : [values];
    });
  const isIn = (lists: readonly (readonly string[])[], value: string) =>
    lists.some((values) => values.length === 0 || values.some((one) => isLike(value, one)));
  if (listed('denied_parameters', '*').length > 0) return false;
  if (names.some((name) => isIn(listed('denied_parameters', name), given[name] ?? '')))
    return false;
  if (!said.some((one) => Object.keys(one.allowed_parameters ?? {}).length > 0)) return true;
  return names.every((name) => {
    const lists = listed('allowed_parameters', name);
    if (lists.length === 0) return listed('allowed_parameters', '*').length > 0;
    return isIn(lists, given[name] ?? '');
  });
}

function isLike(value: string, pattern: string): boolean {
  if (pattern.endsWith('*')) return value.startsWith(pattern.slice(0, -1));
  return pattern.startsWith('*') ? value.endsWith(pattern.slice(1)) : value === pattern;
}
