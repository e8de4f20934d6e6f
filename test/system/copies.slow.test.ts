import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';

test('a change reaches the subscribers of a secret within seconds, although the leader was killed', async () => {
  await using cluster = await TestCluster.start({ voters: 3, hasQuickElections: true });
  const [owner, program] = [await cluster.client(), await cluster.client()];
  await owner.kv.put('app/db', { password: 'one' });
  await using secrets = program.copies();
  const seen: unknown[] = [];
  for await (const { data } of secrets.follow('app/db')) {
    seen.push(data?.['password']);
    if (seen.length === 2) break;
    const { leader } = await owner.call('cluster.status', {});
    await cluster.node(Number(leader)).stop('SIGKILL');
    await owner.kv.put('app/db', { password: 'two' });
  }
  expect(seen).toEqual(['one', 'two']);
  expect((await secrets.get('app/db')).version).toBe(2);
});
