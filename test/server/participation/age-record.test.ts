import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SecretBytes } from '../../../src/lib/index.ts';
import { AgeRecord } from '../../../src/server/participation/age-record.ts';
import type { Revision } from '../../../src/store/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const keys = { deriveSecret: () => SecretBytes.take(new Uint8Array(32).fill(1)) };

function start(dataDir: string, { node = 4, revision = 10, nowMs = 100_000 } = {}) {
  const resumed: number[] = [];
  const record = new AgeRecord({
    config: { dataDir },
    identity: { clusterId: 'c', node },
    store: { revision: revision as Revision, persist: async () => {} },
    clock: { machineMs: () => nowMs, monotonicMs: () => 0 },
    participation: {
      stateAge: () => ({ ageMs: 7_000, inOutage: true }),
      age: { resume: (ageMs) => void resumed.push(ageMs), requireRevision() {} },
    },
  });
  record.load(keys);
  return { record, resumed };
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
  for (const text of [readFileSync(file, 'utf8').replace('7000', '1'), '{']) {
    writeFileSync(file, text);
    expect(start(folder).resumed).toEqual([]);
  }
});
