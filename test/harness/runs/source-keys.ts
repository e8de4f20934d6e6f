import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { COMMITTED_TIMES } from './file-times.ts';

const TEST = '.test.ts';
/** The manual with the pages at the top, and the overviews of the sources. `dist/` contains none of them. */
const PAGE = /^(?:(?:docs|src)\/.*|\w+)\.md$/;
/** Variables that change what tests do. */
const SETTING = /^STRONGROOM_(?:TEST_(?!SUITE$|RUN$)|\w+_SEED$|SCHEDULES$)/;

interface Source {
  readonly modifiedMs: number;
  readonly namesTests: boolean;
  digest: string;
}

/**
 * Hashes what the result of a test file depends on: its own content, Node, the user, the settings, and every file that
 * git doesn't ignore. Other test files only count if it names some, so repairing one test doesn't repeat all others.
 * The content of a page only counts if the test has read it. Its name always counts, because tests list the pages.
 */
export class SourceKeys {
  readonly #sources = new Map<string, Source>();
  readonly #settings = [
    process.version,
    process.getuid?.(),
    Object.entries(process.env)
      .filter(([name]) => SETTING.test(name))
      .sort(([a], [b]) => a.localeCompare(b)),
  ];

  constructor() {
    const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
    const listed = execFileSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 28 });
    for (const path of listed.split('\0').sort()) {
      const stats = statSync(path, { throwIfNoEntry: false });
      if (stats?.isFile() !== true || path === COMMITTED_TIMES) continue;
      const content = readFileSync(path);
      this.#sources.set(path, {
        modifiedMs: stats.mtimeMs,
        namesTests: content.includes(TEST),
        digest: hash('sha256', content),
      });
    }
  }

  /**
   * Returns a function from a test file and its reads to its key. Nobody knows which content a test saw of a source that
   * was saved during the run, so the keys that include such a source match in no later run.
   */
  current(): (file: string, reads: readonly string[]) => string {
    for (const [path, source] of this.#sources)
      if (statSync(path, { throwIfNoEntry: false })?.mtimeMs !== source.modifiedMs)
        source.digest = 'saved during the run';
    const lines = [...this.#sources].map(([path, { digest }]) =>
      PAGE.test(path) ? path : `${digest} ${path}`,
    );
    const all = digestOf(lines);
    const shared = digestOf(lines.filter((line) => !line.endsWith(TEST)));
    const pages = [...this.#sources].filter(([path]) => PAGE.test(path));
    return (file, reads) => {
      const own = this.#sources.get(file);
      const others = own?.namesTests === true ? all : shared;
      const read = pages.filter(([page]) => reads.some((path) => isWithin(path, page)));
      return digestOf([this.#settings, own?.digest, others, read.map(([, { digest }]) => digest)]);
    };
  }
}

/** The empty path is the whole checkout. */
function isWithin(path: string, page: string): boolean {
  return path === '' || page === path || page.startsWith(`${path}/`);
}

function digestOf(parts: readonly unknown[]): string {
  return hash('sha256', JSON.stringify(parts));
}
