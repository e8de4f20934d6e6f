import { isDeepStrictEqual } from 'node:util';
import type { Operation } from '../plugin/operations/define-operation.ts';
import type { FieldSpec } from '../plugin/operations/operation.ts';
import { policyName } from '../plugin/operations/request-parameters.ts';
import { isLimited } from '../policy/acl.ts';
import { everyCapability, type PolicyRule, type RuleRelease } from '../policy/policy-rule.ts';
import { limitsOf } from '../policy/rule-limits.ts';
import { type PolicyScope, routeTreeOf } from './lost-rules.ts';
import type { RouteTree } from './route-tree.ts';

/** Finds the rules about parameters that releases read differently, given the mounts of a namespace. */
export class ReleaseDifferences {
  readonly #scope: PolicyScope;
  #routes: RouteTree | undefined;

  constructor(scope: PolicyScope) {
    this.#scope = scope;
  }

  /** Returns the parameter that means something else for another release, if the rule has one. */
  contradiction(rule: PolicyRule, other: RuleRelease): string | undefined {
    const own = limitsOf(rule);
    const others = limitsOf({ ...rule, release: other });
    if (own === undefined || others === undefined || isDeepStrictEqual(own, others))
      return undefined;
    const { allowedParameters: allowed = {}, deniedParameters: denied = {} } = rule;
    const refusesUnnamed = (name: string) =>
      '*' in denied || (Object.keys(allowed).length > 0 && !('*' in allowed || name in allowed));
    const isDataDifferent =
      own.allowsAllFields !== others.allowsAllFields ||
      own.requiresDataField !== others.requiresDataField;
    const namesKv = [allowed, denied].some(({ type }) => type?.includes('kv'));
    for (const { name, parameterFields: fields } of this.#operationsAt(rule)) {
      if (isDataDifferent && fields.traitsOf('data').scope === 'if-denied') return 'data';
      if (own.isOf020 === others.isOf020) continue;
      if (name === 'namespace.mount' && namesKv) return 'type';
      if (name === 'wrapping.wrap' && 'body' in allowed && ['ttl', 'ttl_ms'].every(refusesUnnamed))
        return 'body';
      const unchecked = ['path', 'mount'].find(
        (field) => fields.traitsOf(field).isUncheckedIn020 === true && refusesUnnamed(field),
      );
      if (unchecked !== undefined) return unchecked;
    }
    return undefined;
  }

  /** Returns a parameter that matched nothing in 0.2.0, if the rule has one. */
  unknownTo020(rule: PolicyRule): string | undefined {
    const operations = this.#operationsAt(rule);
    return [
      ...Object.entries(rule.deniedParameters ?? {}),
      ...Object.entries(rule.allowedParameters ?? {}),
      ...(rule.requiredParameters ?? []).map((name) => [name, []] as const),
    ].find(
      ([name, values]) =>
        name !== '*' && operations.some((operation) => isNewer(operation, name, values)),
    )?.[0];
  }

  /** A rule that matches nothing may be for another namespace, or for an engine that is mounted later. */
  #operationsAt(rule: PolicyRule): readonly Operation[] {
    const { routes, engines } = this.#scope;
    this.#routes ??= routeTreeOf(this.#scope);
    const met = this.#routes.matching(rule.path) ?? [];
    const limited = everyCapability(rule).filter(isLimited);
    return (met.length > 0 ? met : [routes, ...engines.values()].flat())
      .filter(({ capabilities }) => limited.some((one) => capabilities.includes(one)))
      .flatMap(({ operation }) => operation ?? []);
  }
}

/** Whether a name, or one of its values, has matched requests of an operation only since 0.2.1. */
function isNewer(operation: Operation, written: string, values: readonly unknown[]): boolean {
  const { request, parameterFields: fields } = operation;
  if (fields.traitsOf(written).isUncheckedIn020 === true) return true;
  const canonical = fields.find(written)[0]?.name;
  return Object.entries(request).some(([name, spec]) => {
    const { inRules, isSpread } = spec;
    if (isSpread === true && inRules !== undefined) return written !== name || values.length > 0;
    const addedNames = [inRules?.sentAt?.split('.')[0], ...(inRules?.names ?? [])];
    if (addedNames.includes(written) && !(written in request)) return true;
    return policyName(name) === canonical && values.some((value) => isConverted(spec, value));
  });
}

function isConverted({ type, inRules, isJson, httpOff }: FieldSpec, value: unknown): boolean {
  // "kv" was known, and is a contradiction.
  if (inRules?.values) return value !== 'kv' && !isDeepStrictEqual(inRules.values(value), [value]);
  return type === 'bytes' || isJson === true || (httpOff !== undefined && Number(value) < 0);
}
