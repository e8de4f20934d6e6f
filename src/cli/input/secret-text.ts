import { readFileSync, statSync } from 'node:fs';
import {
  blankFault,
  encodingFault,
  homePath,
  plainLines,
  StrongroomError,
  savedText,
} from '../../lib/index.ts';
import { unreadable } from '../errors/file-trouble.ts';
import { usageError } from '../errors/usage.ts';
import type { CliIo } from '../io.ts';

const MARK = '\ufeff';
const FILE_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Reads a token, share or PIN from a source that does not leak to the process list or the shell's history. `-` is
 * standard input, `@file` a file, and `env:NAME` a variable. Without any of them, the terminal asks.
 *
 * @param what the name of the secret in messages: "join token".
 * @param flag the flag that names the source.
 * @throws StrongroomError `cli.usage` if the secret itself is in the arguments. The message does not repeat it.
 */
export async function readSecretText(
  io: CliIo,
  from: string | undefined,
  what: string,
  flag?: string,
): Promise<string> {
  const text = await readFrom(io, from, what, flag);
  const trimmed = text.trim();
  if (trimmed === '') throw usageError(`The ${what} is empty`);
  return trimmed;
}

/** Reads key shares, one from each source. */
export async function readShares(io: CliIo, sources: readonly string[]): Promise<string[]> {
  const shares: string[] = [];
  for (const from of sources) shares.push(await readSecretText(io, from, 'share'));
  return shares;
}

async function readFrom(
  io: CliIo,
  from: string | undefined,
  what: string,
  flag?: string,
): Promise<string> {
  const question = `${what[0]?.toUpperCase() ?? ''}${what.slice(1)}: `;
  if (from === '-') return await readTyped(io, question);
  if (from?.startsWith('@') === true) return readTextFile(from.slice(1));
  if (from?.startsWith('env:') === true) return variable(io, from.slice('env:'.length), what);
  if (from !== undefined) {
    throw usageError(
      `Cannot accept a ${what} as an argument, where other users of this machine can see it: pass "-" and write it to standard input, or use @FILE`,
    );
  }
  const typed = await io.askHidden(question);
  if (typed !== undefined) return typed;
  throw usageError(
    `Cannot prompt for the ${what} without a terminal: pass "${flag === undefined ? '' : `${flag} `}-" and write it to standard input, or use @FILE`,
  );
}

/** Reads a secret of one line from standard input. A terminal asks for it and does not show what is typed. */
export async function readTyped(
  io: Pick<CliIo, 'readStdin' | 'askHidden'>,
  question: string,
): Promise<string> {
  return (await io.askHidden(question)) ?? (await io.readStdin());
}

/** Reads a secret from an environment variable, which unlike the arguments is hidden from other users. */
function variable(io: CliIo, name: string, what: string): string {
  const value = io.env[name] ?? '';
  if (value !== '') return value;
  throw usageError(`Cannot read the ${what}: the variable ${name} is not set`);
}

/**
 * Reads a text file without the byte order mark that editors on Windows add. It is invisible, and would change a
 * password or a policy.
 *
 * @param onNote called with a note if there was one.
 * @throws StrongroomError `cli.file-unreadable`
 */
export function readTextFile(file: string, onNote?: (note: string) => void): string {
  const path = homePath(file);
  try {
    if (statSync(path).size > FILE_BYTES_MAX) {
      throw new StrongroomError(
        'cli.file-unreadable',
        `Cannot read ${path}: it is larger than ${FILE_BYTES_MAX} bytes`,
      );
    }
    const text = textOf(readFileSync(path), path);
    if (!text.startsWith(MARK)) return text;
    onNote?.(`${path} begins with a byte order mark, which is ignored`);
    return text.slice(MARK.length);
  } catch (error) {
    throw unreadable(path, error);
  }
}

/** Like `readTextFile`, for a file that is parsed, such as PEM or YAML: parsers don't know every system's line ends. */
export function readLines(file: string): string {
  return plainLines(readTextFile(file));
}

/** Like `readLines`, for a file that turns a protection on, such as a CA or a roster. It must have content. */
export function readRequiredLines(file: string): string {
  return requireContent(readLines(file), file);
}

/** @throws StrongroomError `cli.file-unreadable` if the text of a file is blank. */
export function requireContent(text: string, file: string): string {
  const fault = blankFault(text);
  if (fault === undefined) return text;
  throw new StrongroomError('cli.file-unreadable', `Cannot use ${homePath(file)}: ${fault}`);
}

/** Reads the exact bytes of a file. @throws StrongroomError `cli.file-unreadable` */
export function readFileBytes(file: string): Buffer {
  const path = homePath(file);
  try {
    return readFileSync(path);
  } catch (error) {
    throw unreadable(path, error);
  }
}

/**
 * Decodes bytes as text. It rejects unknown encodings, because decoding would silently change the text.
 * @param source the name of the input in the error.
 * @throws StrongroomError `cli.not-text`
 */
export function textOf(bytes: Buffer, source: string): string {
  const text = savedText(bytes);
  if (text !== undefined) return text;
  throw new StrongroomError(
    'cli.not-text',
    `Cannot read ${source}: ${encodingFault(bytes)}; encode binary data first, such as with base64 -w0`,
  );
}
