import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SecretBytes } from '../../../src/lib/index.ts';
import { AgeRecord } from '../../../src/server/regions/age-record.ts';
import type { Revision } from '../../../src/store/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const keys = { deriveSecret: () => SecretBytes.take(new Uint8Array(32).fill(1)) };

function start(
  dataDir: string,
  {
    node = 4,
    revision = 10,
    nowMs = 100_000,
    boot = { id: '', uptimeMs: 0 },
    ageMs = 7_000,
    errorMs = 0,
    unjudgedMs = 0,
  } = {},
) {
  const machine = { nowMs };
  const resumed: number[] = [];
  const times: number[] = [];
  const record = new AgeRecord(
    {
      config: { dataDir },
      identity: { clusterId: 'c', node },
      store: { revision: revision as Revision, persist: async () => {} },
      clock: {
        machineMs: () => machine.nowMs,
        wallMs: () => machine.nowMs - errorMs,
        unjudgedMs,
        monotonicMs: () => 0,
        resume: (...values) => void times.push(...values),
      },
      participation: {
        stateAge: () => ({ ageMs, inOutage: true }),
        age: { resume: (ms) => void resumed.push(ms), requireRevision() {} },
      },
    },
    () => boot,
  );
  record.load(keys);
  return { record, resumed, times, machine };
}

test('a restart adds the downtime to the age, until the outage limit is removed', async () => {
  const folder = temporaryFolder();
  await start(folder).record.update(keys, 1);
  const { record, resumed } = start(folder, { nowMs: 160_000 });
  expect(resumed).toEqual([67_000]);
  await record.update(keys, 0);
  expect(start(folder).resumed).toEqual([]);
});

test('the record is void for an older state, an earlier time, another node, and after an edit', async () => {
  const folder = temporaryFolder();
  await start(folder).record.update(keys, 1);
  for (const change of [{ revision: 9 }, { nowMs: 90_000 }, { node: 5 }])
    expect(start(folder, change).resumed).toEqual([]);
  const file = join(folder, 'state-age.json');
  const valid = readFileSync(file, 'utf8');
  for (const text of [valid.replace('7000', '1'), valid.replace('"wallMs":1', '"wallMs":2'), '{']) {
    writeFileSync(file, text);
    expect(start(folder).record.obstacle(keys)).toContain('no valid record');
    expect(start(folder).resumed).toEqual([]);
  }
});

test('the uptime measures the downtime if the clock was set back, and a step ahead adds to it', async () => {
  const folder = temporaryFolder();
  await start(folder, { boot: { id: 'a', uptimeMs: 1_000 } }).record.update(keys, 1);
  const boot = { id: 'a', uptimeMs: 21_000 };
  expect(start(folder, { boot, nowMs: 5 }).resumed).toEqual([27_000]);
  expect(start(folder, { boot, nowMs: 165_000 }).resumed).toEqual([72_000]);
});

test('after a reboot with an earlier time, the record waits until the clock is corrected', async () => {
  const folder = temporaryFolder();
  await start(folder, { boot: { id: 'a', uptimeMs: 1_000 } }).record.update(keys, 1);
  const boot = { id: 'b', uptimeMs: 21_000 };
  const { record, resumed, machine } = start(folder, { boot, nowMs: 5, ageMs: Infinity });
  await record.update(keys, 1);
  expect(record.obstacle(keys)).toContain('its clock is behind');
  expect(resumed).toEqual([]);
  machine.nowMs = 160_000;
  record.load(keys);
  expect(resumed).toEqual([67_000]);
});

test('the record of an earlier release is used, and says when the state was complete', async () => {
  const folder = temporaryFolder();
  await start(folder).record.update(keys, 1);
  const file = join(folder, 'state-age.json');
  writeFileSync(
    file,
    JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), clocks: undefined }),
  );
  const { record, resumed } = start(folder, { nowMs: 160_000 });
  expect(resumed).toEqual([67_000]);
  expect(record.completeAtMs()).toBe(93_000);
});

test.each([
  // In hours: the machine's time, its known error, unjudged steps, the time after the reboot, and what is resumed.
  ['corrects an overruled clock counts the whole downtime', 102, 2, 0, 103, [103, 3]],
  ['corrects it to before the record counts the downtime, too', 102, 2, 0, 101, [101, 1]],
  ['undoes a followed step continues the later time', 102, 0, 2, 101, [102, 2]],
  ['goes back further than that step resumes nothing', 102, 0, 2, 99, []],
  ['may have kept a slow clock counts the longer downtime', 52, -48, 0, 101, [149, 49]],
])('a reboot that %s', async (_, machine, error, unjudged, after, expected) => {
  const ms = (hours: number) => hours * 3_600_000;
  const folder = temporaryFolder();
  const before = { nowMs: ms(machine), errorMs: ms(error), unjudgedMs: ms(unjudged) };
  await start(folder, before).record.update(keys, 1);
  expect(start(folder, { nowMs: ms(after) }).times).toEqual(expected.map(ms));
});
