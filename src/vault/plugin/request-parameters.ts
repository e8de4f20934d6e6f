import { jsonObjectIn, type Payload } from '../../lib/index.ts';
import { ownNames, type ParameterField, ParameterFields } from '../policy/parameter-fields.ts';
import { POLICY_FIELDS } from './absent-policies.ts';
import { insideOf } from './changed-fields.ts';
import { httpNames, isDuration } from './http-names.ts';
import type { FieldSpec, MessageSpec } from './operation.ts';

/** The canonical name of a field in policies, which is its name in the protocol. */
export function policyName(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/**
 * The given fields under their canonical names. An optional field counts as given even with its default value, because
 * a policy may require or deny it.
 */
export function providedParameters(spec: MessageSpec, request: Payload): Record<string, unknown> {
  const input: Record<string, unknown> = {};
  let spread: Payload | undefined;
  for (const name in request) {
    if (name === 'mount' || name === 'path') continue;
    const value = request[name];
    if (spec[name]?.optional === true ? value === undefined : isDefault(value)) continue;
    if (spec[name]?.isSpread === true) {
      spread = jsonObjectIn(value as string);
      continue;
    }
    const type = spec[name]?.type;
    const isMessage = typeof type === 'object' && 'message' in type;
    input[policyName(name)] = isMessage ? insideOf(value) : value;
  }
  return spread === undefined ? input : withSpread(input, spread);
}

/** Adds fields that have no declaration. Rules ignore case, so a name with several spellings has all their values. */
function withSpread(declared: Payload, spread: Payload): Record<string, unknown> {
  const all = new Map(Object.entries(declared));
  for (const [written, value] of Object.entries(spread)) {
    const name = written.toLowerCase();
    all.set(name, all.has(name) ? [all.get(name), value].flat() : value);
  }
  return Object.fromEntries(all);
}

/** The fields of a request by every name that policies use: the protocol's, Vault's, and older ones. */
export function parameterFields(
  request: MessageSpec,
  inPath: ReadonlySet<string>,
): ParameterFields {
  const fields = Object.entries(request);
  const own = fields.flatMap(([name, spec]) =>
    ownNames(policyName(name)).map(
      ({ written, field }) => [written, fieldOf(field, name, spec)] as const,
    ),
  );
  const others = fields.flatMap(([name, spec]) =>
    httpNames(name, spec).map((httpName) => {
      const field = { name: policyName(name), isDuration: isDuration(name) };
      return [httpName.toLowerCase(), fieldOf(field, name, spec)] as const;
    }),
  );
  // If two fields claim a name, it belongs to the one that has it in the protocol.
  // A field without a declaration may be called "path", so it must not pass as a part of the path.
  const isSpread = fields.some(([, spec]) => spec.isSpread === true);
  const exempt = [...inPath].filter((name) => !isSpread || (name !== 'mount' && name !== 'path'));
  return new ParameterFields([...others, ...own], new Set(exempt));
}

function fieldOf(field: ParameterField, name: string, spec: FieldSpec): ParameterField {
  const { olderNameFor, type } = spec;
  const folded = POLICY_FIELDS.includes(name) ? policyText : spec.folded?.bind(spec);
  return {
    name: olderNameFor === undefined ? field.name : policyName(olderNameFor),
    isDuration: field.isDuration,
    folded: type === 'bool' ? flagText : folded,
  };
}

/** Normalises a policy name, in which case makes no difference. */
function policyText(text: string): string {
  return text.trim().toLowerCase();
}

/** Clients may write flags as Go does: "1", "t" and "TRUE" all mean true. */
function flagText(text: string): string {
  if (/^(?:1|t|true)$/i.test(text)) return 'true';
  return /^(?:0|f|false)$/i.test(text) ? 'false' : text;
}

function isDefault(value: unknown): boolean {
  if (value === undefined || value === '' || value === 0 || value === false) return true;
  if (value instanceof Uint8Array || Array.isArray(value)) return value.length === 0;
  return typeof value === 'object' && value !== null && Object.keys(value).length === 0;
}
