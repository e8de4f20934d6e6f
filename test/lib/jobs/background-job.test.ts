import { spawnSync } from 'node:child_process';
import { describe, expect, it, onTestFinished } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { BackgroundJob } from '../../../src/lib/jobs/index.ts';
import { promMetrics, quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';

type Options = ConstructorParameters<typeof BackgroundJob>[1];

const turn = () => new Promise((resolve) => setImmediate(resolve));

/** A job with one round a second, on a clock that the test advances. */
function start(options: Pick<Options, 'run'> & Partial<Options>) {
  const clock = new SteppedClock();
  const metrics = promMetrics();
  const warnings: string[] = [];
  const log = {
    ...quietLogger,
    warn: (facts: object) => void warnings.push(JSON.stringify(facts)),
  };
  const job = new BackgroundJob(
    { clock, log, metrics },
    { name: 'work', everyMs: 1_000, ...options },
  );
  onTestFinished(() => job[Symbol.asyncDispose]());
  return {
    job,
    warnings,
    pass: async (ms: number) => {
      for (let left = ms; left > 0; left -= 500) {
        clock.advance(500);
        await turn();
      }
    },
    failed: async (reason: string) => {
      const line = `strongroom_background_job_failures_total{job="work",reason="${reason}"} `;
      const found = (await metrics.text()).split('\n').find((one) => one.startsWith(line));
      return Number(found?.slice(line.length));
    },
  };
}

describe('a background job whose round fails', () => {
  const failures: readonly [string, () => Promise<void>][] = [
    [
      'throws at once',
      () => {
        throw new Error('broken');
      },
    ],
    ['rejects', () => Promise.reject(new Error('broken'))],
    ['rejects with a text', () => Promise.reject('broken')],
    ['rejects with an object that has no text', () => Promise.reject(Object.create(null))],
    ['rejects with nothing', () => Promise.reject(undefined)],
  ];

  it.each(failures)('runs again when it %s', async (_, fail) => {
    let rounds = 0;
    const { pass, warnings, failed } = start({
      run() {
        rounds++;
        return rounds < 3 ? fail() : undefined;
      },
    });
    expect(await failed('failed')).toBe(0);
    await pass(10_000);
    expect(rounds).toBeGreaterThan(5);
    expect(await failed('failed')).toBe(2);
    expect(warnings).toHaveLength(2);
    expect(warnings[0]).toContain('"job":"work"');
  });

  it('logs no warning while a snapshot is restored, but counts the failure', async () => {
    const { pass, warnings, failed } = start({
      run: () => Promise.reject(new StrongroomError('cluster.restoring', 'A restore is running')),
    });
    await pass(3_000);
    expect(warnings).toEqual([]);
    expect(await failed('failed')).toBe(0);
    expect(await failed('unavailable')).toBeGreaterThan(1);
  });

  it('ends the process if an invariant is broken, with the exit status for that', () => {
    const source = (path: string) =>
      JSON.stringify(new URL(`../../../src/${path}`, import.meta.url));
    const script = `
      import { BackgroundJob } from ${source('lib/jobs/index.ts')};
      import { invariant, systemClock } from ${source('lib/index.ts')};
      import { quietLogger, quietMetrics } from ${source('lib/telemetry/index.ts')};
      import { surviveLostConnections } from ${source('server/machine/process/lost-connections.ts')};
      surviveLostConnections(quietLogger);
      setTimeout(() => console.log('still running'), 60_000);
      const parts = { clock: systemClock, log: quietLogger, metrics: quietMetrics };
      new BackgroundJob(parts, {
        name: 'work',
        everyMs: 1_000,
        run: async () => invariant(false, 'Two leaders in one term'),
      });
    `;
    const args = ['--input-type=module', '--eval', script];
    const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    expect(stderr).toContain('Two leaders in one term');
    expect(status).toBe(70);
  });
});

describe('the next round of a background job', () => {
  it('comes as late as the round says, or not before it is woken', async () => {
    const answers = [5_000, 'done'] as const;
    let rounds = 0;
    const { job, pass } = start({ run: () => answers[rounds++] });
    await pass(4_000);
    expect(rounds).toBe(1);
    await pass(60_000);
    expect(rounds).toBe(2);
    expect(job.isIdle).toBe(true);
    job.wake();
    await pass(500);
    expect(rounds).toBe(3);
  });

  it('follows at once if the job is woken during a round, and never overlaps it', async () => {
    let [rounds, running, most] = [0, 0, 0];
    const { job, pass } = start({
      first: 'done',
      async run() {
        most = Math.max(most, ++running);
        if (rounds++ === 0) job.wake();
        await turn();
        running--;
        return 'done' as const;
      },
    });
    job.wake();
    await pass(3_000);
    expect({ rounds, most }).toEqual({ rounds: 2, most: 1 });
  });

  it('does not come after the job was stopped', async () => {
    let rounds = 0;
    const { job, pass } = start({ run: () => void rounds++ });
    await pass(500);
    await job[Symbol.asyncDispose]();
    job.wake();
    await pass(5_000);
    expect(rounds).toBe(1);
  });
});

/** The seconds at which rounds began if each takes two seconds. */
async function beganAt(restFactor: number): Promise<readonly number[]> {
  const clock = new SteppedClock();
  const startMs = clock.nowMs;
  const began: number[] = [];
  const parts = { clock, log: quietLogger, metrics: quietMetrics };
  await using _ = new BackgroundJob(parts, {
    name: 'work',
    everyMs: 1_000,
    restFactor,
    run() {
      began.push((clock.nowMs - startMs) / 1000);
      clock.nowMs += 2_000;
    },
  });
  for (let at = 0; at < 160; at++) {
    clock.advance(500);
    await turn();
  }
  return began;
}

it('a job that takes long leaves the node most of its time', async () => {
  const [first = 0, second = 0, third = 0] = await beganAt(9);
  expect(second - first).toBeGreaterThanOrEqual(19);
  expect(third - second).toBeGreaterThanOrEqual(19);
  const often = await beganAt(0);
  expect((often[1] ?? 0) - (often[0] ?? 0)).toBeLessThan(4);
});
