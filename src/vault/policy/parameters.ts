import type { Payload } from '../../lib/index.ts';
import {
  CARRIED,
  LACKING,
  ParameterFields,
  type ParameterScope,
  SPREAD,
} from './parameter-fields.ts';
import { ParameterValues } from './parameter-values.ts';
import type { ParameterRules } from './policy-rule.ts';

/** The parameter rules of one path, merged from all policies that name it. */
export interface ParameterLimits {
  readonly allowed: ParameterRules;
  readonly denied: ParameterRules;
  readonly required: readonly string[];
  /** Where a secret is the body of a request: whether `allowed` has `data` for all its fields. */
  readonly allowsAllFields: boolean;
  /** Whether `required` has `data` for a field of such a secret. */
  readonly requiresDataField: boolean;
  /** Whether the rules that limit unnamed fields were all written for 0.2.0. */
  readonly isOf020: boolean;
}

/** The problems with a request's fields. */
export interface ParameterFaults {
  /** Missing fields, as the rule names them. */
  readonly lacking: readonly string[];
  /** Fields that the request may not have, or not with this value, as clients name them. */
  readonly refused: readonly string[];
  /** The names in `denied` that refer to refused fields. */
  readonly deniedAs: readonly string[];
}

/**
 * Whether a request's fields satisfy the limits. Only top-level fields count. As in Vault, a request without fields is
 * allowed unless one is required.
 *
 * @param parameters by canonical name
 */
export function withinLimits(
  limits: ParameterLimits,
  parameters: Payload,
  fields?: ParameterFields,
): boolean {
  const known = fields === undefined ? withoutOperation(parameters) : { parameters, fields };
  return compiledFor(limits, known.fields).allow(known.parameters);
}

export function parameterFaults(
  limits: ParameterLimits,
  parameters: Payload,
  fields?: ParameterFields,
): ParameterFaults {
  const known = fields === undefined ? withoutOperation(parameters) : { parameters, fields };
  return compiledFor(limits, known.fields).faultsOf(known.parameters);
}

/** Derives the fields from the request itself, for an unknown operation. */
function withoutOperation(input: Payload) {
  const parameters = Object.fromEntries(
    Object.entries(input).map(([name, value]) => [name.toLowerCase(), value]),
  );
  return { parameters, fields: ParameterFields.named(Object.keys(parameters)) };
}

/** Compiled limits by operation. They can be cached, because all requests of many tokens share one object. */
const compiled = new WeakMap<ParameterLimits, WeakMap<ParameterFields, CompiledLimits>>();

function compiledFor(limits: ParameterLimits, fields: ParameterFields): CompiledLimits {
  let byFields = compiled.get(limits);
  if (byFields === undefined) {
    byFields = new WeakMap();
    compiled.set(limits, byFields);
  }
  let found = byFields.get(fields);
  if (found === undefined) {
    found = new CompiledLimits(limits, fields);
    byFields.set(fields, found);
  }
  return found;
}

type ValuesByName = ReadonlyMap<string, readonly ParameterValues[]>;

/** The limits with the canonical names of one operation. */
class CompiledLimits {
  readonly #fields: ParameterFields;
  readonly #required: ReadonlyMap<string, readonly string[]>;
  readonly #denied: ValuesByName;
  readonly #deniedNames: readonly string[];
  readonly #allowed: ValuesByName | undefined;
  readonly #deniesAll: boolean;
  readonly #allowsOthers: boolean;
  readonly #allowsAllFields: boolean;
  readonly #isOf020: boolean;

  constructor(limits: ParameterLimits, fields: ParameterFields) {
    const { required, denied, allowed, requiresDataField, allowsAllFields } = limits;
    const isSecret = (name: string) => fields.traitsOf(name).scope === 'if-denied';
    this.#allowsAllFields = allowsAllFields && isSecret('data');
    this.#isOf020 = limits.isOf020;
    this.#fields = fields;
    const namesOf = (written: string) =>
      fields
        .find(written)
        .map(({ name }) => name)
        .filter((name) => !(requiresDataField && isSecret(name)));
    const expected = required.filter((written) => !fields.supplied.includes(written));
    this.#required = new Map(expected.map((written) => [written, namesOf(written)]));
    this.#denied = valuesByName(denied, fields);
    this.#deniedNames = Object.keys(denied);
    this.#deniesAll = denied['*'] !== undefined;
    this.#allowed = Object.keys(allowed).length === 0 ? undefined : valuesByName(allowed, fields);
    this.#allowsOthers = allowed['*'] !== undefined;
  }

  allow(parameters: Payload): boolean {
    for (const names of this.#required.values()) if (!hasAny(parameters, names)) return false;
    for (const name in parameters) if (this.#refuses(name, parameters)) return false;
    return true;
  }

  faultsOf(parameters: Payload): ParameterFaults {
    const lacking = [...this.#required].filter(([, names]) => !hasAny(parameters, names));
    const refused = new Set(
      Object.keys(parameters).filter((name) => this.#refuses(name, parameters)),
    );
    const denials = [...refused].flatMap((name) => this.#deniedFields(name, parameters[name]));
    const labels = [...refused].map((name) => this.#fields.traitsOf(name).label);
    return {
      lacking: lacking.map(([written]) => written),
      refused: [...new Set(labels.map((label) => (PRINTABLE_NAME.test(label) ? label : '...')))],
      deniedAs: this.#deniedNames.filter((written) =>
        this.#fields.find(written).some(({ name }) => refused.has(name) || denials.includes(name)),
      ),
    };
  }

  #refuses(name: string, parameters: Payload): boolean {
    const value = parameters[name];
    const scope = this.#scopeOf(name);
    if (this.#deniesAll && scope !== 'if-named') return true;
    if (this.#deniedFields(name, value).length > 0) return true;
    if (this.#allowed === undefined || scope === 'if-denied') return false;
    if (isCarried(name, value)) return !this.#allowsCarried(name.slice(CARRIED.length), value);
    const allowed = this.#allowed.get(name);
    if (allowed !== undefined) return !allowed.some((values) => values.allow(value));
    if (this.#allowsOthers || scope !== undefined) return false;
    const { partOf } = this.#fields.traitsOf(name);
    return partOf === undefined || !this.#allowed.has(partOf) || !Object.hasOwn(parameters, partOf);
  }

  /** The fields whose denial applies to a value. A name that is denied for a certificate is denied in all its fields. */
  #deniedFields(name: string, value: unknown): readonly string[] {
    const [own, sent] = isCarried(name, value)
      ? [name.slice(CARRIED.length), value]
      : [name, [value]];
    return [own, ...this.#siblingsOf(own, this.#denied)].filter((field) =>
      this.#denied
        .get(field)
        ?.some(
          (values) => (field === own || !values.isAny) && sent.some((one) => values.deny(one)),
        ),
    );
  }

  /** The rule has allowed the field that carries the values, so only a list of values limits them. */
  #allowsCarried(name: string, sent: readonly unknown[]): boolean {
    const hasOwnRule = this.#allowed?.has(name) === true || this.#allowsOthers;
    const fields = hasOwnRule ? [name] : this.#siblingsOf(name, this.#allowed);
    const lists = fields.flatMap((field) => this.#allowed?.get(field) ?? []);
    return lists.length === 0 || sent.every((one) => lists.some((values) => values.allow(one)));
  }

  /** The other fields of the rules that put names into the same certificate. */
  #siblingsOf(name: string, rules: ValuesByName | undefined): readonly string[] {
    const isCertified = (field: string) => this.#fields.traitsOf(field).isCertifiedName === true;
    if (rules === undefined || !isCertified(name)) return [];
    return [...rules.keys()].filter((field) => field !== name && isCertified(field));
  }

  #scopeOf(name: string): ParameterScope | undefined {
    if (this.#allowsAllFields && name.startsWith(SPREAD)) return 'unlisted';
    const { scope, isUncheckedIn020 } = this.#fields.traitsOf(name);
    if (!this.#isOf020) return scope;
    // A rule that allowed the `body` of `sys/wrapping/wrap` also had to allow its TTL.
    if (name === 'ttl_ms' && this.#allowed?.has('body') === true) return undefined;
    return isUncheckedIn020 === true ? 'if-named' : scope;
  }
}

/** Callers choose the names of undeclared fields, and refusals are stored and printed. */
const PRINTABLE_NAME = /^\P{C}{0,128}$/u;

function isCarried(name: string, value: unknown): value is readonly unknown[] {
  return name.startsWith(CARRIED) && Array.isArray(value);
}

/** A field that an item of a batch lacks counts as missing, because the handler ignores the request's own value. */
function hasAny(parameters: Payload, names: readonly string[]): boolean {
  const lacking = parameters[LACKING];
  const isLacking = (name: string) => Array.isArray(lacking) && lacking.includes(name);
  return names.some((name) => Object.hasOwn(parameters, name) && !isLacking(name));
}

function valuesByName(rules: ParameterRules, fields: ParameterFields): ValuesByName {
  const byName = new Map<string, readonly ParameterValues[]>();
  for (const [written, patterns] of Object.entries(rules))
    for (const field of fields.find(written)) {
      const others = byName.get(field.name) ?? [];
      byName.set(field.name, [...others, new ParameterValues(patterns, field)]);
    }
  return byName;
}

/** Whether there is a list of allowed fields, or all are denied. */
export function limitsUnnamed({
  allowed,
  denied,
}: Pick<ParameterLimits, 'allowed' | 'denied'>): boolean {
  return Object.keys(allowed).length > 0 || '*' in denied;
}

/** Merges two policies' limits for one path. */
export function mergeLimits(a: ParameterLimits, b: ParameterLimits): ParameterLimits {
  const deciding = [a, b].filter(limitsUnnamed);
  return {
    allowed: mergeRules(a.allowed, b.allowed),
    denied: mergeRules(a.denied, b.denied),
    required: [...new Set([...a.required, ...b.required])],
    allowsAllFields: a.allowsAllFields || b.allowsAllFields,
    requiresDataField: a.requiresDataField || b.requiresDataField,
    isOf020: deciding.length > 0 && deciding.every(({ isOf020 }) => isOf020),
  };
}

/** Lists are combined, and an empty one (any value) wins. */
function mergeRules(a: ParameterRules, b: ParameterRules): ParameterRules {
  const merged: Record<string, readonly unknown[]> = Object.assign(
    Object.create(null) as Record<string, readonly unknown[]>,
    a,
  );
  for (const [name, values] of Object.entries(b)) {
    const previous = merged[name];
    merged[name] =
      previous === undefined
        ? values
        : previous.length === 0 || values.length === 0
          ? []
          : [...previous, ...values];
  }
  return merged;
}
