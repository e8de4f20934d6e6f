import { readdirSync } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { CHAIN_BYTES_MAX, chainStartOf } from '../verify/chained-line.ts';
import { startOf } from '../verify/oldest-first.ts';

/** A file with records of one chain. */
export interface ChainFile {
  readonly path: string;
  /** The sequence number of the file's first record. */
  readonly start: number;
}

/**
 * The files of one audit sink, oldest first: the one that it writes, and those that log rotation moved aside in the
 * same folder, whose names begin with that of the first. Empty and compressed ones are skipped.
 */
export function chainFiles(path: string): readonly ChainFile[] {
  const folder = dirname(path);
  return readdirSync(folder)
    .filter((name) => name.startsWith(basename(path)))
    .flatMap((name) => {
      const start = startOf(join(folder, name));
      return start === undefined || !Number.isFinite(start)
        ? []
        : [{ path: join(folder, name), start }];
    })
    .sort((a, b) => a.start - b.start);
}

/**
 * Opens one of the `chainFiles(path)` for reading, even if rotation has renamed it since they were listed.
 * @returns undefined if it was deleted.
 */
export async function openListed(path: string, file: ChainFile): Promise<FileHandle | undefined> {
  const handle = await openIfSame(file);
  if (handle !== undefined) return handle;
  const renamed = chainFiles(path).find(({ start }) => start === file.start);
  return renamed === undefined ? undefined : await openIfSame(renamed);
}

async function openIfSame({ path, start }: ChainFile): Promise<FileHandle | undefined> {
  const handle = await open(path, 'r').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
  });
  if (handle === undefined) return undefined;
  let isSame = false;
  try {
    const { buffer } = await handle.read(Buffer.alloc(CHAIN_BYTES_MAX), 0, CHAIN_BYTES_MAX, 0);
    isSame = chainStartOf(buffer) === start;
  } finally {
    if (!isSame) await handle.close();
  }
  return isSame ? handle : undefined;
}

export async function inodeOf(path: string): Promise<bigint | undefined> {
  return (await stat(path, { bigint: true }).catch(() => undefined))?.ino;
}
