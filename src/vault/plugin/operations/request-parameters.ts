/**
 * Rules about parameters are written for the JSON that Vault's clients send, but they are checked against the
 * operation's message, so that HTTP and gRPC get the same decision. This file translates between the two.
 */
import {
  booleanIn,
  bytesOfBase64,
  integerIn,
  isPayload,
  jsonObjectIn,
  type Payload,
} from '../../../lib/index.ts';
import {
  CARRIED,
  type DeclaredParameters,
  durationValues,
  LACKING,
  type ParameterField,
  type ParameterTraits,
  REBUILT,
  SPREAD,
} from '../../policy/parameter-fields.ts';
import { NestedDuration } from '../../policy/parameter-values.ts';
import { httpNames, isDuration } from '../messages/http-names.ts';
import { insideOf } from '../settings/changed-fields.ts';
import { POLICY_FIELDS } from './absent-policies.ts';
import type { FieldSpec, MessageSpec } from './operation.ts';

/** For an operation at the path of a plain request, whose handler passes that request to the secret guard. */
export interface GuardedParameters<Name extends string = string> {
  /** Its own fields, which `allowed_parameters` need not list. */
  readonly own?: readonly Name[];
  /** The parameters that the handler adds, which `required_parameters` need not find in this request. */
  readonly supplied?: readonly string[];
}

/** The canonical name of a field in policies, which is its name in the protocol. */
export function policyName(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/**
 * The given fields under their canonical names. An optional field counts as given even with its default value, because
 * a policy may require or deny it. Others don't, because gRPC doesn't transmit their default values.
 */
export function providedParameters(
  spec: MessageSpec,
  inPath: ReadonlySet<string>,
  request: Payload,
): Payload {
  const input: Record<string, unknown> = {};
  for (const name in request) {
    const field = spec[name];
    const value = request[name];
    if (field === undefined || value === undefined) continue;
    if ((name === 'mount' || name === 'path') && inPath.has(name)) continue;
    const { scope = field.isSpread ? 'none' : undefined, sentAt, sentValue } = field.inRules ?? {};
    const isGiven = isProvided(field, value);
    if (sentAt !== undefined && (isGiven || sentValue !== undefined)) {
      const sent = sentValue ? sentValue(value as never, request) : nestedJson(name, field, value);
      if (sent !== undefined) setAt(input, (REBUILT + sentAt).split('.'), sent);
    }
    if (!isGiven) continue;
    if (field.isSpread === true)
      Object.assign(input, spreadParameters(membersOf(name, field, request)));
    if (field.inRules?.isBatch === true && Array.isArray(value))
      Object.assign(input, batchParameters(spec, field, value.filter(isPayload)));
    if (scope !== 'none') input[policyName(name)] = unwrapped(field, value);
  }
  return input;
}

/** The values of a request's fields that arrive inside another field, such as the items of a batch. */
export function carriedParameters(spec: MessageSpec, items: readonly Payload[]): Payload {
  const carried = Object.entries(spec).flatMap(([name, field]) => {
    const values = [...new Set(items.map((item) => item[name]))].filter((value) =>
      isProvided(field, value),
    );
    return values.length === 0 ? [] : [[CARRIED + policyName(name), values] as const];
  });
  return Object.fromEntries(carried);
}

/** Fields that have no declaration. Rules ignore case, so a name with several spellings has all their values. */
export function spreadParameters(members: Payload): Payload {
  const byName = new Map<string, unknown[]>();
  for (const [written, value] of Object.entries(members)) {
    const name = SPREAD + written.toLowerCase();
    const values = byName.get(name);
    if (values === undefined) byName.set(name, [value]);
    else values.push(value);
  }
  return Object.fromEntries(
    [...byName].map(([name, values]) => [name, values.length === 1 ? values[0] : values.flat()]),
  );
}

/** The fields of a request by every name that policies use: the protocol's, Vault's, and older ones. */
export function declaredParameters(
  request: MessageSpec,
  inPath: ReadonlySet<string>,
  own: readonly string[] = [],
): DeclaredParameters {
  const byName = new Map<string, ParameterField>();
  const traits = new Map<string, ParameterTraits>();
  for (const [name, spec] of Object.entries(request)) {
    const canonical = policyName(name);
    const { scope, sentAt, names = [] } = spec.inRules ?? {};
    const whole = sentAt?.split('.')[0];
    const sentNames = [...names, ...httpNames(name, spec)].map((sent) => sent.toLowerCase());
    const field = fieldOf(name, spec);
    // If two fields claim a name, it belongs to the one that has it in the protocol.
    for (const sent of sentNames) if (sent !== whole && !byName.has(sent)) byName.set(sent, field);
    byName.set(canonical.replace(/_ms$/, ''), field);
    if (canonical.endsWith('_ms')) byName.set(canonical, { name: field.name });

    if (whole !== undefined) traits.set(REBUILT + whole, { label: whole, scope: 'unlisted' });
    if (spec.isSpread === true)
      traits.set(SPREAD, { label: '', partOf: scope === 'unlisted' ? canonical : undefined });
    if (scope === 'none') continue;
    const isInPath = inPath.has(name) || sentNames.length === 0;
    traits.set(canonical, {
      label: sentNames[0] ?? canonical,
      scope: isInPath ? 'if-named' : own.includes(name) ? 'unlisted' : scope,
      partOf: whole && REBUILT + whole,
      isCertifiedName: spec.inRules?.isCertifiedName,
      isUncheckedIn020: !isInPath && (name === 'path' || name === 'mount'),
    });
  }
  return { byName, traits };
}

function batchParameters(
  spec: MessageSpec,
  { type }: FieldSpec,
  items: readonly Payload[],
): Payload {
  const item = typeof type === 'object' && 'list' in type ? type.list : type;
  const fields = typeof item === 'object' && 'message' in item ? item.message : {};
  const lacking = Object.entries(fields)
    .filter(([name, field]) => items.some((one) => !isProvided(field, one[name])))
    .map(([name]) => policyName(name));
  return { ...carriedParameters(spec, items), [LACKING]: lacking };
}

function membersOf(name: string, { inRules }: FieldSpec, request: Payload): Payload {
  if (inRules?.members !== undefined) return inRules.members(request);
  const value = request[name];
  if (typeof value === 'string') return jsonObjectIn(value) ?? {};
  const members = parsed(value);
  // Over gRPC, a secret may have no fields. It must not pass a list of allowed ones for that reason.
  return isPayload(members) && !isDefault(members) ? members : { [name]: value };
}

function setAt(
  object: Record<string, unknown>,
  [name = '', ...rest]: readonly string[],
  value: unknown,
): void {
  object[name] = rest.length === 0 ? value : (object[name] ?? {});
  if (rest.length > 0) setAt(object[name] as Record<string, unknown>, rest, value);
}

function fieldOf(name: string, spec: FieldSpec): ParameterField {
  const folded = POLICY_FIELDS.includes(name) ? policyText : (spec.canonical ?? spec.folded);
  const isJson = spec.isJson === true || spec.inRules?.isJson === true;
  return {
    name: policyName(spec.olderNameFor ?? name),
    values: spec.inRules?.values ?? ((written) => valuesOf(name, spec, written)),
    asJson: (value) => (isJson ? parsed(value) : jsonOf(spec.type, value)),
    folded: spec.type === 'bool' ? flagText : folded,
    isText: !isJson && hasTexts(spec.type),
    isCommaList: spec.inRules?.isCommaList,
    isCertifiedName: spec.inRules?.isCertifiedName,
  };
}

function hasTexts(type: FieldSpec['type'] | undefined): boolean {
  if (typeof type !== 'object') return type === 'string';
  return hasTexts('list' in type ? type.list : type.message['items']?.type);
}

/** Stands for "*" while a pattern is converted, because conversions leave letters alone. */
const WILDCARD = 'WILDCARD';

/** Converts a rule's value as the HTTP API converts that of a request. */
function valuesOf(name: string, spec: FieldSpec, written: unknown): readonly unknown[] | undefined {
  const text = typeof written === 'string' || typeof written === 'number' ? String(written) : '';
  if (spec.httpOff !== undefined && /^-\d+s?$/.test(text)) return [spec.httpOff];
  if (isDuration(name)) return durationValues(written);
  if (name.endsWith('AtMs')) return [written, ...(durationValues(written) ?? [Date.parse(text)])];
  if (spec.fromHttp === undefined) return [written, ...typedValues(spec.type, text)];
  try {
    const sent =
      typeof written === 'string' ? written.replace(/^\*(?=.)|(?<=.)\*$/g, WILDCARD) : written;
    const value = unwrapped(spec, spec.fromHttp(sent));
    return [written, typeof value === 'string' ? value.replaceAll(WILDCARD, '*') : value];
  } catch {
    // The HTTP API refuses this value, so the rule means it as gRPC sends it.
    return [written];
  }
}

/** The usual form of a number such as "0x10", or of base 64 without its padding. */
function typedValues(type: FieldSpec['type'], text: string): readonly unknown[] {
  if (text === '') return [];
  if (type === 'bytes') return [jsonOf(type, bytesOfBase64(text)) ?? text];
  return type === 'uint32' || type === 'uint64' ? [integerIn(text) ?? text] : [];
}

function jsonOf(type: FieldSpec['type'], value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (typeof type === 'string' || !('list' in type) || !Array.isArray(value)) return value;
  const { list: item } = type;
  if (typeof item === 'string' || !('message' in item)) return value;
  return value.filter(isPayload).map((message) => {
    const members = Object.entries(item.message).flatMap(([name, spec]) =>
      isProvided(spec, message[name])
        ? [[httpNames(name, spec)[0] ?? name, nestedJson(name, spec, message[name])] as const]
        : [],
    );
    return Object.fromEntries(members);
  });
}

function nestedJson(name: string, spec: FieldSpec, value: unknown): unknown {
  return isDuration(name)
    ? new NestedDuration(Number(value))
    : jsonOf(spec.type, unwrapped(spec, value));
}

function unwrapped({ type }: FieldSpec, value: unknown): unknown {
  return typeof type === 'object' && 'message' in type ? insideOf(value) : value;
}

function parsed(value: unknown): unknown {
  try {
    return JSON.parse(
      value instanceof Uint8Array ? new TextDecoder().decode(value) : String(value),
    );
  } catch {
    return undefined;
  }
}

/** Normalises a policy name, in which case makes no difference. */
function policyText(text: string): string {
  return text.trim().toLowerCase();
}

/** Clients may write flags as Go does: "1", "t" and "TRUE" all mean true. */
function flagText(text: string): string {
  return String(booleanIn(text) ?? text);
}

function isProvided({ optional }: FieldSpec, value: unknown): boolean {
  return optional === true ? value !== undefined : !isDefault(value);
}

function isDefault(value: unknown): boolean {
  if (value === undefined || value === '' || value === 0 || value === false) return true;
  if (value instanceof Uint8Array || Array.isArray(value)) return value.length === 0;
  return typeof value === 'object' && value !== null && Object.keys(value).length === 0;
}
