import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * LevelDB opens successfully if the end of its write-ahead file is damaged, so that the state is simply an older one. It
 * reports this only in its own log file, which starts again at each opening.
 *
 * @returns how many bytes it omitted at the last opening
 */
export async function skippedWriteBytes(location: string): Promise<number> {
  const notes = await readFile(join(location, 'LOG'), 'latin1').catch(() => '');
  const skipped = notes.matchAll(/: dropping (\d+) bytes; /g);
  return [...skipped].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
}
