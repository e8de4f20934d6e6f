import { readdirSync, readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { SeededRandom } from '../../src/lib/index.ts';
import { ProductionCluster } from '../harness/production/production-cluster.ts';
import { hasPythonModule } from '../harness/python-modules.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { ceremonies } from './three-years/ceremonies.ts';
import { playStandardDay } from './three-years/game-day.ts';
import { DAY_MS, type Events, Life } from './three-years/life.ts';
import { Programs } from './three-years/programs.ts';
import { runbooks } from './three-years/runbooks.ts';

const SEED = Number(process.env['STRONGROOM_TEST_SEED'] ?? 1);
const LOG_TAIL = 5_000;
const THREE_YEARS_MS = 3 * 365 * DAY_MS;
const events: Events = { ...ceremonies, ...runbooks, 'the standard game day': playStandardDay };

it('every ready ceremony is among the events', () => {
  const kinds = readdirSync('src/seal/ceremony/scripts').map((file) => file.replace('.yaml', ''));
  const held = ['found-cluster', ...Object.keys(ceremonies).flatMap((name) => name.split(/,? /))];
  expect(kinds.filter((kind) => !held.includes(kind))).toEqual([]);
});

it.runIf(softHsmInstalled && hasPythonModule('nacl', 'python3-nacl'))(
  `the production cluster lives for three years, with events in the order of seed ${SEED}`,
  { timeout: 90 * 60_000 },
  async () => {
    const cluster = await ProductionCluster.start(temporaryFolder());
    onTestFinished(() => cluster[Symbol.asyncDispose]());
    // The logs are deleted with the folder, before `onTestFailed` would run.
    onTestFinished(({ task }) => {
      if (task.result?.state !== 'fail') return;
      for (const { name, logFile } of cluster.nodes.values())
        console.info(`The log of ${name} ends:\n${readFileSync(logFile, 'utf8').slice(-LOG_TAIL)}`);
    });
    await cluster.untilClean();
    const programs = await Programs.start(cluster);
    onTestFinished(() => programs[Symbol.asyncDispose]());
    const life = new Life(cluster, programs);
    const random = new SeededRandom(SEED);
    const left = Object.entries(events);
    while (left.length > 0) {
      const days = Math.ceil((THREE_YEARS_MS - cluster.passedMs) / left.length / DAY_MS);
      const [name = '', event] = left.splice(random.below(left.length), 1)[0] ?? [];
      await life.wait(Math.max(2, days));
      console.info(`Day ${Math.round(cluster.passedMs / DAY_MS)}: ${name}`);
      await event?.(life);
      await life.check();
    }
    expect(cluster.passedMs).toBeGreaterThanOrEqual(THREE_YEARS_MS);

    const sequences = [...(cluster.company.records.get('/vault-4') ?? [])];
    expect(sequences.length).toBeGreaterThan(100);
    expect(sequences.length, 'audit records at the log server').toBe(Math.max(...sequences));
  },
);
