import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { otherBuild } from '../../chaos/index.ts';
import { DATA_FORMAT } from '../../src/vault/index.ts';

export const NEXT_FORMAT = DATA_FORMAT + 1;

/** A copy of this build with the next version and the next format, which the KMIP engine needs there. */
export async function nextRelease(folder: string): Promise<string> {
  const program = await otherBuild(folder);
  for (const file of globSync(join(folder, '*/dist/**/*.js'))) {
    const text = readFileSync(file, 'utf8');
    const changed = text
      .replace(/\bDATA_FORMAT=(?!=)/g, '$&1+')
      .replace(/(?<=\bkmip:\{format:)\d+/g, `${NEXT_FORMAT}`);
    if (changed !== text) writeFileSync(file, changed);
  }
  return program;
}
