import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Reader } from '../harness/manual/reader.ts';
import { samplesOf } from '../harness/manual/samples.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { withoutExceptions } from '../promises/exceptions.ts';
import { lastRelease as previous } from '../promises/releases.ts';

const pages = ['README.md', ...pagesIn('docs')]
  .map((path) => [path, readFileSync(path, 'utf8')] as const)
  .filter(([, page]) => runnable(page).length > 0);

const git = (...args: string[]) => execFileSync('git', args, { encoding: 'utf8' });
const current = new Set(pages.map(([, page]) => runnable(page).join()));
/** The pages of the previous release, except those whose samples today's manual has unchanged. */
const previousPages = git('ls-tree', '-r', '--name-only', previous, 'README.md', 'docs')
  .split('\n')
  .filter((path) => path.endsWith('.md'))
  .map((path) => [path, git('show', `${previous}:${path}`)] as const)
  .filter(([, page]) => runnable(page).length > 0 && !current.has(runnable(page).join()));

function runnable(page: string): readonly string[] {
  return samplesOf(page)
    .filter(({ notRun }) => notRun === undefined)
    .map((sample) => JSON.stringify({ ...sample, line: 0 }));
}

// The README kills a node.
const readerOf = (path: string) => Reader.start(temporaryFolder(), path === 'README.md' ? 3 : 1);

function pagesIn(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name));
}

describe('the samples of', () => {
  it.each(pages)('%s print what the page says', async (path, page) => {
    await using reader = await readerOf(path);
    expect(await reader.follow(page)).toEqual([]);
  });

  it.each(previousPages)('%s of the previous release still work', async (path, page) => {
    await using reader = await readerOf(path);
    const surprises = await reader.follow(page, { isEarlier: true });
    expect(withoutExceptions(previous, surprises)).toEqual([]);
  });
});
