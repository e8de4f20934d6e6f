import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { Semaphore } from '../../../lib/index.ts';
import { type AuditFile, openAuditFile } from './audit-file.ts';

/** A listing is repeated if files were renamed during it, but not for ever. */
const LISTINGS_MAX = 5;
const OPEN_FILES_MAX = 16;

/** A file with records of one chain. */
export interface ChainFile {
  readonly path: string;
  /** The sequence number of the file's first record. */
  readonly start: number;
}

/**
 * The files of one audit sink, oldest first: the one that it writes, and those that log rotation moved aside in the
 * same folder, whose names begin with that of the first. Empty ones are skipped, and so is the compressed copy of a
 * plain one, which `gzip` may still be writing.
 */
export async function chainFiles(path: string): Promise<readonly ChainFile[]> {
  let paths = await pathsOf(path);
  for (let listing = 1; ; listing++) {
    const files = await withStarts(paths);
    const listed = paths;
    paths = await pathsOf(path);
    if (paths.join() === listed.join() || listing === LISTINGS_MAX) return files;
  }
}

async function pathsOf(path: string): Promise<readonly string[]> {
  const entries = await readdir(dirname(path), { withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile() || entry.isSymbolicLink())
    .filter(({ name }) => name.startsWith(basename(path)))
    .map(({ name }) => join(dirname(path), name))
    .sort();
}

async function withStarts(paths: readonly string[]): Promise<readonly ChainFile[]> {
  const slots = new Semaphore(OPEN_FILES_MAX);
  const describe = async (path: string) => {
    await using file = await openAuditFile(path);
    if (file?.start === undefined || !Number.isFinite(file.start)) return [];
    return [{ path, start: file.start, isCompressed: file.isCompressed }];
  };
  const found = await Promise.all(paths.map((path) => slots.use(undefined, () => describe(path))));
  const files = found.flat();
  return files
    .sort((a, b) => a.start - b.start || Number(a.isCompressed) - Number(b.isCompressed))
    .filter(({ start, isCompressed }, at) => !isCompressed || start !== files[at - 1]?.start);
}

/**
 * Opens one of the `chainFiles(path)` for reading, even if it was renamed or compressed since they were listed.
 * @returns undefined if it was deleted.
 */
export async function openListed(path: string, listed: ChainFile): Promise<AuditFile | undefined> {
  const file = await openIfSame(listed);
  if (file !== undefined) return file;
  const renamed = (await chainFiles(path)).find(({ start }) => start === listed.start);
  return renamed === undefined ? undefined : await openIfSame(renamed);
}

async function openIfSame({ path, start }: ChainFile): Promise<AuditFile | undefined> {
  const file = await openAuditFile(path);
  if (file?.start === start) return file;
  await file?.[Symbol.asyncDispose]();
  return undefined;
}

export async function inodeOf(path: string): Promise<bigint | undefined> {
  return (await stat(path, { bigint: true }).catch(() => undefined))?.ino;
}
