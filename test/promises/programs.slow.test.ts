import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseNodeConfig } from '../../src/server/config/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { withoutExceptions } from './exceptions.ts';
import { inProcess } from './in-process.ts';
import { expectOldPrograms } from './old-programs/index.ts';
import { RecordedNode } from './recording/recorded-node.ts';
import { recordingOf, replay } from './recording/recording.ts';
import { changedStatuses } from './recording/statuses.ts';
import { lastRelease } from './releases.ts';

const CONFIGS = 'test/promises/files/configs';

test.runIf(softHsmInstalled)(
  'commands and requests for the last release fill a new vault, and answer in the same form and with the same status',
  async () => {
    await using node = await RecordedNode.prepare({
      root: '.',
      runOne: inProcess({}),
      hsm: 'seal',
    });
    await node.found();
    const differences = await replay(recordingOf(lastRelease).filled, node, true);
    expect(withoutExceptions(lastRelease, differences)).toEqual([]);
    expect(withoutExceptions(lastRelease, await changedStatuses(lastRelease, node))).toEqual([]);
  },
);

test('programs for the last release get the same results from this client', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  await expectOldPrograms('.', cluster);
});

test.each(readdirSync(CONFIGS))('the configuration %s of the first release is accepted', (file) => {
  const text = readFileSync(join(CONFIGS, file), 'utf8');
  expect(parseNodeConfig(text, file).seal.slots.length).toBeGreaterThan(0);
});
