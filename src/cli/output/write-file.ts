import { accessSync, constants, type Stats } from 'node:fs';
import { type FileHandle, open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { StrongroomError, utf8Bytes } from '../../lib/index.ts';
import { unwritable } from '../errors/file-trouble.ts';
import type { CliIo } from '../io.ts';
import { type Destination, destinationOf } from './destination.ts';

/** The mode of a new file: only its owner can read it. A replaced file keeps its permissions. */
const OWNER_ONLY = 0o600;
const PERMISSIONS = 0o777;
/**
 * Large files are synced in steps of this size. One large sync at the end would delay other programs on the same disk
 * for seconds, such as a node that syncs its log.
 */
const UNSYNCED_BYTES_MAX = 8 * 1024 * 1024;

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
type Check = (path: string) => Promise<void>;
type FileDestination = Extract<Destination, { readonly kind: 'file' }>;

/**
 * Writes all of `chunks`, or leaves the file unchanged. The new file replaces the old one only when it is complete,
 * with the same owner and permissions.
 *
 * @param check throws if the new file must not take the place. It isn't called for streams.
 * @returns the number of bytes.
 * @throws StrongroomError `cli.file-unwritable`, or the error of `chunks`.
 */
export async function writeTo(
  io: CliIo,
  to: Destination,
  chunks: Chunks,
  check?: Check,
): Promise<number> {
  switch (to.kind) {
    case 'standard-output':
      return copy(chunks, (chunk) => io.outBytes(chunk));
    case 'file':
      return replaceFile(to, chunks, check);
    case 'stream':
      try {
        await using stream = await open(to.path, 'w');
        return await copy(chunks, (chunk) => stream.writeFile(chunk));
      } catch (error) {
        throw unwritable(to.path, error);
      }
  }
}

/**
 * Checks the destination of a secret that is returned only once. This happens before the call, so that the secret is
 * not lost because of an invalid path.
 *
 * @throws StrongroomError `cli.file-exists`, `cli.file-unwritable`
 */
export function newDestination(path: string): Destination {
  const to = destinationOf(path);
  if (to.kind !== 'file') return to;
  if (to.before !== undefined || to.path !== path) throw existsAlready(path);
  const folder = dirname(path);
  try {
    accessSync(folder, constants.W_OK | constants.X_OK);
  } catch (cause) {
    throw new StrongroomError(
      'cli.file-unwritable',
      `Cannot write ${path}: the folder ${folder} does not exist, or is not writable`,
      { cause },
    );
  }
  return to;
}

/**
 * Writes a secret to a new file that only its owner can read, or to standard output or a pipe.
 * @throws StrongroomError `cli.file-exists`, `cli.file-unwritable`
 */
export async function writeNewSecret(io: CliIo, path: string, text: string): Promise<void> {
  const to = newDestination(path);
  if (to.kind !== 'file') {
    await writeTo(io, to, [utf8Bytes(text)]);
    return;
  }
  try {
    // The flag `wx` refuses an existing file, which might be readable by others, or be a link to somewhere else.
    await writeFile(to.path, text, { mode: OWNER_ONLY, flag: 'wx' });
  } catch (error) {
    const isThere = error instanceof Error && 'code' in error && error.code === 'EEXIST';
    throw isThere ? existsAlready(path) : unwritable(path, error);
  }
}

async function replaceFile(
  { path, before }: FileDestination,
  chunks: Chunks,
  check?: Check,
): Promise<number> {
  // The temporary file's name has the process id, so that two processes with the same destination do not write to one
  // file.
  const beside = `${path}.${process.pid}.partial`;
  try {
    const bytes = await writeWhole(beside, before, chunks);
    await check?.(beside);
    await rename(beside, path);
    return bytes;
  } catch (error) {
    await rm(beside, { force: true });
    throw unwritable(path, error);
  }
}

async function writeWhole(path: string, like: Stats | undefined, chunks: Chunks): Promise<number> {
  await using file = await open(path, 'wx', OWNER_ONLY);
  let unsyncedBytes = 0;
  const bytes = await copy(chunks, async (chunk) => {
    await file.writeFile(chunk);
    unsyncedBytes += chunk.length;
    if (unsyncedBytes < UNSYNCED_BYTES_MAX) return;
    unsyncedBytes = 0;
    await file.datasync();
  });
  if (like !== undefined) await makeLike(file, like);
  await file.sync();
  return bytes;
}

/** Gives the new file the owner and permissions of the one that it replaces. */
async function makeLike(file: FileHandle, { uid, gid, mode }: Stats): Promise<void> {
  // Only root can change the owner. Other users keep the new file as their own.
  if (process.getuid?.() === 0) await file.chown(uid, gid);
  await file.chmod(mode & PERMISSIONS);
}

async function copy(chunks: Chunks, write: (chunk: Uint8Array) => Promise<void>): Promise<number> {
  let bytes = 0;
  for await (const chunk of chunks) {
    await write(chunk);
    bytes += chunk.length;
  }
  return bytes;
}

function existsAlready(path: string): StrongroomError {
  return new StrongroomError(
    'cli.file-exists',
    `Cannot write ${path}: it already exists, and might be somebody else's; choose a new file`,
  );
}
