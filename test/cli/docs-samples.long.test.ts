import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Reader } from '../harness/manual/reader.ts';
import { samplesOf } from '../harness/manual/samples.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const pages = ['README.md', ...pagesIn('docs')]
  .map((path) => [path, readFileSync(path, 'utf8')] as const)
  .filter(([, page]) => samplesOf(page).some(({ notRun }) => notRun === undefined));

function pagesIn(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name));
}

describe('the samples of', () => {
  it.each(pages)('%s print what the page says', async (path, page) => {
    // The README kills a node.
    await using reader = await Reader.start(temporaryFolder(), path === 'README.md' ? 3 : 1);
    expect(await reader.follow(page)).toEqual([]);
  });
});
