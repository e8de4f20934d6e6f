import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { lastRelease } from '../../promises/releases.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import { Reader } from './reader.ts';
import { samplesOf } from './samples.ts';

type Page = readonly [path: string, text: string];

/** Returns the pages with samples that run, by whether the previous release's manual has the same samples. */
export function samplePages() {
  const current = ['README.md', ...globSync('docs/**/*.md')]
    .map((path): Page => [path, readFileSync(path, 'utf8')])
    .filter(hasSamples);
  const previous = git('ls-tree', '-r', '--name-only', lastRelease, 'README.md', 'docs')
    .split('\n')
    .filter((path) => path.endsWith('.md'))
    .map((path): Page => [path, git('show', `${lastRelease}:${path}`)])
    .filter(hasSamples);
  const currentSamples = new Set(current.map(runnable));
  const previousSamples = new Set(previous.map(runnable));
  return {
    unchanged: current.filter((page) => previousSamples.has(runnable(page))),
    changed: current.filter((page) => !previousSamples.has(runnable(page))),
    /** The previous release's pages whose samples today's manual no longer has. */
    replaced: previous.filter((page) => !currentSamples.has(runnable(page))),
  };
}

export function readerOf(path: string): Promise<Reader> {
  // The README kills a node.
  return Reader.start(temporaryFolder(), path === 'README.md' ? 3 : 1);
}

function git(...args: readonly string[]): string {
  return execFileSync('git', args, { encoding: 'utf8' });
}

function hasSamples(page: Page): boolean {
  return runnable(page) !== '';
}

function runnable([, text]: Page): string {
  return samplesOf(text)
    .filter(({ notRun }) => notRun === undefined)
    .map((sample) => JSON.stringify({ ...sample, line: 0 }))
    .join();
}
