import { readDuration } from '../../formats/hcl/index.ts';
import { isPayload } from '../../lib/index.ts';
import type { ParameterField } from './parameter-fields.ts';

/**
 * The values that a rule lists for one field. The comparison is Vault's since 1.21 (`vault/acl.go`): an empty list
 * means any value. A list in a request is allowed if all its items are, and denied if one of them is. The same holds
 * for a text with commas, because many clients send lists like that.
 */
export class ParameterValues {
  readonly #patterns: readonly unknown[];
  readonly #fold: (text: string) => string;
  readonly #asJson: ParameterField['asJson'];
  readonly #isAny: boolean;
  readonly #hasUnreadable: boolean;

  constructor(written: readonly unknown[], { values, asJson, folded = unchanged }: ParameterField) {
    const read = written.map((one) => {
      if (one instanceof ProtocolValue) return [one.text];
      return values === undefined ? [one] : values(one);
    });
    this.#patterns = read.flatMap((some) => some ?? []);
    this.#fold = folded;
    this.#asJson = asJson;
    this.#isAny = written.length === 0;
    this.#hasUnreadable = read.includes(undefined);
  }

  allow(value: unknown): boolean {
    return this.#isAny || this.#lists(value, 'every');
  }

  deny(value: unknown): boolean {
    // A value that can't be read denies all values, because it isn't known which one was meant.
    return this.#isAny || this.#hasUnreadable || this.#lists(value, 'some');
  }

  #lists(value: unknown, items: 'every' | 'some'): boolean {
    return [...new Set([value, this.#asJson?.(value) ?? value])].some(
      (form) => this.#matches(form) || itemsOf(form)?.[items]((item) => this.#matches(item)),
    );
  }

  #matches(value: unknown): boolean {
    return this.#patterns.some((pattern) => this.#isMatch(pattern, value));
  }

  #isMatch(pattern: unknown, value: unknown): boolean {
    if (isScalar(pattern) && isScalar(value))
      return isGlobMatch(this.#fold(String(pattern)), this.#fold(String(value)));
    // Clients may send a list as "a,b", which is how older rules name it as a whole.
    return this.#isSame(typeof pattern === 'string' ? commaSeparated(pattern) : pattern, value);
  }

  /** The recursion follows the rule, because a request's value can have any depth. */
  #isSame(pattern: unknown, value: unknown): boolean {
    if (value instanceof NestedDuration) return readDuration(pattern) === value.ms;
    if (isScalar(pattern))
      return isScalar(value) && this.#fold(String(pattern)) === this.#fold(String(value));
    if (Array.isArray(pattern))
      return (
        Array.isArray(value) &&
        pattern.length === value.length &&
        pattern.every((item, at) => this.#isSame(item, value[at]))
      );
    if (!isPayload(pattern) || !isPayload(value) || value instanceof Uint8Array)
      return pattern === value;
    const names = Object.keys(pattern);
    return (
      names.every(
        (name) => Object.hasOwn(value, name) && this.#isSame(pattern[name], value[name]),
      ) && names.length === Object.keys(value).length
    );
  }
}

/** A value in a rule that is compared as the protocol has it, and not as Vault's clients send it. */
export class ProtocolValue {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A duration inside a parameter's value, which a rule may write as "1h" or as 3600. */
export class NestedDuration {
  readonly ms: number;

  constructor(ms: number) {
    this.ms = ms;
  }
}

function unchanged(text: string): string {
  return text;
}

/** Clients send flags and numbers as text too, so `"true"` and `true` are the same value. */
function isScalar(value: unknown): value is string | number | boolean {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
}

/** The items of a list, or of a text that may be one. Undefined for a single value. */
function itemsOf(value: unknown): readonly unknown[] | undefined {
  if (Array.isArray(value)) return value;
  if (value === '') return [];
  return typeof value === 'string' && value.includes(',') ? commaSeparated(value) : undefined;
}

function commaSeparated(text: string): readonly string[] {
  return text.split(',').map((item) => item.trim());
}

/** Only a "*" at the start or the end of a pattern is a wildcard. */
function isGlobMatch(pattern: string, value: string): boolean {
  if (pattern.length < 2) return pattern === value;
  const head = pattern.startsWith('*');
  const tail = pattern.endsWith('*');
  const text = pattern.slice(head ? 1 : 0, tail ? -1 : undefined);
  if (head && tail) return value.includes(text);
  if (head) return value.endsWith(text);
  return tail ? value.startsWith(text) : value === text;
}
