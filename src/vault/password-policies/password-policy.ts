import {
  type HclBlock,
  HclError,
  type HclValue,
  isBlock,
  parseHcl,
} from '../../formats/hcl/index.ts';
import { invalidRequest, type Random, StrongroomError } from '../../lib/index.ts';

const LENGTH = { min: 4, max: 100 } as const;
const RULES_MAX = 16;
const CHARACTERS_MAX = 1_000;
/** Limit on random attempts. If a password needs one character of each kind, a few are usually enough. */
const TRIES_MAX = 50;

interface Charset {
  readonly characters: readonly string[];
  /** The minimum number of characters from this set. */
  readonly min: number;
}

export interface PasswordPolicy {
  readonly length: number;
  readonly charsets: readonly Charset[];
}

/** Parses a policy in Vault's syntax: `length = 20`, and `rule "charset" { charset = "abc" min-chars = 1 }`. */
export function parsePasswordPolicy(text: string): PasswordPolicy {
  const block = read(text);
  let length = 0;
  const charsets: Charset[] = [];
  for (const { key, value } of block.items) {
    if (key === 'length') length = wholeNumber(value, 'length');
    else if (key === 'rule') charsets.push(...rulesIn(value));
    else throw refused('it has settings other than length and rule');
  }
  if (length < LENGTH.min || length > LENGTH.max)
    throw refused(`its length must be from ${LENGTH.min} to ${LENGTH.max}`);
  if (charsets.length === 0 || charsets.length > RULES_MAX)
    throw refused(`it must have 1 to ${RULES_MAX} charset rules`);
  if (charsets.reduce((sum, { min }) => sum + min, 0) > length)
    throw refused('its rules require more characters than its length');
  return { length, charsets };
}

/**
 * All passwords that the policy allows are equally likely. The only exception is a policy that needs many characters of
 * a rare kind, which random attempts hardly ever meet. Then the required characters are drawn first and put in random
 * places.
 */
export function generatePassword({ length, charsets }: PasswordPolicy, random: Random): string {
  const all = [...new Set(charsets.flatMap(({ characters }) => characters))];
  const draw = (count: number, from: readonly string[]) =>
    Array.from({ length: count }, () => from[below(from.length, random)] ?? '');
  const needed = charsets
    .filter(({ min }) => min > 0)
    .map(({ characters, min }) => ({ characters: new Set(characters), min }));
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const chosen = draw(length, all);
    const isValid = needed.every(
      ({ characters, min }) =>
        chosen.filter((character) => characters.has(character)).length >= min,
    );
    if (isValid) return chosen.join('');
  }
  const chosen = charsets.flatMap(({ characters, min }) => draw(min, characters));
  return shuffled([...chosen, ...draw(length - chosen.length, all)], random).join('');
}

function shuffled(items: readonly string[], random: Random): readonly string[] {
  const left = [...items];
  return items.map(() => left.splice(below(left.length, random), 1)[0] ?? '');
}

/** A uniform random number below `bound`, by rejection sampling. */
function below(bound: number, random: Random): number {
  const rounds = 0x1_0000 - (0x1_0000 % bound);
  for (;;) {
    const [high = 0, low = 0] = random.bytes(2);
    const drawn = high * 256 + low;
    if (drawn < rounds) return drawn % bound;
  }
}

function read(text: string): HclBlock {
  try {
    return parseHcl(text);
  } catch (error) {
    if (error instanceof HclError) throw refused(error.message);
    throw error;
  }
}

function rulesIn(value: HclValue): readonly Charset[] {
  // In JSON, several rules are a list.
  if (Array.isArray(value)) return value.flatMap(rulesIn);
  if (value === null || !isBlock(value)) throw refused('a rule has no settings');
  return value.items.flatMap(({ key, value: settings }) => {
    if (key !== 'charset') throw refused('"charset" is the only kind of rule');
    return (Array.isArray(settings) ? settings : [settings]).map(charsetOf);
  });
}

function charsetOf(settings: HclValue): Charset {
  if (settings === null || !isBlock(settings)) throw refused('a rule has no settings');
  const named = new Map(settings.items.map(({ key, value }) => [key, value]));
  const charset = named.get('charset');
  const characters = typeof charset === 'string' ? [...new Set(charset)] : [];
  if (characters.length === 0 || characters.length > CHARACTERS_MAX || !isPrintable(characters))
    throw refused('a charset must be a string of printable characters');
  return { characters, min: wholeNumber(named.get('min-chars') ?? 0, 'min-chars') };
}

function isPrintable(characters: readonly string[]): boolean {
  return characters.every((character) => !/[\p{C}]/u.test(character));
}

function wholeNumber(value: HclValue, name: string): number {
  const number = typeof value === 'string' && /^\d{1,4}$/.test(value) ? Number(value) : value;
  if (typeof number === 'number' && Number.isSafeInteger(number) && number >= 0) return number;
  throw refused(`its ${name} is not a whole number`);
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Invalid password policy: ${why}`);
}
