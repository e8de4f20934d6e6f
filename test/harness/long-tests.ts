import { createHash } from 'node:crypto';
import { globSync } from 'node:fs';

/** Long tests that take longest, in that order. Those of chaos mostly wait, so others run beside them. */
const LONGEST = [
  'test/api/request-cost.long.test.ts',
  'test/cli/docs-samples.long.test.ts',
  'chaos/test/system/everything.long.test.ts',
  'chaos/test/system/keys.long.test.ts',
  'test/api/authorised.cases.test.ts',
  'test/system/integrity.long.test.ts',
  'test/system/seal-wrap.long.test.ts',
  'test/system/backups.long.test.ts',
  'chaos/test/system/commands.long.test.ts',
  'chaos/test/seeds.long.test.ts',
  'chaos/test/system/faults.long.test.ts',
  'test/system/seal-migration.long.test.ts',
  'chaos/test/seeded/catalogue.cases.test.ts',
  'test/system/lost-majority.long.test.ts',
];

/** The long tests that CI runs every time, by the beginnings of their paths. Keep them quick (docs/contributing/testing.md). */
export const ESSENTIAL = {
  consensus: [
    'chaos/test/seeds.',
    'chaos/test/simulation.',
    'test/raft/',
    'test/replication/',
    'test/system/catching-up.',
    'test/system/lost-founder.',
    'test/system/lost-majority.',
    'test/system/membership.',
    'test/system/replaced-leader.',
    'test/system/survivors.',
  ],
  storage: ['test/store/', 'test/system/data-directory.', 'test/system/integrity.'],
  seals: [
    'test/hsm/failures.',
    'test/system/lost-hsm.',
    'test/system/root-and-kek-rotation.',
    'test/system/seal-',
  ],
  restore: [
    'chaos/test/operators/',
    'test/system/backups.',
    'test/system/damaged-records.',
    'test/system/disaster-recovery.',
    'test/system/secrets-back.',
  ],
  workers: ['test/api/through-worker.', 'test/system/processes.', 'test/system/workers.'],
  promises: ['test/promises/'],
} as const;

const isEssential = (file: string) =>
  Object.values(ESSENTIAL).some((starts) => starts.some((start) => file.startsWith(start)));

/** CI runs these next, one by one, because each boots machines or builds a release. */
const isOfRelease = (file: string) => file.startsWith('test/release/');

/**
 * The files of the long tests, the longest first.
 * @param part "essential", "release", or undefined for all files.
 */
export function longTests(part?: string): readonly string[] {
  const files = globSync('{test,chaos/test}/**/*.{long,cases}.test.ts')
    .sort()
    .sort((a, b) => rankOf(a) - rankOf(b));
  if (part === undefined) return files;
  if (part === 'essential') return files.filter(isEssential);
  if (part === 'release') return files.filter(isOfRelease);
  throw new Error(
    `Cannot run part "${part}" of the long tests: the parts are "essential" and "release"`,
  );
}

/**
 * The long tests that are not essential, the most urgent first: those that changed themselves, then those whose paths
 * share the most words with the path of a changed file. The commit shuffles the rest, so that a slow machine does not
 * leave out the same ones every time.
 */
export function otherLongTests(changed: readonly string[], commit: string): readonly string[] {
  const changes = changed.map(wordsOf);
  const ranked = longTests()
    .filter((file) => !isEssential(file) && !isOfRelease(file))
    .map((file) => {
      const words = wordsOf(file);
      const shared = changes.map((change) => [...change].filter((word) => words.has(word)).length);
      const urgency = changed.includes(file) ? words.size + 1 : Math.max(0, ...shared);
      return { file, urgency, lot: createHash('sha256').update(`${commit} ${file}`).digest('hex') };
    });
  return ranked
    .sort((a, b) => b.urgency - a.urgency || a.lot.localeCompare(b.lot))
    .map(({ file }) => file);
}

/** Words that say nothing about the area of a file. */
const COMMON = new Set([
  'src',
  'test',
  'plugins',
  'formats',
  'outbound',
  'long',
  'slow',
  'cases',
  'index',
  'ts',
  'and',
  'of',
]);
/** Areas whose tests have another name. */
const TESTED_AS: Readonly<Record<string, string>> = {
  server: 'system',
  README: 'docs',
  proto: 'api',
};

function wordsOf(path: string): ReadonlySet<string> {
  const words = path.split(/[/.-]/).filter((word) => !COMMON.has(word));
  return new Set([...words, ...words.flatMap((word) => TESTED_AS[word] ?? [])]);
}

/** The position of a test file among the longest ones. All others share the last. */
export function rankOf(file: string): number {
  const rank = LONGEST.findIndex((one) => file.endsWith(one));
  return rank < 0 ? LONGEST.length : rank;
}
