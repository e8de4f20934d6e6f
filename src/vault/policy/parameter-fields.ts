import { readDuration } from '../../formats/hcl/index.ts';

/** A field of a request, as rules about parameters see it. */
export interface ParameterField {
  /** The canonical name. Requests have the value under this name. */
  readonly name: string;
  /** Converts a rule's value to the values that it stands for in a request; undefined if it can't be read. */
  readonly values?: ((written: unknown) => readonly unknown[] | undefined) | undefined;
  /** Converts a request's value to the JSON that clients send. Only called if a rule lists values. */
  readonly asJson?: ((value: unknown) => unknown) | undefined;
  /** Returns the one spelling of a value that can be written in several ways. */
  readonly folded?: ((text: string) => string) | undefined;
  /** Whether it has names, addresses or other plain texts, and not data such as a secret's field. */
  readonly isText?: boolean | undefined;
  readonly isCommaList?: boolean | undefined;
  readonly isCertifiedName?: boolean | undefined;
}

/**
 * Which rules apply to a field that Vault's clients don't send as a parameter.
 * - `if-named`: only those that name it, as for a part of the path.
 * - `unlisted`: all, but `allowed_parameters` need not list it.
 * - `if-denied`: only `denied_parameters`.
 */
export type ParameterScope = 'if-named' | 'unlisted' | 'if-denied';

export interface ParameterTraits {
  /** The name for messages. Rules can use it, too. */
  readonly label: string;
  readonly scope?: ParameterScope | undefined;
  /** The canonical name of the parameter that contains this one. A rule that allows that one allows this one. */
  readonly partOf?: string | undefined;
  readonly isCertifiedName?: boolean | undefined;
  /** Whether 0.2.0 took it for a part of the path. */
  readonly isUncheckedIn020?: boolean;
}

export interface DeclaredParameters {
  /** By lower-case name. */
  readonly byName: ReadonlyMap<string, ParameterField>;
  /** By canonical name. Those of all undeclared fields are under {@link SPREAD}. */
  readonly traits: ReadonlyMap<string, ParameterTraits>;
}

/** Prefix of the canonical names of undeclared fields, so that a secret's field can't pass as a declared one. */
export const SPREAD = '.';
/** Prefix of the canonical names of parameters that are rebuilt from declared fields, such as `options` from `cas`. */
export const REBUILT = '+';
/** Prefix for the list of a field's values that arrive inside another field, such as a batch or a signing request. */
export const CARRIED = '>';
/** Lists the fields that an item of a batch lacks. It has this prefix so that `allowed_parameters` need not list it. */
export const LACKING = `${CARRIED}-`;

/**
 * The fields of an operation's requests by each name that a rule may use: the canonical name, Vault's name and older
 * names. Built once for each operation.
 */
export class ParameterFields {
  /** Parameters that count as present, because the handler adds them to the requests that it has checked. */
  readonly supplied: readonly string[];
  readonly #declare: () => DeclaredParameters;
  #declared: DeclaredParameters | undefined;

  /** @param declare called at first use, because few operations ever meet a rule about parameters. */
  constructor(declare: () => DeclaredParameters, supplied: readonly string[] = []) {
    this.#declare = declare;
    this.supplied = supplied;
  }

  /** The fields for a request of an unknown operation: each has its own name and, if it is a duration, Vault's. */
  static named(names: readonly string[]): ParameterFields {
    const durations = names.filter((name) => name.endsWith('_ms'));
    const byName = new Map(
      durations.map((name) => [name.slice(0, -'_ms'.length), { name, values: durationValues }]),
    );
    return new ParameterFields(() => ({ byName, traits: new Map() }));
  }

  /** Finds all fields that a name in a rule can mean. The declared one comes first. */
  find(written: string): readonly ParameterField[] {
    this.#declared ??= this.#declare();
    const { byName, traits } = this.#declared;
    const spread = { name: SPREAD + written };
    const isPrefixed = [SPREAD, REBUILT, CARRIED].some((prefix) => written.startsWith(prefix));
    if (isPrefixed && traits.size > 0) return [spread];
    return [byName.get(written) ?? { name: written }, { name: REBUILT + written }, spread];
  }

  traitsOf(name: string): ParameterTraits {
    this.#declared ??= this.#declare();
    const { traits } = this.#declared;
    if (name.startsWith(CARRIED) && traits.size > 0)
      return { ...this.traitsOf(name.slice(CARRIED.length)), scope: 'if-named' };
    const ofSpread = name.startsWith(SPREAD) ? traits.get(SPREAD) : undefined;
    if (ofSpread !== undefined) return { ...ofSpread, label: name.slice(SPREAD.length) };
    return traits.get(name) ?? { label: name };
  }
}

/** Rules have durations such as "1h", and requests have milliseconds. */
export function durationValues(written: unknown): readonly number[] | undefined {
  const ms = readDuration(written);
  return ms === undefined ? undefined : [ms];
}
