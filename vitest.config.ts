import { resolve } from 'node:path';
import { defineConfig } from 'vitest/config';
import { longTests, needsQuietMachine } from './test/harness/long-tests.ts';
import { runOptions } from './test/harness/runs/run-options.ts';

const MINUTE_MS = 60_000;
const hasLongTests = process.argv.includes('--project=long');
/** A plain `vitest` runs what `npm test` does. The other tests run if their project or file is named. */
const isAllOffered = process.argv
  .slice(2)
  .some((word) => /^--project|\.(?:slow|long|cases)\b/.test(word));
const suite = process.env['STRONGROOM_TEST_SUITE'];
const longFiles = isAllOffered ? longTests(suite) : [];

// The name of a file says how it runs:
//   *.test.ts         with others in one process, because loading what they import takes longer than most of them
//   *.alone.test.ts   in a process of its own, because it replaces modules, counts work, or looks at what a process has loaded
//   *.cases.test.ts   like *.test.ts with some of its cases, and with all of them in the long project
//   *.slow.test.ts    like *.test.ts, but needs a server or takes more than about five seconds, so `npm test` leaves it to CI
//   *.long.test.ts    takes minutes: clusters that are hurt, restarted and restored
const filesOf = (...suffixes: readonly string[]) =>
  suffixes.map((suffix) => `{test,chaos}/**/*${suffix}.test.ts`);

/** `.cases` files that are slow even with few cases. */
const SLOW_CASES = [
  'test/api/authorised.cases.test.ts',
  'test/api/http/console-settings.cases.test.ts',
  'test/api/http/every-route.cases.test.ts',
  'test/plugins/engines/kv/guarded/plain-rights.cases.test.ts',
  'test/vault/core-operations/settings/every-kind.cases.test.ts',
  'test/vault/going-back/every-setting.cases.test.ts',
];
/** The long tests run all cases of a `.cases` file, so the other projects leave it out of the same run or suite. */
const excluded = ['**/node_modules/**', ...(hasLongTests || suite === 'all' ? longFiles : [])];

/** Node itself loads the modules, as it does for users. That is faster than Vite. Only `vi.mock` needs `nodeLoader`. */
const ordinary = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  setupFiles: ['test/harness/quick-guess-costs.ts'],
};

const sharingProcess = {
  ...ordinary,
  isolate: false,
  env: { STRONGROOM_TEST_SHARES_PROCESS: '1' },
  // Limits only end tests that hang: a second of work takes a minute on a machine that is busy with others.
  testTimeout: 3 * MINUTE_MS,
  hookTimeout: 5 * MINUTE_MS,
  expect: { poll: { timeout: 2 * MINUTE_MS } },
};

const long = {
  ...ordinary,
  env: { STRONGROOM_TEST_CASES: 'all' },
  testTimeout: 15 * MINUTE_MS,
  hookTimeout: 10 * MINUTE_MS,
  expect: { poll: { timeout: 3 * MINUTE_MS } },
};

/** In the order in which they run. Short files fill the gaps beside the last long ones. */
const projects = [
  { ...long, name: 'long', include: longFiles.filter((file) => !needsQuietMachine(file)) },
  {
    ...sharingProcess,
    name: 'slow',
    include: isAllOffered ? [...filesOf('.slow'), ...SLOW_CASES] : [],
    exclude: excluded,
  },
  {
    name: 'alone',
    include: filesOf('.alone'),
    experimental: { viteModuleRunner: false, nodeLoader: true },
    testTimeout: 3 * MINUTE_MS,
    hookTimeout: 5 * MINUTE_MS,
  },
  {
    ...sharingProcess,
    name: 'short',
    include: filesOf(''),
    exclude: [...excluded, ...filesOf('.alone', '.slow', '.long'), ...SLOW_CASES],
  },
  // Vitest starts a project with one worker when all others have ended.
  { ...long, name: 'quiet', include: longFiles.filter(needsQuietMachine), maxWorkers: 1 },
];

export default defineConfig({
  test: {
    ...runOptions(suite),
    env: {
      // Child processes run the build, which starts five times as fast as the sources.
      STRONGROOM_COMPILED: resolve('dist'),
      // No test may ask the metadata service of the machine that it runs on.
      AWS_EC2_METADATA_DISABLED: 'true',
      METADATA_SERVER_DETECTION: 'none',
    },
    globalSetup: ['test/harness/current-build.ts', 'test/harness/test-run.ts'],
    setupFiles: ['test/harness/file-setup.ts'],
    // More than CI has cores, because many tests wait for processes and disks, and the long ones wait most.
    // In the suite "all", other runs of Vitest work beside this one. No essential test judges by times.
    maxWorkers: suite === 'essential' ? 6 : hasLongTests && suite !== 'all' ? 4 : 3,
    restoreMocks: true,
    unstubEnvs: true,
    // Old test files leave their vaults on the heap, and V8 would mark all of it for every 64 MB of new buffers.
    execArgv: ['--heap-growing-percent=200', '--external-memory-accounted-in-global-limit'],
    projects: projects.map((test) => ({ extends: true, test })),
  },
});
