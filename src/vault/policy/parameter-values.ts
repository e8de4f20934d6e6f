import { readDuration } from '../../formats/hcl/index.ts';
import { isLike, isPayload } from '../../lib/index.ts';
import type { ParameterField } from './parameter-fields.ts';
import { spellingsOf } from './spellings.ts';

/** The most items of a text whose spellings a denial derives, which is slow. OpenSSH accepts as many principals. */
const TEXT_ITEMS_MAX = 256;

/**
 * The values that a rule lists for one field. The comparison is Vault's since 1.21 (`vault/acl.go`): an empty list
 * means any value. A list in a request is allowed if all its items are, and denied if one of them is. The same holds
 * for a text with commas, because many clients send lists like that.
 *
 * Both sides are compared in the field's own spelling, so a rule allows no value that the handler could tell from the
 * listed ones. A denial also covers the spellings that other programs take for the same value.
 */
export class ParameterValues {
  readonly isAny: boolean;
  readonly #field: ParameterField;
  readonly #fold: (text: string) => string;
  readonly #patterns: readonly unknown[];
  readonly #hasUnreadable: boolean;
  /** The patterns for single values. */
  #allowedTexts: readonly { readonly pattern: string; readonly forEmail: string }[] | undefined;
  #deniedTexts: readonly string[] | undefined;

  constructor(written: readonly unknown[], field: ParameterField) {
    const read = written.map((one) => {
      if (one instanceof ProtocolValue) return [one.text];
      return field.values === undefined ? [one] : field.values(one);
    });
    this.isAny = written.length === 0;
    this.#field = field;
    this.#fold = field.folded ?? unchanged;
    this.#patterns = read.flatMap((some) => some ?? []);
    this.#hasUnreadable = read.includes(undefined);
  }

  allow(value: unknown): boolean {
    // "web-*" must not allow "web-1,root" as a whole.
    const isList = this.#field.isCommaList === true && typeof value === 'string';
    const forms = this.#formsOf(isList ? commaSeparated(value) : value);
    return (
      this.isAny ||
      forms.some((form) => this.#allows(form) || itemsOf(form)?.every((item) => this.#allows(item)))
    );
  }

  deny(value: unknown): boolean {
    // A value that can't be read denies all values, because it isn't known which one was meant.
    if (this.isAny || this.#hasUnreadable) return true;
    return this.#formsOf(value).some((form) => {
      const items = [...new Set(itemsOf(form))];
      const isText = this.#field.isText === true && typeof form === 'string';
      if (isText && items.length > TEXT_ITEMS_MAX) return true;
      return [form, ...items].some((one) => this.#denies(one)) || this.#deniesAsSet(form);
    });
  }

  #formsOf(value: unknown): readonly unknown[] {
    return [...new Set([value, this.#field.asJson?.(value) ?? value])];
  }

  #allows(value: unknown): boolean {
    if (!isScalar(value)) return this.#listsWhole(value);
    this.#allowedTexts ??= this.#texts().map((written) => {
      const folded = this.#fold(written);
      const pattern = wildcardsOf(folded) === wildcardsOf(written) ? folded : written;
      // "Ana*" is folded like a host name, but in an e-mail address it matches the user, whose case matters.
      return { pattern, forEmail: /^[^@]*\*$/.test(written) ? written : pattern };
    });
    const text = this.#fold(String(value));
    const isEmail = this.#field.isCertifiedName === true && text.includes('@');
    return this.#allowedTexts.some((one) =>
      isGlobMatch(isEmail ? one.forEmail : one.pattern, text),
    );
  }

  #denies(value: unknown): boolean {
    if (!isScalar(value)) return this.#listsWhole(value);
    this.#deniedTexts ??= this.#texts().flatMap((pattern) => this.#spellings(pattern));
    const patterns = this.#deniedTexts;
    const isMatch = this.#field.isCertifiedName === true ? isCertifiedMatch : isGlobMatch;
    return this.#spellings(String(value)).some((text) =>
      patterns.some((pattern) => isMatch(pattern, text)),
    );
  }

  /** Whether a denied list has the same items, because their order and repetitions rarely change the effect. */
  #deniesAsSet(value: unknown): boolean {
    if (this.#field.isText !== true) return false;
    const lists = this.#patterns.filter((pattern) => itemsOf(pattern)?.length);
    if (lists.length === 0) return false;
    const keyOf = (list: unknown) => {
      const distinct = [...new Set(itemsOf(list) ?? [list])];
      const items = distinct.filter(isScalar).filter((item) => item !== '');
      return [...new Set(items.map((item) => this.#spellings(String(item)).at(-1) ?? ''))]
        .sort()
        .join();
    };
    const key = keyOf(value);
    return key !== '' && lists.some((list) => keyOf(list) === key);
  }

  #texts(): readonly string[] {
    return this.#patterns.filter(isScalar).map(String);
  }

  #spellings(text: string): readonly string[] {
    const folded = this.#fold(text);
    return this.#field.isText === true ? [text, ...spellingsOf(folded)] : [folded];
  }

  #listsWhole(value: unknown): boolean {
    // Clients may send a list as "a,b", which is how older rules name it as a whole.
    return this.#patterns.some((pattern) =>
      this.#isSame(typeof pattern === 'string' ? commaSeparated(pattern) : pattern, value),
    );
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

function wildcardsOf(pattern: string): number {
  return Number(pattern.startsWith('*')) + 2 * Number(pattern.endsWith('*'));
}

/** A certificate for "*.example.com" is valid for "bank.example.com", too. */
function isCertifiedMatch(pattern: string, name: string): boolean {
  const [label = ''] = name.split('.', 1);
  const [meant = ''] = pattern.split('.', 1);
  // Two labels with wildcards count as overlapping, as "b*" and "*bank" do.
  const isCovered = label.includes('*') && (meant.includes('*') || isLike(label, meant));
  return (
    isGlobMatch(pattern, name) ||
    (isCovered && isGlobMatch(pattern, meant + name.slice(label.length)))
  );
}
