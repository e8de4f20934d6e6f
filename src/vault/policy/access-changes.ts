/**
 * Compares the rights of two ACLs. Only one rule decides a path, so comparing rules is not enough: a new rule can hide a
 * wider one, and a removed rule can uncover one. Instead both ACLs decide about examples of each changed rule, and of its
 * overlap with each other rule.
 */
import type { Steps } from '../../lib/index.ts';
import { type Acl, isLimited, isPartial, isWithin } from './acl.ts';
import { appliesTo } from './control-group.ts';
import type { Grant } from './grant.ts';
import { allowable, type Capability, folderPath, isOfFolder } from './policy-rule.ts';

/** How rights change at the paths that match a pattern, except where a more specific rule decides. */
export interface AccessChange {
  readonly path: string;
  /** Capabilities, each with its limits, such as "read (with approval)". */
  readonly gains: readonly string[];
  readonly loses: readonly string[];
  /** Capabilities that stay, but with other limits. */
  readonly changes: readonly string[];
}

type Column = Exclude<keyof AccessChange, 'path'>;

/** A name that no rule can contain. */
const ANY = '\x01';
const NO_LONGER_DENIED = 'no longer denied explicitly';

/**
 * Yields the changes of rights, and `undefined` in between, so that the caller can pause.
 * @param patterns the paths of all rules that differ between the two.
 */
export function* accessChanges(
  before: Acl,
  after: Acl,
  patterns: readonly string[],
): Generator<AccessChange | undefined> {
  const sides = [...before.sides, ...after.sides];
  const paths = new Set<string>();
  for (const { acl } of sides) {
    for (const { path } of acl.grants) paths.add(path);
    yield undefined;
  }
  const others = [...paths];
  const depth = others.reduce((most, path) => Math.max(most, path.split('/').length), 0) + 1;
  // Rules that decide about several overlaps are reported at the first, which is the widest.
  const seen = new Set<string>();
  for (const path of withOverlaps(patterns, others)) {
    const found = {
      gains: new Set<string>(),
      loses: new Set<string>(),
      changes: new Set<string>(),
    };
    for (const example of path === undefined ? [] : examplesOf(path, depth)) {
      for (const capability of [...allowable, 'deny'] as const) {
        const at = isOfFolder(capability) ? folderPath(example) : example;
        const [was, now] = [deciding(before, at, capability), deciding(after, at, capability)];
        const key = JSON.stringify([
          capability,
          ...[was, now].map((all) => all.map((one) => one?.path)),
        ]);
        if (seen.has(key)) continue;
        seen.add(key);
        const change = difference(was, now, capability);
        if (change !== undefined) found[change.column].add(change.text);
      }
      yield undefined;
    }
    const [gains, loses, changes] = [[...found.gains], [...found.loses], [...found.changes]];
    const isChanged = path !== undefined && gains.length + loses.length + changes.length > 0;
    yield isChanged ? { path, gains, loses, changes } : undefined;
  }
}

/** Finds paths that a rule denies before, but not after. A more specific rule may decide, or a template have changed. */
export function* liftedDenial(before: Acl, after: Acl): Steps<string | undefined> {
  const denied = before.grants.filter(({ capabilities }) => capabilities.has('deny'));
  if (denied.length === 0) return undefined;
  for (const change of accessChanges(
    before,
    after,
    denied.map(({ path }) => path),
  )) {
    if (change?.changes.includes(NO_LONGER_DENIED) === true) return change.path;
    yield;
  }
  return undefined;
}

/** Yields the patterns, and then their overlaps with the others, with `undefined` after each pattern's. */
export function* withOverlaps(patterns: readonly string[], others: readonly string[]) {
  const known = new Set(patterns);
  yield* known;
  const split = others.flatMap(formsOf);
  for (const pattern of patterns) {
    for (const segments of formsOf(pattern)) {
      for (const other of split) {
        const both = overlap(segments, other);
        if (both !== undefined && !known.has(both)) yield both;
        if (both !== undefined) known.add(both);
      }
    }
    yield undefined;
  }
}

/** The segments of a pattern. A rule for "a" also decides about the list of "a/". */
function formsOf(pattern: string): readonly (readonly string[])[] {
  const forms = pattern.endsWith('*') ? [pattern] : [pattern, folderPath(pattern)];
  return forms.map((form) => form.split('/'));
}

/** The pattern of the paths that match both patterns; undefined if there are none. */
export function overlap(a: readonly string[], b: readonly string[]): string | undefined {
  const both: string[] = [];
  for (let at = 0; at < a.length && at < b.length; at++) {
    const [x = '', y = ''] = [a[at], b[at]];
    const isGlobX = at === a.length - 1 && x.endsWith('*');
    const isGlobY = at === b.length - 1 && y.endsWith('*');
    if (isGlobX && (y === '+' || y.startsWith(x.slice(0, -1))))
      return [...both, y === '+' && x !== '*' ? partly(x) : y, ...b.slice(at + 1)].join('/');
    if (isGlobY && (x === '+' || x.startsWith(y.slice(0, -1))))
      return [...both, x === '+' && y !== '*' ? partly(y) : x, ...a.slice(at + 1)].join('/');
    if (x !== y && x !== '+' && y !== '+') return undefined;
    both.push(x === '+' ? y : x);
  }
  return a.length === b.length ? both.join('/') : undefined;
}

/** One segment that begins like a glob. Policies have no notation for it, so it is written as "ab+". */
function partly(glob: string): string {
  return `${glob.slice(0, -1)}+`;
}

/** Paths that match a pattern but as few other rules as possible: one for each depth that a "*" can stand for. */
export function examplesOf(pattern: string, depth: number): readonly string[] {
  // The "+" at the end of a name comes from `partly`, or is a part of the name, as in "c++".
  const starts = new Set(
    [/\+(?=\/|$)/g, /(?<=^|\/)\+(?=\/|$)/g].map((plus) => pattern.replace(plus, ANY)),
  );
  // A rule for "a/+" also decides about the list of "a/".
  if (pattern.endsWith('/+')) return [...starts].flatMap((start) => [start, start.slice(0, -1)]);
  if (!pattern.endsWith('*')) return [...starts];
  const deeper = Math.max(1, depth - pattern.split('/').length + 1);
  return [...starts].flatMap((start) => [
    ...Array.from(
      { length: deeper },
      (_, more) => start.slice(0, -1) + ANY + `/${ANY}`.repeat(more),
    ),
    ...(start === '*' ? [] : [start.slice(0, -1)]),
  ]);
}

type Deciding = readonly (Grant | undefined)[];

export function deciding({ sides }: Acl, path: string, capability: Capability): Deciding {
  return sides.flatMap(({ acl }) => (acl.isRoot ? [] : [acl.decidingGrant(path, capability)]));
}

function difference(
  was: Deciding,
  now: Deciding,
  capability: Capability,
): { readonly column: Column; readonly text: string } | undefined {
  if (capability === 'deny') {
    // A denial also applies to the other paths of a request, so it matters even where nothing was allowed.
    const [wasDenied, isDenied] = [was, now].map((all) =>
      all.some((one) => one?.capabilities.has('deny')),
    );
    if (wasDenied === isDenied) return undefined;
    return {
      column: 'changes',
      text: isDenied ? 'denied explicitly' : NO_LONGER_DENIED,
    };
  }
  const [old, next] = [limitsOf(was, capability), limitsOf(now, capability)];
  if (JSON.stringify(old) === JSON.stringify(next)) return undefined;
  if (old === undefined) return { column: 'gains', text: described(capability, wordsOf(next)) };
  if (next === undefined) return { column: 'loses', text: described(capability, wordsOf(old)) };
  const [from, to] = [wordsOf(old) || 'no limits', wordsOf(next) || 'no limits'];
  const how = from === to ? `${to}, on other terms` : `was: ${from}; now: ${to}`;
  return { column: 'changes', text: described(capability, how) };
}

/** A limit on a capability in words, and its settings. */
type Limit = readonly [words: string, terms: unknown];

/** The limits on a capability; undefined if it isn't allowed at all. */
export function limitsOf(grants: Deciding, capability: Capability): readonly Limit[] | undefined {
  const limits: Limit[] = [];
  for (const grant of grants) {
    if (grant === undefined || grant.capabilities.has('deny')) return undefined;
    const partial = isPartial(grant, capability) ? grant.partial : undefined;
    if (partial === undefined && !isWithin(grant, capability)) return undefined;
    if (partial !== undefined && isOfFolder(capability)) limits.push(['filtered', partial.filters]);
    else if (partial !== undefined)
      limits.push([`only ${partial.fields.join(', ')}`, partial.fields]);
    const factors = grant.controlled?.factors.filter((one) => appliesTo(one, capability)) ?? [];
    if (factors.length > 0) limits.push(['with approval', factors]);
    if (grant.wrappedOnly) limits.push(['only wrapped', grant.wrapping]);
    if (grant.limits !== undefined && isLimited(capability))
      limits.push(['with limited parameters', grant.limits]);
  }
  return limits;
}

function wordsOf(limits: readonly Limit[] = []): string {
  return limits.map(([words]) => words).join(' and ');
}

function described(capability: Capability, limits: string): string {
  return limits === '' ? capability : `${capability} (${limits})`;
}
