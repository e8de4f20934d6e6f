import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { processEnvironment } from '../../environments/processes/process-environment.ts';
import { HealPlan } from '../../heal/heal-plan.ts';
import type { ClusterShape } from '../../scenario/scenario.ts';

const shape: ClusterShape = {
  nodes: ['voter-1', 'voter-2', 'voter-3'].map((name) => ({
    name,
    kind: 'voter',
    region: 'local',
  })),
  seal: 'dev',
  betweenRegions: undefined,
};

test('after an update, a node with the previous build does not stay leader, and no write is lost', async () => {
  await using cluster = await processEnvironment.start(shape, {
    healPlan: new HealPlan(temporaryFolder(), {
      scenario: 'test',
      ground: 'processes',
      startedAt: '',
    }),
    seed: 1,
    needs: new Set(['process.build', 'process.stop']),
    signal: new AbortController().signal,
  });
  const { process } = cluster.controls;
  const client = await cluster.client();
  const leader = async () => (await cluster.observe()).leader;
  const previousLeader = (await leader()) ?? '';
  const updated = shape.nodes.map(({ name }) => name).filter((name) => name !== previousLeader);

  const over = new AbortController();
  const failures: unknown[] = [];
  let writes = 0;
  const writing = (async () => {
    while (!over.signal.aborted) {
      const data = new TextEncoder().encode(JSON.stringify({ value: writes++ }));
      await client
        .call('kv.put', { mount: 'secret', path: 'counter', data })
        .catch((error: unknown) => failures.push(error));
    }
  })();

  for (const name of updated) {
    await process?.stop?.(name);
    await process?.useBuild?.(name, 'other');
    await process?.start(name);
    await expect
      .poll(async () => (await cluster.observe()).nodes.find((one) => one.name === name)?.seal)
      .toBe('unsealed');
  }
  expect(await leader()).toBe(previousLeader);
  const stepDown = async (node: number) => {
    const admin = await cluster.client({ prefer: (await leader()) ?? '' });
    await admin.call('cluster.stepDown', { node });
    await admin.close();
  };
  // The update is over once the newer build leads. Then leadership returns to the node that was forgotten.
  await stepDown(0);
  await expect.poll(leader).not.toBe(previousLeader);
  const { members } = await client.call('cluster.status', {});
  await stepDown(members.find(({ name }) => name === previousLeader)?.node ?? 0);
  await expect.poll(leader).toBe(previousLeader);
  await expect.poll(async () => updated.includes((await leader()) ?? '')).toBe(true);

  over.abort();
  await writing;
  expect(failures).toEqual([]);
  expect(writes).toBeGreaterThan(100);
});
