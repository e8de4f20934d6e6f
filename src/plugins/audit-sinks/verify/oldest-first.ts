import { stat } from 'node:fs/promises';
import { openAuditFile } from '../file/audit-file.ts';

/**
 * Sorts the files of one chain by their records, whatever order a shell has listed them in. The first line of each file
 * gives its position, which the verification checks later. A pipe can be read only once, so if there is one among them,
 * the order stays unchanged.
 */
export async function oldestFirst(paths: readonly string[]): Promise<readonly string[]> {
  const found: { readonly path: string; readonly start: number }[] = [];
  for (const path of paths) {
    if ((await stat(path).catch(() => undefined))?.isFile() === false) return paths;
    await using file = await openAuditFile(path);
    if (file?.start === undefined) return paths;
    found.push({ path, start: file.start });
  }
  return found.sort((a, b) => a.start - b.start).map(({ path }) => path);
}
