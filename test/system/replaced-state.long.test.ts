import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { insist, TestCluster } from '../harness/cluster.ts';
import { advised, restoringOperator, succeeds } from '../harness/restoring-operator.ts';
import { hasPostgres, startPostgres } from '../harness/servers/postgres.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { askedBy, foundGuarded } from '../server/keys/dual-control/guarded-cluster.ts';

test('the next leader carries forward after the state was erased, even without a waiting time', async () => {
  const config = { log: { level: 'info' } } as const;
  await using cluster = await TestCluster.start({ voters: 3, config });
  const { client, ok, encrypt, states } = await restoringOperator(cluster);
  await ok('deleted waiting-time --set 0s');
  await client.call('namespace.create', { path: 'older' });
  // These make the restore last.
  for (let at = 0; at < 40; at++) await client.kv.put(`large-${at}`, { text: 'x'.repeat(500_000) });
  const chunks = await Readable.from(client.saveSnapshot()).toArray();
  await client.call('seal.rotateKeyring', {});
  await client.call('namespace.create', { path: 'team' });
  await ok('secrets enable transit --namespace team');
  const decrypts = await encrypt('files', 'transit', 'team');

  const nodes = [1, 2, 3].map((node) => cluster.node(node));
  const restoring = async () => {
    const logs = await Promise.all(nodes.map((node) => node.log()));
    return nodes[logs.findIndex((log) => log.includes('Erased the replaced state'))];
  };
  const first = succeeds(client.restoreSnapshot(Readable.from(chunks)));
  await expect.poll(restoring, { interval: 5 }).toBeDefined();
  await (await restoring())?.stop('SIGKILL');
  expect(await first).toBe(false);
  await insist(() => client.restoreSnapshot(Readable.from(chunks)), 'the restore ends');
  expect(await decrypts()).toBe(true);
  expect(await states()).toEqual([]);
});

test('taking a restore back returns the tokens and users that it ended, and none that were revoked', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const { client, run, ok, save, doctor } = await restoringOperator(cluster);
  const create = async (token = cluster.rootToken) =>
    (await client.call('token.create', {}, { token })).token;
  const works = (token: string) => succeeds(client.call('token.lookupSelf', {}, { token }));
  await ok('auth enable userpass');
  await ok('write auth/userpass/users/older password=a-long-password');
  const older = await create();
  const restore = await save();
  await ok('write auth/userpass/users/newer password=a-long-password');
  const tokens = [await create(), older, await create(older)];

  const output = await ok(`${restore} --no-carry-forward --yes`);
  await client.call('token.revoke', { token: older });
  await ok('delete auth/userpass/users/older');
  const takeBack = advised(output, 'operator snapshot take-back');
  await ok(takeBack);
  expect(await Promise.all(tokens.map(works))).toEqual([true, false, false]);
  expect((await ok('list auth/userpass/users')).match(/older|newer/g)).toEqual(['newer']);
  expect(await doctor()).toEqual([]);
  expect((await run(takeBack)).err).toContain('no replaced state');
});

test('a deleted user stays deleted if too old a snapshot is restored before the right one', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const { client, ok, save, doctor } = await restoringOperator(cluster);
  const mount = 'userpass';
  const exists = (user: string) => succeeds(client.call('userpass.getUser', { mount, user }));
  await client.call('namespace.enableAuth', { path: mount, type: mount });
  const tooOld = await save();
  for (const user of ['alice', 'bob'])
    await client.call('userpass.putUser', { mount, user, password: 'a-long-password' });
  const right = await save();
  await client.call('userpass.deleteUser', { mount, user: 'bob' });

  await ok(`${tooOld} --yes`);
  await ok(`${right} --yes`);
  expect([await exists('alice'), await exists('bob')]).toEqual([true, false]);

  await ok(`${tooOld} --no-carry-forward --yes`);
  const output = await ok(`${right} --no-carry-forward --yes`);
  expect(output).toContain('bob');
  await ok(advised(output, 'operator snapshot carry-forward'));
  expect([await exists('alice'), await exists('bob')]).toEqual([true, false]);
  expect(await doctor()).toEqual([]);
});

test('a later carry-forward succeeds, and names the undone grants that may have restricted access', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const { client, ok, save, states, doctor } = await restoringOperator(cluster);
  const rules = {
    writer: 'path "kv/*" { capabilities = ["read", "update"] }',
    guard: 'path "kv/prod/*" { capabilities = ["read"] }',
    blocked: 'path "kv/root/*" { capabilities = ["deny"] }',
  };
  for (const [name, policy] of Object.entries(rules))
    await client.call('policy.put', { name, policy });
  await ok('auth enable userpass');
  const put = (user: string, fields: string) => ok(`write auth/userpass/users/${user} ${fields}`);
  for (const user of ['ana', 'bo', 'cy'])
    await put(user, 'password=a-long-password token_policies=writer');
  const restore = await save();
  await put('ana', 'token_policies=writer,guard,blocked');
  await put('bo', 'token_policies=writer,guard');
  await put('cy', 'token_policies=writer,blocked');
  await ok(`${restore} --no-carry-forward --yes`);
  await put('bo', 'password=another-long-password');

  const [id = ''] = await states();
  const reopened = async () => {
    const output = await ok(`operator snapshot carry-forward ${id}`);
    return /^Access that may reopen.*?\n\n/ms.exec(output)?.[0].match(/(?<=user )\w+/g);
  };
  expect(await reopened()).toEqual(['ana', 'bo']);
  expect(await doctor()).toEqual([]);
  await put('ana', 'token_policies=writer,guard,blocked');
  expect(await reopened()).toEqual(['bo']);
  // A caller that takes no steps gets no warnings.
  expect((await client.call('cluster.carryForward', { id })).groups).toEqual([]);
});

test.runIf(hasPostgres)(
  'a revived static role holds a new server back under any leader, until it is deleted',
  async () => {
    await using db = await startPostgres();
    await db.query(`CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'first'; CREATE ROLE reports LOGIN`);
    await using cluster = await TestCluster.start({ voters: 3, hasQuickElections: true });
    const { client, run, ok, save, states } = await restoringOperator(cluster);
    const connect = (port: number) =>
      ok(
        `write database/config/app plugin_name=postgresql-database-plugin allowed_roles=* username=admin password=first verify_connection=false connection_url=postgresql://{{username}}:{{password}}@127.0.0.1:${port}/postgres?sslmode=disable`,
      );
    await ok('secrets enable database');
    await connect(db.port);
    await ok(
      'write database/static-roles/reports db_name=app username=reports rotation_period=24h',
    );
    const restore = await save();
    await ok('delete database/static-roles/reports');
    await connect(1);
    await ok(`${restore} --no-carry-forward --yes`);
    await ok('write -f database/rotate-role/reports');

    const carry = `operator snapshot carry-forward ${(await states()).join()}`;
    const staysHeld = async () => {
      const { status, out, err } = await run(carry);
      expect(status).not.toBe(0);
      expect(out + err).toContain('in the way (database/static-roles/reports)');
      expect(await ok('read database/config/app')).toContain(`:${db.port}/`);
    };
    await staysHeld();
    await cluster.node((await client.call('cluster.status', {})).leader).stop('SIGKILL');
    await insist(staysHeld, 'the next leader holds it back');
    await ok('delete database/static-roles/reports');
    await ok(carry);
    expect(await ok('read database/config/app')).toContain(':1/');
  },
);

test('a deleted namespace waits after a restore, serves after one that carries nothing, and leaves nothing to repair', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const { client, ok, save, doctor } = await restoringOperator(cluster);
  await client.call('namespace.create', { path: 'team' });
  const restore = await save();
  await client.call('namespace.delete', { path: 'team' });
  await client.call('deleted.purge', { items: ['team'] });
  for (const flags of ['', ' --no-carry-forward']) {
    const output = await ok(`${restore}${flags} --yes`);
    expect(output).toContain('namespace team, deleted');
    expect(output).not.toContain('snapshot carry-forward');
    expect(await doctor()).toEqual([]);
    expect(await ok(flags ? 'namespace list' : 'deleted list')).toContain('team');
  }
});

test('a restore undoes an unmount with all key versions, and the next backup is verified and restores', async () => {
  const to = temporaryFolder();
  await using cluster = await TestCluster.start({ voters: 1, config: { backups: { to } } });
  const { ok, save, encrypt, doctor, states } = await restoringOperator(cluster);
  await ok('secrets enable transit');
  const older = await encrypt('cards');
  const restore = await save();
  const newer = await encrypt('cards');
  await ok('secrets disable transit --yes');
  await ok(`${restore} --yes`);
  await ok('deleted undelete transit');
  await ok('operator backup');
  await ok(`operator snapshot restore ${to} --no-carry-forward --yes`);
  expect([await older(), await newer()]).toEqual([true, true]);
  expect(await states()).toHaveLength(2);
  expect(await doctor()).toEqual([]);
});

test('further restores push out only states of which nothing is missing, and a purge erases one', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const { ok, save, encrypt, states } = await restoringOperator(cluster);
  const restore = `${await save()} --no-carry-forward --yes`;
  await ok('secrets enable transit');
  const decrypts = await encrypt('cards');
  for (let count = 0; count < 5; count++) await ok(restore);
  const [first, ...others] = await states();
  expect(others).toHaveLength(3);
  await ok(`operator snapshot carry-forward ${first}`);
  await ok(`deleted purge state-${first} --yes`);
  await expect.poll(states).toEqual(others);
  expect(await decrypts()).toBe(true);

  await ok('deleted waiting-time --set 1s');
  await ok(restore);
  await expect.poll(states).toEqual(others.slice(1));
});

test.runIf(softHsmInstalled)(
  'seal-wrapped keys of a replaced state and secrets of a snapshot outlast the HSM that protected them',
  async () => {
    using hsm = new SoftHsm();
    const slotOf = async (name: string) => {
      const { module, label: token, environment } = await hsm.makeToken(name);
      const access = { module, token, pinFile: hsm.pinFile(), environment: { ...environment } };
      return { name, kind: 'pkcs11' as const, ...access };
    };
    await using cluster = await TestCluster.start({ voters: 1, slots: [await slotOf('old')] });
    const { client, ok, save, encrypt } = await restoringOperator(cluster);
    const node = cluster.node(1);
    const restartWith = async (slots: typeof cluster.slots) => {
      await node.stop();
      node.configure({ ...node.config, seal: { ...node.config.seal, slots: [...slots] } });
      await node.start();
      await cluster.untilSettled();
    };
    await ok('secrets enable transit --seal-wrap');
    await client.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
    await ok('kv put bank/db password=right');
    const restore = await save();
    for (let count = 0; count < 3; count++) await client.call('seal.rotateKeyring', {});
    const decrypts = await encrypt('cards');
    await ok(`${restore} --yes`);
    expect(await decrypts()).toBe(true);
    for (let count = 0; count < 3; count++) await client.call('seal.rotateKeyring', {});
    const decryptsLater = await encrypt('later');
    const output = await ok(`${restore} --no-carry-forward --yes`);

    await client.call('seal.rotateKeyring', {});
    const next = await slotOf('new');
    await restartWith([...cluster.slots, next]);
    await client.call('seal.addSlot', { name: 'new', kind: 'pkcs11' });
    await insist(() => client.call('seal.removeSlot', { name: 'old' }), 'the new slot opens all');
    await restartWith([next]);
    await ok(advised(output, 'operator snapshot carry-forward'));
    expect([await decrypts(), await decryptsLater()]).toEqual([true, true]);

    for (const command of ['restore secret', 'kv restore']) {
      await ok('kv put bank/db password=wrong');
      await ok(`${command} bank/db --from ${restore.split(' ').at(-1)} --yes`);
      expect(await ok('kv get bank/db --field password')).toContain('right');
    }
  },
);

test.runIf(softHsmInstalled)(
  'custodians consent to the flag, to carrying and to taking back, but not to a dry run',
  async () => {
    const { root, save, grant, consented } = await foundGuarded();
    const file = await save();
    const restore = (options: object) => root.restoreSnapshot(Readable.from([file]), options);
    await restore({ dryRun: true });
    await grant(await askedBy(restore({})));
    await askedBy(restore({ carryForward: false }));
    await consented(() => restore({ carryForward: false }));
    const id = (await root.call('cluster.replacedStates', {})).states[0]?.id ?? '';
    await consented(() => root.call('cluster.carryForward', { id }));
    expect(await consented(() => restore({ replacedState: id }))).toBeGreaterThan(0);
  },
);

test('carrying names a deleted user who was written again, and a rewrap is no such write', async () => {
  await using cluster = await TestCluster.start({ voters: 1, config: { log: { level: 'info' } } });
  const { client, run, ok, save, doctor } = await restoringOperator(cluster);
  const put = (name: string) => ok(`write auth/userpass/users/${name} password=a-long-password`);
  await ok('auth enable userpass');
  for (const name of ['ana', 'bob']) await put(name);
  const restore = await save();
  for (const name of ['ana', 'bob']) await ok(`delete auth/userpass/users/${name}`);
  const output = await ok(`${restore} --no-carry-forward --yes`);
  await client.call('seal.rotateKeyring', {});
  await expect.poll(() => cluster.node(1).log()).toMatch(/rewrapped\W+[1-9]/);
  for (const name of ['ana', 'cyd']) await put(name);

  expect(await ok('operator snapshot replaced')).toContain('ana, deleted');
  const { out } = await run(advised(output, 'operator snapshot carry-forward'));
  expect(out.match(/\w+(?=, deleted, but written again)/g)).toEqual(['ana']);
  expect((await ok('list auth/userpass/users')).match(/ana|bob|cyd/g)).toEqual(['ana', 'cyd']);
  expect(await doctor()).toEqual([]);
});
