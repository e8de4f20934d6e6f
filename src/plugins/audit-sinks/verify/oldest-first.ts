import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { chainStartOf } from './chained-line.ts';

const HEAD_BYTES = 256;

/**
 * Sorts the files of one chain by their records, whatever order a shell has listed them in. The first line of each file
 * gives its position, which the verification checks later. A pipe can be read only once, so if there is one among them,
 * the order stays unchanged.
 */
export function oldestFirst(paths: readonly string[]): readonly string[] {
  const found: { readonly path: string; readonly start: number }[] = [];
  for (const path of paths) {
    const start = startOf(path);
    if (start === undefined) return paths;
    found.push({ path, start });
  }
  return found.sort((a, b) => a.start - b.start).map(({ path }) => path);
}

/** The sequence number of the first record; undefined if it is unknown. */
export function startOf(path: string): number | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isFile() !== true) return undefined;
  // An empty file has just been created, so it is the newest.
  if (stats.size === 0) return Number.POSITIVE_INFINITY;
  const head = Buffer.alloc(HEAD_BYTES);
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    // Rotation may have renamed or deleted it just now.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  try {
    return chainStartOf(head.subarray(0, readSync(file, head)));
  } finally {
    closeSync(file);
  }
}
