import { readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

const MARK = '.until-';
/** Enough for any sequence number, so that the names sort like the records. */
const DIGITS = 16;
/** It is not just `.gz`, so that the node never deletes a file that an operator has compressed to keep it. */
const COMPRESSED = '.jsonl.gz';

/** A file that the node has rotated. Files that another program moved aside have other names. */
export interface RotatedFile {
  readonly path: string;
  /** The sequence number of its last record. */
  readonly last: number;
  readonly isCompressed: boolean;
}

export function rotatedPath(path: string, last: number): string {
  return `${path}${MARK}${String(last).padStart(DIGITS, '0')}`;
}

export function compressedPath(rotated: string): string {
  return `${rotated}${COMPRESSED}`;
}

/** The rotated files of the sink that writes to `path`, oldest first. */
export async function rotatedFiles(path: string): Promise<readonly RotatedFile[]> {
  const prefix = `${basename(path)}${MARK}`;
  return (await readdir(dirname(path))).toSorted().flatMap((name) => {
    const isCompressed = name.endsWith(COMPRESSED);
    const plain = isCompressed ? name.slice(0, -COMPRESSED.length) : name;
    const number = plain.startsWith(prefix) ? plain.slice(prefix.length) : '';
    if (number.length !== DIGITS || /\D/.test(number)) return [];
    return [{ path: join(dirname(path), name), last: Number(number), isCompressed }];
  });
}
