import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { StrongroomClient } from '../../src/client/index.ts';
import { hasCode } from '../../src/lib/index.ts';
import { readControlKey } from '../../src/server/cluster/lost-majority/control-key.ts';
import { insist, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { restoringOperator, succeeds } from '../harness/restoring-operator.ts';
import { hasPostgres, startPostgres } from '../harness/servers/postgres.ts';

const HOUR_MS = 3_600_000;
let cluster: TestCluster;
let client: StrongroomClient;

beforeAll(async () => {
  cluster = await TestCluster.start({ voters: 1 });
  client = await cluster.client();
});
afterAll(() => cluster[Symbol.asyncDispose]());

/** @returns a function that restores the present state. */
async function save() {
  const chunks = await Readable.from(client.saveSnapshot()).toArray();
  return (options = {}) => client.restoreSnapshot(Readable.from(chunks), options);
}

test('slow writes under a new epoch leave nothing unreadable in the restored state', async () => {
  const mount = 'transit';
  await client.call('namespace.mount', { path: mount, type: mount });
  // These make the restore last longer than a write.
  for (let at = 0; at < 40; at++) await client.kv.put(`large-${at}`, { text: 'x'.repeat(500_000) });
  const restore = await save();
  await client.call('seal.rotateKeyring', {});
  // Like the requests of Vault's clients. With an id, a write would already fail when it encrypts its receipt.
  const withoutId = { requestId: new Uint8Array() };
  let isRestored = false;
  const writers = ['a', 'b', 'c', 'd'].map(async (writer) => {
    for (let count = 0; !isRestored; count++) {
      await client
        .call('transit.createKey', { mount, name: writer + count, type: 'rsa-2048' }, withoutId)
        .catch((error: unknown) => {
          if (
            !hasCode(
              error,
              'cluster.restoring',
              'barrier.sealed',
              'raft.outcome-unknown',
              'request.deadline-exceeded',
            )
          )
            throw error;
        });
    }
  });
  await Promise.all([restore().finally(() => (isRestored = true)), ...writers]);
  await client.call('transit.createKey', { mount, name: 'afterwards' });
  for (const name of (await client.call('transit.listKeys', { mount })).keys)
    expect(await client.call('transit.getKey', { mount, name })).toMatchObject({ name });
  for (let at = 0; at < 40; at++)
    await client.call('kv.deleteMetadata', { mount: 'secret', path: `large-${at}` });
});

test('tokens of all namespaces keep renewals that were stored under an epoch which the snapshot lacks', async () => {
  await client.call('namespace.create', { path: 'team' });
  const holders = [];
  for (const namespace of ['', 'team']) {
    const { token } = await client.call(
      'token.create',
      { policies: ['default'], ttlMs: HOUR_MS },
      { namespace },
    );
    holders.push({ token, namespace });
  }
  const restore = await save();
  await client.call('seal.rotateKeyring', {});
  for (const holder of holders)
    await client.call('token.renewSelf', { incrementMs: 9 * HOUR_MS }, holder);
  await restore();
  for (const holder of holders)
    expect((await client.call('token.lookupSelf', {}, holder)).ttlMs).toBeGreaterThan(8 * HOUR_MS);
});

test('a snapshot that is newer than the state brings its renewals and orphans', async () => {
  const parent = await client.call('token.create', {});
  const { token } = await client.call('token.create', { ttlMs: HOUR_MS }, { token: parent.token });
  const lookUp = () => client.call('token.lookupSelf', {}, { token });
  const restoreOlder = await save();
  await client.call('token.renew', { token, incrementMs: 9 * HOUR_MS });
  await client.call('token.revokeOrphan', { token: parent.token });
  await expect.poll(lookUp).toMatchObject({ orphan: true });
  const restoreNewer = await save();
  await restoreOlder({ reviveTokens: true });
  await restoreNewer();
  expect((await lookUp()).ttlMs).toBeGreaterThan(8 * HOUR_MS);
});

test('the retry of a write that a restore has undone with its epoch is not reported as damage', async () => {
  const restore = await save();
  await client.call('seal.rotateKeyring', {});
  const requestId = randomBytes(16);
  const put = () => client.kv.put('undone', { a: 'b' }, { requestId });
  await put();
  await restore();
  await expect(put()).rejects.toMatchObject({ code: 'raft.outcome-unknown' });
});

test('after a restore, background jobs write again, and a stream counts the use of its token', async () => {
  await (await save())();
  const { token, accessor } = await client.call('token.create', { numUses: 1 });
  await Readable.from(client.saveSnapshot({ token })).toArray();
  await client.call('seal.rotateKeyring', {});
  const { keyringEpoch } = await client.call('seal.status', {});
  await expect
    .poll(() => client.call('seal.rotations', {}))
    .toMatchObject({ epochs: [{ epoch: keyringEpoch }] });
  await expect(client.call('token.lookup', { accessor })).rejects.toMatchObject({
    code: expect.stringMatching(/^auth\./),
  });
});

test("our command and Vault's keep newer keys and deleted users, unless the operator declines", async () => {
  const { run, ok, save: saveFile, encrypt } = await restoringOperator(cluster);
  await ok('secrets enable transit --path cards');
  await ok('auth enable userpass');
  await ok('write auth/userpass/users/ana password=a-long-password');
  const restore = await saveFile();
  await ok('delete auth/userpass/users/ana');
  const decrypts = await encrypt('newer', 'cards');
  const hasUser = async () => (await run('read auth/userpass/users/ana')).status === 0;
  for (const line of [`${restore} --yes`, restore.replace('operator', 'vault operator raft')]) {
    await ok(line);
    expect([await decrypts(), await hasUser()]).toEqual([true, false]);
  }
  await ok(`${restore} --no-carry-forward --yes`);
  expect([await decrypts(), await hasUser()]).toEqual([false, true]);
});

test.runIf(hasPostgres)(
  "another cluster's snapshot serves at once, but rotates and revokes only after the release",
  async () => {
    await using db = await startPostgres();
    await db.query('CREATE ROLE shop LOGIN');
    await using original = await TestCluster.start({ voters: 1 });
    const before = await restoringOperator(original);
    await before.ok('secrets enable database');
    await before.ok(
      `write database/config/main plugin_name=postgresql-database-plugin allowed_roles=* username=${db.username} password=${db.password} connection_url=postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres`,
    );
    await before.ok(
      'write database/static-roles/shop db_name=main username=shop rotation_period=5s',
    );
    const app = { mount: 'database', name: 'app' };
    const creationStatements = { items: [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`] };
    await before.client.call('database.putRole', { ...app, dbName: 'main', creationStatements });
    const { token } = await before.client.call('token.create', {});
    const restored = await before.client.call('database.login', app, { token });
    const restore = await before.save();
    await original.node(1).stop('SIGKILL');

    await using copy = await TestCluster.start({ voters: 1, slots: original.slots });
    const { run, ok } = await restoringOperator(copy);
    expect(await ok(`${restore} --foreign --yes`)).toContain('on hold');
    copy.rootToken = original.rootToken;
    const root = await copy.client();
    const works = (login: typeof restored) => succeeds(db.queryAs(login, 'SELECT 1'));
    const shop = () => root.call('database.staticLogin', { mount: 'database', name: 'shop' });
    const { password } = await shop();
    const own = await root.call('database.login', app, { token });
    await expect.poll(async () => (await shop()).ttlMs).toBe(0);
    await root.call('token.revoke', { token });
    await expect.poll(() => works(own)).toBe(false);
    expect([await works(restored), (await shop()).password]).toEqual([true, password]);
    expect((await run('write -f database/rotate-root/main')).err).toContain('release-cluster');
    expect((await run('doctor')).out).toContain('It is on hold');

    const restoreHeld = await (await restoringOperator(copy)).save();
    expect(await ok(`${restoreHeld} --yes --no-carry-forward`)).toContain('on hold');
    await ok('restore release-cluster');
    await expect.poll(() => works(restored)).toBe(false);
    await expect.poll(async () => (await shop()).password).not.toBe(password);
    expect((await root.call('cluster.replacedStates', {})).isOnHold).toBe(false);

    expect(await ok(`${restoreHeld} --yes --no-carry-forward`)).not.toContain('on hold');
    expect((await root.call('cluster.replacedStates', {})).isOnHold).toBe(false);
    await expect.poll(async () => (await shop()).password).not.toBe(password);
  },
);

test('the control key finishes a restore whose node was killed, and is no token otherwise', async () => {
  await using own = await TestCluster.start({ voters: 1 });
  const node = own.node(1);
  const root = await own.client();
  for (let at = 0; at < 40; at++) await root.kv.put(`large-${at}`, { text: 'x'.repeat(500_000) });
  await root.kv.put('small', { a: 1 });
  const chunks = await Readable.from(root.saveSnapshot()).toArray();
  const isRestoring = () =>
    insist(async () => {
      try {
        await root.kv.get('small', { attemptsMax: 1 });
        return false;
      } catch (error) {
        if (hasCode(error, 'cluster.restoring')) return true;
        throw error;
      }
    }, 'the node responds');
  // A restore may end before the signal arrives.
  for (let left = 10; left > 0 && !(await isRestoring()); left--) {
    const over = new AbortController();
    const end = () => over.abort();
    root.restoreSnapshot(Readable.from(chunks), { signal: over.signal }).then(end, end);
    while (!over.signal.aborted && !(await isRestoring()));
    await node.stop('SIGKILL');
    end();
    await node.start();
  }
  expect(await strongroom(own, ['status'])).toMatchObject({
    status: 2,
    out: expect.stringContaining('a restore was interrupted'),
  });
  expect(await strongroom(own, ['vault', 'status'], { VAULT_MAX_RETRIES: '0' })).toMatchObject({
    status: 1,
    err: expect.stringMatching(/503.*a restore was interrupted/s),
  });
  const stranger = await own.client({ token: 'unknown' });
  expect(await stranger.call('seal.status', {}, { token: '' })).toMatchObject({
    slots: [],
    nodes: [],
  });
  await expect(stranger.call('seal.status', {}, { attemptsMax: 1 })).rejects.toMatchObject({
    code: 'cluster.restoring',
  });
  const operator = await own.client({ token: await readControlKey(node.dataDir) });
  await insist(() => operator.restoreSnapshot(Readable.from(chunks)), 'the restore ends');
  expect((await root.kv.get('small')).data).toEqual({ a: 1 });
  await expect(operator.restoreSnapshot(Readable.from(chunks))).rejects.toMatchObject({
    code: 'auth.permission-denied',
  });
});
