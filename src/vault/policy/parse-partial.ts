import type { HclValue } from '../../formats/hcl/index.ts';
import { invalid, strings } from './hcl-values.ts';
import type { Capability, PartialRights } from './policy-rule.ts';

const FIELDS_MAX = 256;

/**
 * Parses the settings of a rule that limit a response to a part.
 * @param allowed the rule's capabilities.
 * @throws StrongroomError `policy.invalid`
 */
export function partialRightsOf(
  settings: ReadonlyMap<string, HclValue>,
  where: string,
  allowed: ReadonlySet<Capability>,
): PartialRights | undefined {
  const input = settings.get('readable_fields');
  if (input === undefined) return undefined;
  const fields = fieldsOf(input, `${where}: readable_fields`, allowed);
  if (settings.has('min_wrapping_ttl') || settings.has('max_wrapping_ttl'))
    throw invalid(`${where}: readable_fields cannot be combined with response wrapping`);
  return { capabilities: ['read'], fields };
}

function fieldsOf(
  input: HclValue,
  where: string,
  allowed: ReadonlySet<Capability>,
): readonly string[] {
  const fields = [...new Set(strings(input, where))].sort();
  if (!allowed.has('read')) throw invalid(`${where} needs the capability "read"`);
  if (fields.length === 0) throw invalid(`${where} is empty: name a field, or remove "read"`);
  if (fields.length > FIELDS_MAX) throw invalid(`${where} has over ${FIELDS_MAX} fields`);
  if (fields.some((field) => field.includes('*') || field.includes('{{')))
    throw invalid(`${where} takes exact names, without wildcards or templates`);
  return fields;
}
