import { globSync } from 'node:fs';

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
  storage: [
    'test/store/',
    'test/system/data-directory.',
    'test/system/integrity.',
    'test/system/old-records.',
    'test/system/salvage.',
  ],
  seals: [
    'test/hsm/failures.',
    'test/server/keys/dual-control/configuration.',
    'test/server/keys/dual-control/root-token.',
    'test/system/lost-hsm.',
    'test/system/root-and-kek-rotation.',
    'test/system/seal-',
  ],
  restore: [
    'chaos/test/operators/',
    'test/system/backups.',
    'test/system/damaged-records.',
    'test/system/disaster-recovery.',
    'test/system/partial-restore.',
    'test/system/secrets-back.',
  ],
  workers: ['test/api/through-worker.', 'test/system/processes.', 'test/system/workers.'],
  work: ['test/api/long-lists.', 'test/api/long-responses.'],
  links: ['test/plugins/engines/kv/links-property.'],
  start: ['test/server/node/'],
  promises: ['test/promises/'],
} as const;

/** The suites of `.ci/run`. A long test belongs to the first one that has the beginning of its path. */
export const SUITES: Readonly<Record<string, readonly string[]>> = {
  essential: Object.values(ESSENTIAL).flat(),
  'before-release': ['test/cli/docs-samples-unchanged.', 'test/system/three-years.'],
  system: ['test/system/'],
  chaos: ['chaos/'],
  console: ['test/console/'],
  release: ['test/release/'],
  features: ['test/'],
};

/** `.ci/run all` leaves these suites out. They run before a release, and `release` also when packaging changes. */
const RARE_SUITES: readonly string[] = ['before-release', 'release'];

/** The files of the suites `chaos` and `release` that may run beside other tests, by the beginnings of their paths. */
export const SIDE_BY_SIDE: readonly string[] = [
  'chaos/test/environments/simulation/',
  'chaos/test/long/merge.',
  'chaos/test/search.',
  'chaos/test/seeded/',
  'test/release/client.',
  'test/release/files.',
];

/** The files of other suites that judge by times. */
const TIMED = ['test/api/heavy-requests.', 'test/system/careless-tenant.'];

/** The files of the long tests: every one, or those for an argument of `.ci/run`. */
export function longTests(suite?: string): readonly string[] {
  const files = globSync('{test,chaos/test}/**/*.{long,cases}.test.ts').sort();
  if (suite === undefined) return files;
  if (suite === 'all') return files.filter((file) => !RARE_SUITES.includes(suiteOf(file) ?? ''));
  const names = Object.keys(SUITES);
  if (!names.includes(suite))
    throw new Error(`There is no suite "${suite}", only ${names.join(', ')}`);
  return files.filter((file) => suiteOf(file) === suite);
}

/** Whether a long test boots machines, keeps a cluster under load or judges by times, and so fails with too little of the processor. */
export function needsQuietMachine(file: string): boolean {
  if (SIDE_BY_SIDE.some((start) => file.startsWith(start))) return false;
  const suite = suiteOf(file);
  return suite === 'chaos' || suite === 'release' || TIMED.some((start) => file.startsWith(start));
}

function suiteOf(file: string): string | undefined {
  return Object.keys(SUITES).find((name) => SUITES[name]?.some((start) => file.startsWith(start)));
}
