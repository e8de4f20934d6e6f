import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { restoringOperator } from '../harness/restoring-operator.ts';
import { buildRelease, programIn } from './build-release.ts';
import { restartWith } from './restart-with.ts';

test('an older leader refuses the flags, and an unfinished upgrade carries forward and can go back', async () => {
  const program = programIn(await buildRelease('322c15bc7'));
  await using cluster = await TestCluster.start({ voters: 1, program });
  const { run, ok, save, encrypt, states } = await restoringOperator(cluster);
  await ok('secrets enable transit');
  const restore = `${await save()} --yes`;
  await ok('namespace create team');
  await ok('secrets enable transit --namespace team');
  const decrypts = await encrypt('cards', 'transit', 'team');
  for (const flag of ['--dry-run', '--carry-forward', '--no-carry-forward'])
    expect((await run(`${restore} ${flag}`)).err).toContain('earlier release');

  await restartWith(cluster, cluster.node(1), programIn('.'));
  await ok(restore);
  expect(await states()).toEqual([]);
  await restartWith(cluster, cluster.node(1), program);
  expect(await decrypts()).toBe(true);
});
