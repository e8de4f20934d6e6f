import { globSync } from 'node:fs';

/** The test files that take longest, in that order. Those of chaos mostly wait, so others run beside them. */
const LONGEST = [
  'test/system/doctor-advice.long.test.ts',
  'test/system/three-years.long.test.ts',
  'chaos/test/evidence/processes.long.test.ts',
  'chaos/test/day/alerts.long.test.ts',
  'test/promises/rolling-update.long.test.ts',
  'test/api/request-cost.long.test.ts',
  'test/cli/docs-samples.long.test.ts',
  'test/promises/comparison/comparison.long.test.ts',
  'chaos/test/system/everything.long.test.ts',
  'chaos/test/system/keys.long.test.ts',
  'test/scripts/site.long.test.ts',
  'test/api/through-worker.long.test.ts',
  'test/promises/stored-data.slow.test.ts',
  'test/plugins/external/external-plugins.slow.test.ts',
  'chaos/test/system/commands.long.test.ts',
  'chaos/test/seeds.long.test.ts',
  'test/system/backups.long.test.ts',
  'test/cli/migration/snapshot/restrictions.slow.test.ts',
  'test/system/workers.long.test.ts',
  'test/system/survivors.long.test.ts',
  'test/system/seal-wrap.long.test.ts',
  'test/cli/migration/snapshot/repeating.slow.test.ts',
  'test/plugins/external/failing-plugins.slow.test.ts',
  'test/cli/export/to-cluster.slow.test.ts',
  'test/delivery/sandbox/everyday-git.slow.test.ts',
  'test/server/machine/memory/memory.slow.test.ts',
  'test/promises/programs.slow.test.ts',
  'test/api/authorised.cases.test.ts',
  'chaos/test/operators/search-seed.long.test.ts',
  'test/system/integrity.long.test.ts',
  'chaos/test/system/faults.long.test.ts',
  'test/promises/finish-upgrade.long.test.ts',
  'test/system/lost-majority.long.test.ts',
  'test/system/seal-migration.long.test.ts',
  'chaos/test/seeded/catalogue.cases.test.ts',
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
  start: ['test/server/node/'],
  promises: ['test/promises/'],
} as const;

/** The suites of `.ci/run`. A long test belongs to the first one that has the beginning of its path. */
export const SUITES: Readonly<Record<string, readonly string[]>> = {
  essential: Object.values(ESSENTIAL).flat(),
  system: ['test/system/'],
  chaos: ['chaos/'],
  console: ['test/console/'],
  release: ['test/release/'],
  features: ['test/'],
};

/** The files of the long tests: all, or those of one suite. */
export function longTests(suite?: string): readonly string[] {
  const files = globSync('{test,chaos/test}/**/*.{long,cases}.test.ts').sort();
  if (suite === undefined) return files;
  const names = Object.keys(SUITES);
  if (!names.includes(suite))
    throw new Error(`There is no suite "${suite}", only ${names.join(', ')}`);
  return files.filter(
    (file) => names.find((name) => SUITES[name]?.some((start) => file.startsWith(start))) === suite,
  );
}

/** The position of a test file among the longest ones. All others share the last. */
export function rankOf(file: string): number {
  const rank = LONGEST.findIndex((one) => file.endsWith(one));
  return rank < 0 ? LONGEST.length : rank;
}
