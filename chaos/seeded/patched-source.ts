import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Patch } from './seeded-fault.ts';

/**
 * Returns the source with the change.
 * @throws Error if the text to replace does not occur exactly once.
 */
export function patched(source: string, { file, search, replacement }: Patch): string {
  const occurrences = source.split(search).length - 1;
  if (occurrences !== 1)
    throw new Error(
      `src/${file}.ts holds ${occurrences} times, not once: ${JSON.stringify(search)}`,
    );
  return source.replace(search, () => replacement);
}

/**
 * Applies the changes to a copy of the sources.
 * @throws Error as `patched`.
 */
export function patchSources(sources: string, patches: readonly Patch[]): void {
  for (const patch of patches) {
    const path = join(sources, `${patch.file}.ts`);
    writeFileSync(path, patched(readFileSync(path, 'utf8'), patch));
  }
}
