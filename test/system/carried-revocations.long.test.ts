import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { restoringOperator } from '../harness/restoring-operator.ts';

test('a restore retains an audit device, a deleted user and a tightened rule', async () => {
  await using cluster = await TestCluster.start({
    voters: 1,
    config: { profile: { name: 'vault-compat' } },
  });
  const { client, ok, run, save } = await restoringOperator(cluster);
  await ok('auth enable userpass');
  await ok('write auth/userpass/users/ana password=first-password');
  await ok('operator consistency set --outage 72h');
  const restore = await save();
  await client.call('audit.enable', {
    name: 'siem',
    type: 'file',
    path: 'discard',
  });
  await ok('delete auth/userpass/users/ana');
  await ok('operator consistency set --outage 0');
  const rule = await ok('operator consistency show');

  const price = await ok(`${restore} --no-carry-forward --dry-run`);
  for (const line of ['audit device siem', 'user ana, deleted', 'consistency rule, tightened'])
    expect(price).toContain(line);
  await ok(`${restore} --yes`);
  expect((await run('read auth/userpass/users/ana')).status).not.toBe(0);
  expect(await ok('operator consistency show')).toBe(rule);
  expect(await ok(`${restore} --no-carry-forward --dry-run`)).toContain('audit device siem');
});
