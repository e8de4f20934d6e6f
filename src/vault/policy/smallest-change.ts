import { isPartial } from './acl.ts';
import type { Grant } from './grant.ts';
import type { ParameterRules, PartialRights, PolicyRule } from './policy-rule.ts';
import { type Capability, pathForm } from './policy-rule.ts';
import type { RefusedQuestion } from './refused-question.ts';
import { ruleText } from './rule-text.ts';

/** The smallest change to the policies that allows a refused request and nothing else. */
export interface SmallestChange {
  readonly rule: PolicyRule;
  /** The rule as HCL. */
  readonly text: string;
  /**
   * `add`: the rule can be added to any of the token's policies. `replace`: it must replace the rules for the same
   * path, because no other rule can allow what they forbid.
   */
  readonly how: 'add' | 'replace';
}

/**
 * Returns a rule for the exact path of the request. It hides the rule that decided, so it includes that rule's
 * permissions and adds the missing one.
 */
export function smallestChange(refused: RefusedQuestion): SmallestChange | undefined {
  const { path, grant, because, fields } = refused;
  // Templates, and text that HCL would mistake for one, can't be written in a path.
  if (path.includes('{{') || path.includes('}}') || path.includes('${') || path.includes('+*'))
    return undefined;
  // A path with wildcards can't become a rule, because it would allow more than was requested.
  if (pathForm(path) !== 'exact') return undefined;
  // The rule requires wrapping or approval, or shows only a part, on purpose, so it shouldn't be changed.
  if (because === 'wrapping' || because === 'approval' || because === 'partial') return undefined;
  // One rule can't have the filters of several.
  if ((grant?.partial?.filters.length ?? 0) > 1) return undefined;
  const decides = grant !== undefined && (grant.path === path || `${grant.path}/` === path);
  const isForbidden = because === 'deny' || isAny(fields);
  const rule: PolicyRule = {
    path: decides ? grant.path : path,
    capabilities: capabilitiesFor(refused, decides),
    ...(grant?.limits === undefined ? {} : amended(grant.limits, refused.fields)),
    ...(grant?.controlled === undefined ? {} : { controlled: grant.controlled }),
    ...(grant?.partial === undefined ? {} : { partial: stillPartial(grant, grant.partial) }),
    ...(grant?.wrapping === undefined ? {} : { wrappedOnly: true, wrapping: grant.wrapping }),
  };
  return { rule, text: ruleText(rule), how: decides && isForbidden ? 'replace' : 'add' };
}

/** Drops the limits on what another policy allows in full, because in one rule they would apply. */
function stillPartial(grant: Grant, partial: PartialRights): PartialRights {
  return {
    ...partial,
    fields: isPartial(grant, 'read') ? partial.fields : [],
    filters: isPartial(grant, 'list') || isPartial(grant, 'scan') ? partial.filters : [],
  };
}

function isAny({ lacking, refused }: RefusedQuestion['fields']): boolean {
  return lacking.length + refused.length > 0;
}

function capabilitiesFor(refused: RefusedQuestion, decides: boolean): readonly Capability[] {
  const { grant, capability, sudo, isListable, path } = refused;
  const all = new Set(grant?.capabilities);
  all.delete('deny');
  // A rule for the exact path also decides about the folder with the same name, whose permissions must not change.
  if (!decides && !path.endsWith('/') && pathForm(path) === 'exact') {
    if (isListable) all.add('list');
    else all.delete('list');
  }
  all.add(capability);
  if (sudo) all.add('sudo');
  return [...all].sort();
}

function amended(
  limits: NonNullable<Grant['limits']>,
  { lacking, refused, deniedAs }: RefusedQuestion['fields'],
): Partial<PolicyRule> {
  const required = limits.required.filter((name) => !lacking.includes(name));
  const denied = Object.fromEntries(
    Object.entries(limits.denied).filter(
      ([name]) => !deniedAs.includes(name) && !(name === '*' && refused.length > 0),
    ),
  );
  const isNarrow = Object.keys(limits.allowed).length > 0;
  const allowed: ParameterRules = isNarrow
    ? { ...limits.allowed, ...Object.fromEntries(refused.map((name) => [name, []])) }
    : {};
  return {
    ...(required.length === 0 ? {} : { requiredParameters: required }),
    ...(Object.keys(denied).length === 0 ? {} : { deniedParameters: denied }),
    ...(isNarrow ? { allowedParameters: allowed } : {}),
  };
}
