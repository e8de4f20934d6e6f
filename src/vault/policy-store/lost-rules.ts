import { type Steps } from '../../lib/index.ts';
import { isReserved } from '../policy/is-reserved.ts';
import { amongMounts, isGlobDenial } from '../policy/meant-denials.ts';
import { byPriority, everyCapability, type PolicyRule, pathForm } from '../policy/policy-rule.ts';
import { asMeant, warningOf } from '../policy/rule-warnings.ts';
import { type PolicyRoute, RouteTree } from './route-tree.ts';

/** Everything in a namespace that requests can reach. */
export interface PolicyScope {
  readonly routes: readonly PolicyRoute[];
  /** By engine type: the routes below each of its mounts. */
  readonly engines: ReadonlyMap<string, readonly PolicyRoute[]>;
  readonly mounts: readonly { readonly path: string; readonly type: string }[];
  /** Rules for paths below these namespaces aren't checked. */
  readonly namespaces: readonly string[];
}

const AUTH = 'auth';
/** Ends the warning about a rule for a path where something may be mounted later. */
export const NOTHING_MOUNTED = 'nothing is mounted there';

/** Warnings about rules that won't have the effect that their author expects: one sentence for each. */
export function* lostRules(
  rules: readonly PolicyRule[],
  scope: PolicyScope,
): Steps<readonly string[]> {
  const known = new KnownScope(scope);
  const find = amongMounts(scope.mounts, scope.namespaces);
  const checked = rules.slice(0, CHECKED_MAX);
  const sorted = checked.toSorted((a, b) => (a.path < b.path ? -1 : a.path > b.path ? 1 : 0));
  const warnings: string[] = [];
  for (const rule of checked) {
    yield;
    const meant = asMeant(rule, find);
    const why = warningOf(meant) ?? lostBecause(meant, known) ?? hiddenBecause(rule, sorted);
    if (why !== undefined) warnings.push(`path ${JSON.stringify(rule.path)} ${why}`);
  }
  return warnings;
}

export function routeTreeOf({ routes, engines, mounts }: PolicyScope): RouteTree {
  const all = new RouteTree(routes);
  const inside = new Map([...engines].map(([type, own]) => [type, new RouteTree(own)]));
  for (const { path, type } of mounts) {
    const tree = inside.get(type);
    if (tree !== undefined) all.mount(path, tree);
  }
  return all;
}

/** Larger policies are generated, and checking all their rules would take long. */
const CHECKED_MAX = 1024;

/** Indexes the routes, so that a thousand rules can be checked against a thousand mounts. */
class KnownScope {
  readonly routes: RouteTree;
  readonly namespaces: ReadonlySet<string>;
  /** The paths of auth methods, including the built-in one for tokens. */
  readonly methods: RouteTree;
  readonly #mounts: ReadonlySet<string>;
  /** Mounts by their paths in lower case. */
  readonly #folded: ReadonlyMap<string, string>;
  /** The length of the longest mount path. */
  readonly #charsMax: number;

  constructor(scope: PolicyScope) {
    const { mounts, namespaces } = scope;
    const paths = mounts.map(({ path }) => path);
    const methods = [`${AUTH}/token`, ...paths.filter((path) => path.startsWith(`${AUTH}/`))];
    this.methods = new RouteTree(
      methods.map((path) => ({ path: `${path}/{path}`, capabilities: [] })),
    );
    this.routes = routeTreeOf(scope);
    this.namespaces = new Set(namespaces);
    this.#mounts = new Set(paths);
    this.#folded = new Map(paths.map((path) => [path.toLowerCase(), path]));
    // Some characters become longer in lower case.
    const spelled = [...paths, ...this.#folded.keys()];
    this.#charsMax = spelled.reduce((most, path) => Math.max(most, path.length), 0);
  }

  mountOf(path: string): string | undefined {
    return prefixesOf(path, this.#charsMax).find((candidate) => this.#mounts.has(candidate));
  }

  /** Finds the mount at a path, ignoring letter case. */
  mountLike(path: string): string | undefined {
    const found = prefixesOf(path.toLowerCase(), this.#charsMax).find((candidate) =>
      this.#folded.has(candidate),
    );
    return found === undefined ? undefined : this.#folded.get(found);
  }

  isMet(path: string): boolean {
    return this.routes.matching(path)?.length !== 0;
  }
}

/** Returns "a", "a/b" and "a/b/c" for "a/b/c", up to a length, because thousands of parts would take seconds. */
function prefixesOf(path: string, charsMax: number): readonly string[] {
  const parts = `${path}/`
    .slice(0, charsMax + 1)
    .split('/')
    .slice(0, -1);
  return parts.map((_, at) => parts.slice(0, at + 1).join('/'));
}

function lostBecause(rule: PolicyRule, scope: KnownScope): string | undefined {
  const { path } = rule;
  const [first = '', ...rest] = path.split('/');
  if (first === '*' || first === '+' || first.includes('{{') || isGlobDenial(rule))
    return undefined;
  if (first === AUTH && scope.methods.matching(path)?.length === 0)
    return `matches nothing: ${NOTHING_MOUNTED}`;
  // The vault has more paths than its operations declare, because some depend on a request's fields.
  if (scope.namespaces.has(first) || isReserved(first)) return undefined;
  if (first === 'v1' && rest.length > 0 && scope.mountOf(path) === undefined)
    return `matches nothing: "v1/" belongs to the address, write "${rest.join('/')}"`;
  const met = scope.routes.matching(path);
  if (met === undefined) return undefined;
  if (met.length === 0) return unmetBecause(path, scope);
  const needed = new Set(met.flatMap(({ capabilities }) => capabilities));
  const allowed = everyCapability(rule);
  // Credentials that can be read can also be used by a broker.
  if (needed.has('read')) needed.add('use');
  const idle = allowed.filter(
    (capability) => capability !== 'deny' && capability !== 'sudo' && !needed.has(capability),
  );
  return idle.length === 0 || idle.length < allowed.length
    ? undefined
    : `allows nothing: no operation needs ${idle.join(' or ')} there, only ${[...needed].sort().join(', ')}`;
}

function unmetBecause(path: string, scope: KnownScope): string {
  const folded = foldedPath(path, scope);
  if (folded !== undefined) return `matches nothing: paths are case-sensitive, write "${folded}"`;
  const mount = scope.mountOf(path);
  if (mount === undefined) return `matches nothing: ${NOTHING_MOUNTED}`;
  const inside = path.slice(mount.length + 1);
  if (!scope.isMet(`${mount}/data/x`)) return 'matches nothing that can be requested';
  return `matches nothing: secrets of "${mount}" are at "${mount}/data/${inside}", and their lists and metadata at "${mount}/metadata/${inside}"`;
}

/** The correct spelling of a path, if only the letter case of a mount or of the engine's own part is wrong. */
function foldedPath(path: string, scope: KnownScope): string | undefined {
  const mount = scope.mountLike(path);
  if (mount === undefined) return undefined;
  const [, first = '', ...rest] = path.slice(mount.length).split('/');
  const written = [mount, first.toLowerCase(), ...rest].join('/');
  const needed = [mount, first, ...rest].join('/');
  return [needed, written].find((candidate) => candidate !== path && scope.isMet(candidate));
}

/**
 * Warns about a rule that is hidden by a more specific one. Rules for different paths are never merged, although people
 * who write two such rules expect it.
 * @param sorted all rules, by path.
 */
function hiddenBecause(rule: PolicyRule, sorted: readonly PolicyRule[]): string | undefined {
  if (pathForm(rule.path) !== 'prefix' || rule.capabilities.includes('deny')) return undefined;
  const prefix = rule.path.slice(0, -1);
  for (let at = firstFrom(sorted, prefix); at < sorted.length; at++) {
    const policyRule = sorted[at];
    if (policyRule === undefined || !policyRule.path.startsWith(prefix)) return undefined;
    const isHiding =
      policyRule.path !== rule.path &&
      byPriority(policyRule.path, rule.path) < 0 &&
      policyRule.capabilities.length > 0 &&
      !policyRule.capabilities.includes('deny') &&
      policyRule.capabilities.every((capability) => !rule.capabilities.includes(capability));
    if (isHiding)
      return `does not apply where "${policyRule.path}" matches, which allows only ${policyRule.capabilities.join(', ')}: rules of different paths are not merged`;
  }
  return undefined;
}

/** Index of the first rule whose path isn't before the given one. */
function firstFrom(sorted: readonly PolicyRule[], path: string): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((sorted[middle]?.path ?? '') < path) low = middle + 1;
    else high = middle;
  }
  return low;
}
