/**
 * A rule's limits on parameters, as the release meant them for which the rule was written. 0.2.0 checked the fields of
 * the protocol, and 0.2.1 those that Vault's clients send. A name that matched nothing in 0.2.0, such as a field of a
 * secret, counts in every rule, because 0.2.1 may have written it before its upgrade was finished.
 */
import { ProtocolValue } from './parameter-values.ts';
import type { ParameterLimits } from './parameters.ts';
import type { ParameterRules, PolicyRule, RuleRelease } from './policy-rule.ts';

/** The names that a rule for KV can have without meaning a field of a secret. */
const KV_PARAMETER =
  /^(?:\*|data|cas|options|versions|max_versions|cas_required|custom_metadata|delete_version_after(?:_ms)?)$/;
const DECLARATION =
  /(?:^[ \t]*(?:#|\/\/) *|"comment" *: *")parameters: *(0\.2\.[01]|0\.3\.0)(?:[";]|[ \t]*$)/m;

export function limitsOf(rule: PolicyRule): ParameterLimits | undefined {
  if (!hasLimits(rule)) return undefined;
  const { allowedParameters: allowed = {}, deniedParameters: denied = {} } = rule;
  const { requiredParameters: required = [], release } = rule;
  const isOf020 = release === '0.2.0';
  const namesNoField = [...Object.keys(allowed), ...required].every((name) =>
    KV_PARAMETER.test(name),
  );
  const isDataWhole = isOf020 || (release !== '0.2.1' && namesNoField);
  return {
    allowed: isOf020 ? withProtocolType(allowed) : allowed,
    denied: isOf020 ? withProtocolType(denied) : denied,
    required,
    allowsAllFields: isDataWhole && allowed['data']?.length === 0,
    requiresDataField: !isDataWhole && required.includes('data'),
    isOf020,
  };
}

export function hasLimits(rule: PolicyRule): boolean {
  return (rule.allowedParameters ?? rule.deniedParameters ?? rule.requiredParameters) !== undefined;
}

/** Reads the comment "parameters: 0.2.0". A comment stays with the text, and earlier releases accept it. */
export function declaredRelease(text: string): RuleRelease | undefined {
  return DECLARATION.exec(text.trimStart())?.[1] as RuleRelease | undefined;
}

/** In the protocol, the engine "kv" is only version 2. */
function withProtocolType(rules: ParameterRules): ParameterRules {
  const type = rules['type']?.map((value) => (value === 'kv' ? new ProtocolValue(value) : value));
  return type === undefined ? rules : { ...rules, type };
}
