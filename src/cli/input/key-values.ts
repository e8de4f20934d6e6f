import { jsonFault, parseExactly, plainLines, typedLine } from '../../lib/index.ts';
import { usageError } from '../errors/usage.ts';
import type { CliIo } from '../io.ts';
import { readTextFile } from './secret-text.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

interface KeyValueOptions {
  /** The values are passwords and names, so a piped one loses its final line break. */
  readonly isTyped?: boolean;
  /** The values are the fields of a secret, which may be the copy of an empty file. */
  readonly isSecret?: boolean;
  /** Parses a lone `-` or `@file`. */
  readonly parseWhole?: (text: string, source: string) => JsonObject | Promise<JsonObject>;
}

/**
 * Reads the data of a secret like `vault kv put`. `key=@file` and `key=-` read the value from a file or standard input.
 * A terminal does not show what is typed. `key=\@x` is the text `@x`, and `key=\-` the text `-`. A lone `-` or `@file`
 * is a whole JSON object. A repeated key makes a list.
 *
 * @throws StrongroomError `cli.usage`, naming the key and never the value.
 */
export async function readKeyValues(
  args: readonly string[],
  io: Pick<CliIo, 'readStdin' | 'askHiddenText' | 'err'>,
  { isTyped = false, isSecret = false, parseWhole = parseObject }: KeyValueOptions = {},
): Promise<JsonObject> {
  const out: Record<string, unknown> = Object.create(null);
  const seen = new Set<string>();
  let hasReadStdin = false;
  const stdin = () => {
    if (hasReadStdin) throw usageError('Standard input can be read only once');
    hasReadStdin = true;
    return io.readStdin();
  };
  for (const arg of args) {
    if (arg === '-') {
      Object.assign(out, await parseWhole(await stdin(), 'standard input'));
      continue;
    }
    if (arg.startsWith('@')) {
      Object.assign(out, await parseWhole(readTextFile(arg.slice(1)), arg.slice(1)));
      continue;
    }
    const at = arg.indexOf('=');
    if (at <= 0) {
      throw usageError('Invalid data argument: use key=value, key=@FILE, key=-, @FILE.json or -');
    }
    const key = arg.slice(0, at);
    const written = arg.slice(at + 1);
    const value =
      written === '-'
        ? ((await io.askHiddenText(`${key} (hidden): `)) ?? (await stdin()))
        : textOfValue(written, io);
    if ((written === '-' || written.startsWith('@')) && value.trim() === '') {
      const why = `${key} is empty, because ${written.slice(1) || 'standard input'} has no content`;
      // A failed command leaves an empty file, and an empty CA or list of networks lifts the restriction.
      if (!isSecret) throw usageError(`${why}. If you mean that, write ${key}=""`);
      io.err(`Warning: ${why}\n`);
    }
    const meant = isTyped ? typedLine(value) : value;
    out[key] = seen.has(key) ? [out[key], meant].flat() : meant;
    seen.add(key);
  }
  return out;
}

/** Whether the data for a path is for a login, such as a password. See `isTyped` in `readKeyValues`. */
export function isAboutLogins(path: string): boolean {
  return path.startsWith('auth/');
}

function textOfValue(written: string, io: Pick<CliIo, 'err'>): string {
  if (!written.startsWith('@'))
    return written.startsWith('\\@') || written === '\\-' ? written.slice(1) : written;
  return readTextFile(written.slice(1), (note) => io.err(`Note: ${note}\n`));
}

/** Parses `key=value` pairs that are not secret, such as metadata. A repeated flag adds to them. */
export function collectPair(
  text: string,
  before: Readonly<Record<string, string>> = {},
): Record<string, string> {
  const at = text.indexOf('=');
  if (at <= 0) throw usageError(`Invalid argument ${JSON.stringify(text)}: use key=value`);
  return { ...before, [text.slice(0, at)]: text.slice(at + 1) };
}

/** Parses a flag that can be repeated, or have several values with commas. */
export function collectList(text: string, before: readonly string[] = []): string[] {
  return [...before, ...text.split(',').map((item) => item.trim())].filter((item) => item !== '');
}

/** Parses a flag that can be repeated, without splitting it at commas. */
export function collectEach(text: string, before: readonly string[] = []): string[] {
  return [...before, text];
}

/** Returns the part of a merge patch that removes keys (RFC 7396). */
export function removalOf(keys: readonly string[]): JsonObject {
  return Object.fromEntries(keys.map((key) => [key, null]));
}

export function parseObject(saved: string, source: string): JsonObject {
  const text = plainLines(saved);
  const fault = jsonFault(text);
  if (fault !== undefined)
    throw usageError(`Cannot read ${source}: it is not valid JSON, ${fault}`);
  const value = parseExactly(text);
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw usageError(`Cannot read ${source}: it must be a JSON object`);
  return value as JsonObject;
}
