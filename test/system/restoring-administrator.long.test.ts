import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import type { StrongroomClient } from '../../src/client/index.ts';
import { insist, TestCluster } from '../harness/cluster.ts';
import { clusterFileOfPage } from '../harness/production/manual.ts';
import { advised, restoringOperator, succeeds } from '../harness/restoring-operator.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { foundGuarded } from '../server/keys/dual-control/guarded-cluster.ts';

const password = 'a-long-password';

/** Creates Ana and Ben with the recommended policy. */
async function administrators(root: StrongroomClient) {
  const { policy } = parse(clusterFileOfPage()).settings['sys/policies/acl/administrator'];
  await root.call('policy.put', { name: 'administrator', policy });
  await root.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
  const add = (user: string, tokenPolicies = ['administrator'], mount = 'userpass') =>
    root.call('userpass.putUser', {
      mount,
      user,
      password,
      tokenPolicies: { items: tokenPolicies },
    });
  for (const user of ['ana', 'ben']) await add(user);
  return {
    policy,
    add,
    logIn: async (user: string, mount = 'userpass') =>
      (await root.call('userpass.login', { mount, user, password })).token,
    work: (...tokens: string[]) =>
      Promise.all(tokens.map((token) => succeeds(root.call('token.lookupSelf', {}, { token })))),
  };
}

test('the recommended administrator takes every way back with a new login, and no revoked token returns', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const { client, run, ok, save } = await restoringOperator(cluster);
  const { logIn, work } = await administrators(client);
  await client.call('namespace.mount', { path: 'transit', type: 'transit' });
  await client.call('namespace.create', { path: 'team' });
  const key = { mount: 'transit', name: 'cards' };
  await client.call('transit.createKey', key);
  await ok('write transit/keys/cards/config deletion_allowed=true');
  const restore = await save();
  await client.call('seal.rotateKeyring', {});
  await client.call('namespace.delete', { path: 'team' });
  await client.call('token.revoke', { token: cluster.rootToken });
  const ana = await logIn('ana');
  const other = await logIn('ben');

  await client.call('transit.deleteKey', key, { token: ana });
  await ok('deleted undelete transit/keys/cards', ana);
  await ok(`restore key transit/cards --from ${restore.split(' ').at(-1)} --yes`, ana);
  await ok('config history auth/userpass/users/ben', ana);
  expect((await run(`${restore} --no-carry-forward --yes`, ana)).err).toContain(
    'except with --no-carry-forward',
  );
  const output = await ok(`${restore} --yes`, ana);
  expect(await work(ana, other, cluster.rootToken)).toEqual([true, false, false]);
  expect(await ok('operator snapshot replaced', ana)).not.toContain('namespace team');
  await ok('deleted undelete team', ana);

  const later = await logIn('ana');
  await client.call('token.revoke', { token: ana }, { token: later });
  await ok(advised(output, 'operator snapshot take-back'), later);
  expect(await work(later, other, ana, cluster.rootToken)).toEqual([true, true, false, false]);
});

test('a restore that would lock its caller out is refused, and changes nothing', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const client = await cluster.client();
  const { policy, add, logIn, work } = await administrators(client);
  const weak = 'path "sys/*" { capabilities = ["read", "update"] }';
  await client.call('policy.put', { name: 'weak', policy: weak });
  for (const user of ['promoted', 'weak']) await add(user, ['weak']);
  const chunks = await Readable.from(client.saveSnapshot()).toArray();
  const restore = (token: string) => client.restoreSnapshot(Readable.from(chunks), { token });
  await client.call('policy.put', { name: 'newer', policy });
  await client.call('namespace.enableAuth', { path: 'newer', type: 'userpass' });
  await add('ana', ['administrator'], 'newer');
  await add('ben', ['newer']);
  await add('cyd');
  // With a new password, the whole user would be carried forward.
  const tokenPolicies = { items: ['weak', 'administrator'] };
  await client.call('userpass.putUser', { mount: 'userpass', user: 'promoted', tokenPolicies });
  for (const [token, why] of [
    [await logIn('ana', 'newer'), 'auth method'],
    [await logIn('ben'), 'policy or group'],
    [await logIn('promoted'), 'policy or group'],
    [await logIn('cyd'), 'user or role'],
    [await logIn('weak'), 'sudo'],
  ] as const) {
    await expect(restore(token)).rejects.toThrow(why);
    expect(await work(token)).toEqual([true]);
  }
  const { token } = await client.call('token.create', { policies: ['root'] });
  await restore(token);
  expect(await work(token)).toEqual([true]);
});

test('a token that stays loses the policy that the restore takes from its user, and can take the restore back', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const { client, ok, save } = await restoringOperator(cluster);
  const { logIn, work } = await administrators(client);
  const restore = await save();
  await ok('write auth/userpass/users/ana token_policies=administrator,granted-since');
  const token = await logIn('ana');
  await ok(`${restore} --yes`, token);
  expect(await ok('token lookup', token)).not.toContain('granted-since');
  await client.call('token.renewSelf', {}, { token });
  const { states } = await client.call('cluster.replacedStates', {}, { token });
  await ok(`operator snapshot take-back ${states[0]?.id} --yes`, token);
  expect(await work(token)).toEqual([true]);
});

test('the repeat of an interrupted restore keeps the token and the exceptions of the first attempt', async () => {
  await using cluster = await TestCluster.start({ voters: 1, config: { log: { level: 'info' } } });
  const { client, run, ok, save } = await restoringOperator(cluster);
  const { logIn, work } = await administrators(client);
  // These make the restore last.
  for (let at = 0; at < 40; at++) await client.kv.put(`large-${at}`, { text: 'x'.repeat(500_000) });
  const restore = await save();
  await client.call('userpass.deleteUser', { mount: 'userpass', user: 'ben' });
  const ana = await logIn('ana');
  const first = run(`${restore} --except auth/userpass/users/ben --yes`, ana);
  const node = cluster.node(1);
  await expect.poll(() => node.log(), { interval: 5 }).toContain('Erased the replaced state');
  await node.stop('SIGKILL');
  expect((await first).err).toContain('repeat this command');
  await node.start();
  const output = await insist(() => ok(`${restore} --yes`, ana), 'the restore ends');
  expect(output).not.toContain('policies hide');
  expect(await work(ana)).toEqual([true]);
  expect(await succeeds(logIn('ben'))).toBe(true);
});

test.runIf(softHsmInstalled)(
  'under dual control, a new login restores, carries and takes back',
  async () => {
    const { root, rootToken, save, consented, clientOf } = await foundGuarded();
    const { logIn, work } = await administrators(root);
    const file = await save();
    await root.call('token.revoke', { token: rootToken });
    const token = await logIn('ana');
    const ana = await clientOf(token);
    const restore = (options: object) => ana.restoreSnapshot(Readable.from([file]), options);
    await consented(() => restore({}));
    const id = (await ana.call('cluster.replacedStates', {})).states[0]?.id ?? '';
    await consented(() => ana.call('cluster.carryForward', { id, inSteps: true }));
    await consented(() => restore({ replacedState: id }));
    expect(await work(token, rootToken)).toEqual([true, false]);
  },
);
