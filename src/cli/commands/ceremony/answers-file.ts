import { execFile } from 'node:child_process';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import {
  type Payload,
  plainLines,
  SecretBytes,
  StrongroomError,
  utf8Bytes,
} from '../../../lib/index.ts';
import {
  answeringTable,
  type Player,
  parseIdentity,
  parseIdentityOrCard,
  type RemotePlayer,
  type Table,
} from '../../../seal/ceremony/index.ts';
import { usageError } from '../../errors/usage.ts';
import { readTextFile } from '../../input/secret-text.ts';

/** Maximum output of a command that signs for a participant. Real answers are much shorter. */
const RESPONSE_BYTES_MAX = 64 * 1024;

interface Environment {
  /** The folder of the answers file. Paths in the file are relative to it. */
  readonly cwd: string;
  readonly signal: AbortSignal;
  readonly notify: (text: string) => void;
}

interface Written {
  readonly people?: readonly Payload[];
  readonly excuse?: unknown;
}

/**
 * Reads people's answers from a file. It lists their roles with identities and passphrase files, or with cards and a
 * command that signs on another machine.
 *
 * @throws StrongroomError `cli.usage` naming what is missing.
 */
export function tableFromFile(
  file: string,
  notify: (text: string) => void,
  signal: AbortSignal,
): Table {
  const written = read(file);
  const environment = { cwd: resolve(dirname(file)), signal, notify };
  const players = (written.people ?? []).map((person, at) => {
    const player = playerFrom(person, environment);
    if (player !== undefined) return player;
    throw unusable(
      file,
      `person ${at + 1} needs a role, an identity and a passphraseFile; or a role, a card and a list "sign", the command by which another machine signs`,
    );
  });
  if (players.length === 0) throw unusable(file, 'it names no people');
  const excuse = typeof written.excuse === 'string' ? written.excuse : undefined;
  const table = answeringTable(players, excuse, notify, signal);
  return {
    ...table,
    async secret(by, what) {
      const pinFile = written.people?.find(({ role }) => role === by)?.['pinFile'];
      if (typeof pinFile !== 'string') return await table.secret(by, what);
      const pin = readTextFile(resolve(environment.cwd, pinFile)).replace(/\r?\n$/, '');
      return SecretBytes.take(utf8Bytes(pin));
    },
  };
}

function playerFrom(
  { role, identity, passphraseFile, card, sign }: Payload,
  environment: Environment,
): Player | RemotePlayer | undefined {
  if (typeof role !== 'string') return undefined;
  const own = role as Player['role'];
  const beside = (path: string) => resolve(environment.cwd, path);
  if (typeof identity === 'string' && typeof passphraseFile === 'string') {
    const file = beside(identity);
    return {
      role: own,
      locked: parseIdentity(readTextFile(file), file),
      passphrase: async () => readTextFile(beside(passphraseFile)).replace(/\r?\n$/, ''),
    };
  }
  const isCommand =
    Array.isArray(sign) && sign.length > 0 && sign.every((word) => typeof word === 'string');
  if (typeof card !== 'string' || !isCommand) return undefined;
  const file = beside(card);
  return {
    role: own,
    card: parseIdentityOrCard(readTextFile(file), file),
    answer: (document) => responseOf(sign, document, environment),
  };
}

/**
 * Runs a participant's signing command.
 * @returns its standard output. Its standard error is shown to the people present.
 */
async function responseOf(
  [program = '', ...args]: readonly string[],
  document: string,
  environment: Environment,
): Promise<string> {
  const { cwd, signal, notify } = environment;
  const running = promisify(execFile)(program, args, {
    cwd,
    signal,
    maxBuffer: RESPONSE_BYTES_MAX,
  });
  const { stdin, stderr } = running.child;
  stderr?.on('data', (chunk) => notify(String(chunk)));
  // A broken pipe is ignored, because a command that doesn't read its input still answers or fails with its own status.
  stdin?.on('error', () => {});
  stdin?.end(document);
  try {
    return (await running).stdout;
  } catch (cause) {
    if (signal.aborted) throw cause;
    const code = cause instanceof Error && 'code' in cause ? String(cause.code) : 'a signal';
    throw new StrongroomError(
      'ceremony.stopped',
      `Cannot continue: the signing command ${program} failed with ${code}`,
      { cause },
    );
  }
}

function read(file: string): Written {
  const text = plainLines(readTextFile(file));
  try {
    const value: unknown = parse(text);
    if (typeof value === 'object' && value !== null) return value;
  } catch (cause) {
    throw unusable(file, cause instanceof Error ? (cause.message.split('\n')[0] ?? '') : '');
  }
  throw unusable(file, 'it names no people');
}

const unusable = (file: string, why: string) =>
  usageError(`Cannot use the answers from ${file}: ${why}`);
