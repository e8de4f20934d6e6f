import { booleanIn, isTrue, nearestWord } from '../../lib/index.ts';
import { usageError } from '../errors/usage.ts';
import { parseDuration } from '../input/durations.ts';
import type { Flag } from '../input/flag.ts';
import { Options, propertyOf } from '../input/options.ts';
import type { VaultFlags } from './flags.ts';

const ALIKE = 4;

/**
 * The arguments after `vault`, parsed like Go's flags: with one or two dashes, and with the value after "=" or a space.
 */
export interface TypedCommand {
  readonly words: readonly string[];
  readonly flags: readonly TypedFlag[];
}

interface TypedFlag {
  readonly name: string;
  /** The flag's value. Undefined if none was typed. */
  readonly value: string | undefined;
}

/**
 * Splits the arguments into words and flags.
 * @param all every known flag, which decides whether the next argument is a flag's value.
 * @param isWhole whether everything after these words is for another program.
 */
export function readTyped(
  args: readonly string[],
  all: VaultFlags,
  isWhole: (words: readonly string[]) => boolean = () => false,
): TypedCommand {
  const words: string[] = [];
  const flags: TypedFlag[] = [];
  for (let at = 0; at < args.length; at++) {
    const arg = args[at] ?? '';
    if (arg === '--' || isWhole(words)) {
      words.push(...args.slice(arg === '--' ? at + 1 : at));
      break;
    }
    const [, name, value] = /^--?([a-z][a-z0-9_-]*)(?:=([^]*))?$/i.exec(arg) ?? [];
    if (name === undefined) words.push(arg);
    else {
      const takes = flagOf(name, all)?.[1].takes ?? 'switch';
      flags.push({ name, value: value ?? (takes === 'switch' ? undefined : args[++at]) });
    }
  }
  return { words, flags };
}

/**
 * Checks the typed flags of a command and returns their values. Numbers and durations stay texts, because the server
 * parses them.
 * @throws StrongroomError `cli.usage` for an unknown flag or an invalid value. No flag is ignored.
 */
export function readOptions(
  command: string,
  typed: readonly TypedFlag[],
  flags: VaultFlags,
): Options {
  const texts = new Map<string, string[]>();
  for (const { name: typedName, value } of typed) {
    const [name, flag] = flagOf(typedName, flags) ?? unknown(command, typedName, flags);
    if (flag.refused !== undefined)
      throw usageError(`Cannot run "vault ${command}" with -${typedName}: ${flag.refused}`);
    texts.set(name, [...(texts.get(name) ?? []), checked(typedName, flag, value)]);
  }
  const values = [...texts].map(([name, all]) => [propertyOf(name), parsed(flags[name], all)]);
  return new Options(Object.fromEntries(values));
}

function parsed(flag: Flag | undefined, texts: readonly string[]): unknown {
  if (flag?.takes === 'list') return texts;
  if (flag?.takes === 'pairs') return Object.fromEntries(texts.map(splitPair));
  return flag?.takes === 'switch' ? isTrue(texts.at(-1)) : texts.at(-1);
}

/** Splits "key=value" at the first "=". */
export function splitPair(pair: string): [key: string, value: string] {
  const at = pair.indexOf('=');
  return [pair.slice(0, at), pair.slice(at + 1)];
}

function flagOf(name: string, flags: VaultFlags): readonly [string, Flag] | undefined {
  const own = Object.hasOwn(flags, name) ? flags[name] : undefined;
  if (own !== undefined) return [name, own];
  return Object.entries(flags).find(([, { short }]) => short === name);
}

function unknown(command: string, name: string, flags: VaultFlags): never {
  const names = Object.keys(flags);
  // The beginnings of flags are compared, too, because "-policies" differs from "-policy" by more than a typo.
  const alike = names.find((candidate) => candidate.slice(0, ALIKE) === name.slice(0, ALIKE));
  const near = nearestWord(name, names) ?? alike;
  const hint = near === undefined ? '' : ` Did you mean -${near}?`;
  throw usageError(
    `"vault ${command}" has no flag -${name}.${hint} "vault ${command} -help" lists them; put arguments that begin with a dash after "--"`,
  );
}

function checked(name: string, flag: Flag, value: string | undefined): string {
  if (value === undefined) {
    if (flag.takes === 'switch') return 'true';
    throw usageError(`The flag -${name} needs a value`);
  }
  const fault = faultOf(flag, value);
  if (fault === undefined) return value;
  throw usageError(`Cannot use ${JSON.stringify(value)} for -${name}: ${fault}`);
}

function faultOf({ takes, choices }: Flag, value: string): string | undefined {
  if (choices !== undefined && value !== '' && !choices.includes(value.toLowerCase()))
    return `use one of ${choices.join(', ')}`;
  switch (takes) {
    case 'switch':
      return booleanIn(value) === undefined ? 'use true or false' : undefined;
    case 'count':
      return /^-?\d{1,15}$/.test(value) ? undefined : 'use a whole number';
    case 'duration':
      return isDuration(value) ? undefined : 'use a duration, such as 90s, 1h30m or 7d';
    case 'pairs':
      return value.indexOf('=') > 0 ? undefined : 'use key=value';
    default:
      return undefined;
  }
}

function isDuration(text: string): boolean {
  // Besides durations, Vault accepts "system" for the server's default, "-1" and an empty text.
  if (['', 'system', '-1'].includes(text)) return true;
  try {
    parseDuration(text);
    return true;
  } catch {
    return false;
  }
}
