import { eachInSteps, type Steps } from '../../lib/index.ts';
import type { Grant } from './grant.ts';
import { globPattern, isGlobDenial } from './meant-denials.ts';
import { type Capability, type PolicyRule, pathForm, type UseNote } from './policy-rule.ts';
import { limitsOf } from './rule-limits.ts';

/**
 * The rules of one policy, prepared for all tokens that have it. Combining the policies of a token then takes little
 * more than a map entry for each path.
 */
export interface CompiledPolicy {
  readonly exact: readonly Grant[];
  readonly prefixes: readonly { readonly prefix: string; readonly grant: Grant }[];
  /** The grants whose paths contain "+". */
  readonly segments: readonly Grant[];
  /** The denials with a "*" before their end. They are also in one of the lists above, for their literal path. */
  readonly globs: readonly GlobDenial[];
  /** The denials with a wildcard or template before their mount. They are also in one of the lists above. */
  readonly openMounts: readonly OpenMountDenial[];
  /** Rules whose paths depend on the caller. They are in none of the other lists. */
  readonly templated: readonly PolicyRule[];
}

export interface GlobDenial {
  readonly pattern: RegExp;
  readonly grant: Grant;
}

export interface OpenMountDenial extends GlobDenial {
  readonly rule: PolicyRule;
}

/** Prepares the rules of one policy for lookup. `uses` has a recorder for each rule, in their order. */
export function* compilePolicy(
  rules: readonly PolicyRule[],
  name?: string,
  uses: readonly UseNote[] = [],
): Steps<CompiledPolicy> {
  const names = name === undefined ? [] : [name];
  const exact: Grant[] = [];
  const prefixes: { readonly prefix: string; readonly grant: Grant }[] = [];
  const segments: Grant[] = [];
  const globs: GlobDenial[] = [];
  const openMounts: OpenMountDenial[] = [];
  const templated: PolicyRule[] = [];
  yield* eachInSteps(rules, (rule, at) => {
    const use = uses[at] ?? rule.use;
    if (rule.templated === true) {
      templated.push(use === undefined ? rule : { ...rule, use });
      return;
    }
    const grant = grantOf(rule, names, use);
    const { path } = rule;
    if (isGlobDenial(rule)) globs.push({ pattern: globPattern(path), grant });
    if (rule.findMount !== undefined) openMounts.push({ pattern: globPattern(path), grant, rule });
    const form = pathForm(path);
    if (form === 'exact') exact.push(grant);
    else if (form === 'prefix') prefixes.push({ prefix: path.slice(0, -1), grant });
    else segments.push(grant);
  });
  return { exact, prefixes, segments, globs, openMounts, templated };
}

function grantOf(rule: PolicyRule, policies: readonly string[], use: UseNote | undefined): Grant {
  return {
    path: rule.path,
    policies,
    capabilities: setOf(rule.capabilities),
    limits: limitsOf(rule),
    wrappedOnly: rule.wrappedOnly === true,
    ...(rule.wrapping === undefined ? undefined : { wrapping: rule.wrapping }),
    ...(rule.controlled === undefined ? undefined : { controlled: rule.controlled }),
    ...(rule.partial === undefined ? undefined : { partial: rule.partial }),
    ...(use === undefined ? undefined : { uses: [use] }),
  };
}

/** Shared sets of capabilities, because most rules have one of a few. There are at most 2^9, in any order. */
const sets = new Map<string, ReadonlySet<Capability>>();

function setOf(capabilities: readonly Capability[]): ReadonlySet<Capability> {
  const key = capabilities.join();
  const known = sets.get(key);
  if (known !== undefined) return known;
  const created = new Set(capabilities);
  if (sets.size < SETS_MAX) sets.set(key, created);
  return created;
}

const SETS_MAX = 1_024;
