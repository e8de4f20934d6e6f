import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { restoringOperator } from '../harness/restoring-operator.ts';
import { buildRelease, programIn } from './build-release.ts';
import { lastRelease } from './releases.ts';

test('a leader of the last release refuses the flag that it does not know, and changes nothing', async () => {
  const program = programIn(await buildRelease(lastRelease));
  await using cluster = await TestCluster.start({ voters: 1, program });
  const { run, ok, save, encrypt } = await restoringOperator(cluster);
  await ok('secrets enable transit');
  const restore = `${await save()} --yes`;
  await ok('namespace create team');
  await ok('secrets enable transit --namespace team');
  const decrypts = await encrypt('cards', 'transit', 'team');
  expect((await run(`${restore} --no-carry-forward`)).err).toContain('earlier release');
  expect(await decrypts()).toBe(true);
});
