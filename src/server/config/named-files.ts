import { access, constants, mkdir, readFile, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import {
  blankFault,
  CaFile,
  encodingFault,
  plainLines,
  StrongroomError,
  savedText,
} from '../../lib/index.ts';

/**
 * Reads a file that the configuration names.
 * @param what its name in errors: "the join token".
 * @throws StrongroomError `config.unreadable`
 */
export async function readNamedFile(path: string, what: string): Promise<string> {
  try {
    const bytes = await readFile(path);
    const text = savedText(bytes);
    if (text === undefined) throw new Error(encodingFault(bytes));
    return plainLines(text);
  } catch (error) {
    throw new StrongroomError(
      'config.unreadable',
      `Cannot read ${what} in ${path}: ${why(error)}`,
      {
        cause: error,
      },
    );
  }
}

/** Reads the CA that a setting names, if it names one. @throws StrongroomError `config.unreadable` */
export async function readNamedCa(
  path: string | undefined,
  what: string,
): Promise<CaFile | undefined> {
  if (path === undefined) return undefined;
  const text = await readNamedFile(path, what);
  const fault = blankFault(text);
  if (fault === undefined) return new CaFile(path, [text]);
  throw new StrongroomError('config.unreadable', `Cannot read ${what} in ${path}: ${fault}`);
}

/**
 * Creates a folder that the configuration names, for its owner alone, and the folders above it.
 * @param what its name in errors: "data directory".
 * @throws StrongroomError `config.invalid`
 */
export async function makeNamedFolder(path: string, what: string): Promise<void> {
  const reason = await makeFolder(path).then(
    () => undefined,
    (error: unknown) => why(error),
  );
  if (reason === undefined) return;
  throw new StrongroomError(
    'config.invalid',
    `Cannot use ${what} ${path}: ${reason}; name a folder that this user can create or write to`,
  );
}

async function makeFolder(path: string): Promise<void> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) {
    // The last folder is created separately. Where a file system takes no folders, such as /proc, Node's recursive
    // mkdir would never end.
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await mkdir(path, { mode: 0o700 });
  } else if (!found.isDirectory()) throw new Error('it is not a folder');
  await access(path, constants.W_OK | constants.X_OK);
}

function why(error: unknown): string {
  return error instanceof Error && 'code' in error
    ? String(error.code)
    : String((error as Error).message);
}
