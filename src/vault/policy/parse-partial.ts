import type { HclValue } from '../../formats/hcl/index.ts';
import { parseFilterPath } from './filter-path.ts';
import { invalid, strings } from './hcl-values.ts';
import { type Capability, type FilterPath, isOfFolder, type PartialRights } from './policy-rule.ts';

const FIELDS_MAX = 256;
const FILTER = 'list_scan_response_keys_filter_path';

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
  const filter = settings.get(FILTER);
  if (input === undefined && filter === undefined) return undefined;
  const fields = input === undefined ? [] : fieldsOf(input, `${where}: readable_fields`, allowed);
  if (input !== undefined && (settings.has('min_wrapping_ttl') || settings.has('max_wrapping_ttl')))
    throw invalid(`${where}: readable_fields cannot be combined with response wrapping`);
  const filters = filter === undefined ? [] : [filterOf(filter, `${where}: ${FILTER}`, allowed)];
  const capabilities = [...allowed].filter((capability) =>
    isOfFolder(capability) ? filter !== undefined : capability === 'read' && input !== undefined,
  );
  return { capabilities: capabilities.sort(), fields, filters };
}

function filterOf(input: HclValue, where: string, allowed: ReadonlySet<Capability>): FilterPath {
  if (typeof input !== 'string') throw invalid(`${where} must be a string`);
  if (!allowed.has('list')) throw invalid(`${where} needs the capability "list" or "scan"`);
  return parseFilterPath(input, where);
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
