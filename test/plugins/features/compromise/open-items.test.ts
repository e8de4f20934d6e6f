import { expect, it } from 'vitest';
import { systemKey } from '../../../../src/barrier/index.ts';
import { plugins } from '../../../../src/server/plugins.ts';
import { COMPROMISE_RECORD, type Compromise, encodeRecord } from '../../../../src/vault/index.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const otherEngines = plugins().filter(({ type }) => type !== 'kv');

async function endCompromise(v: VaultFixture, epoch = 2) {
  const startedAtMs = v.clock.wallMs();
  const record: Compromise = {
    epoch,
    leakedRootId: 'old',
    startedAtMs,
    keepFormerMs: 0,
    slots: [],
  };
  const write = {
    kind: 'put',
    key: systemKey(COMPROMISE_RECORD),
    value: encodeRecord(record),
  } as const;
  await v.backend.commit({ reads: [], writes: [write] }, new AbortController().signal);
  return await v.call('compromise.list', {});
}

async function open(v: VaultFixture, kind: string, token = v.rootToken) {
  const { items } = await v.call('compromise.list', {}, { token });
  return items.filter((item) => item.kind === kind).map(({ path }) => path);
}

const put = (v: VaultFixture, path: string, password: string) =>
  v.call('kv.put', { mount: 'secret', path, data: encodeRecord({ password }) });

it('a secret is listed for as long as it has a value that leaked, wherever that is', async () => {
  await using v = await startVault();
  await put(v, 'db', 'first');
  await put(v, 'db', 'second');
  await endCompromise(v);
  await put(v, 'later', 'fresh');
  await put(v, 'db', 'second');
  expect(await open(v, 'secret')).toEqual(['secret/data/db']);
  await put(v, 'db', 'third');
  expect(await open(v, 'secret')).toEqual([]);
  await put(v, 'copy', 'first');
  expect(await open(v, 'secret')).toEqual(['secret/data/copy']);
  const blind = await v.tokenWith('path "sys/compromise/*" { capabilities = ["read", "sudo"] }');
  expect(await open(v, 'secret', blind)).toEqual([]);
});

it('all secrets are counted, and a dismissal lasts until it is withdrawn or the keys leak again', async () => {
  await using v = await startVault();
  await Promise.all(Array.from({ length: 450 }, (_, at) => put(v, `many/${at}`, `value ${at}`)));
  const { open: all } = await endCompromise(v);
  const dismiss = async (path: string, undo = false) => {
    await v.call('compromise.dismiss', { path, undo });
    return all - (await v.call('compromise.list', {})).open;
  };
  expect(await dismiss('secret/data/many/1')).toBe(1);
  expect(await dismiss('secret/*')).toBe(450);
  expect(await dismiss('secret/*', true)).toBe(1);
  expect((await endCompromise(v, 3)).open).toBe(all);
});

it('a key is listed until no leaked version is in use or comes next', async () => {
  await using v = await startVault({ plugins: otherEngines });
  const team = { namespace: 'team' };
  const key = { mount: 'transit', name: 'orders' };
  await v.call('namespace.create', { path: 'team' });
  await v.call('namespace.mount', { path: 'transit', type: 'transit' }, team);
  await v.call('transit.createKey', key, team);
  await v.call('issuer.putKey', { name: 'apps', algorithm: 'ES256' });
  await endCompromise(v);
  expect(await open(v, 'key')).toEqual(['identity/oidc/key/apps', 'team/transit/keys/orders']);
  await v.call('transit.rotateKey', key, team);
  await v.call('issuer.rotateKey', { name: 'apps' });
  expect(await open(v, 'key')).toEqual(['identity/oidc/key/apps']);
  await v.call('issuer.rotateKey', { name: 'apps' });
  expect(await open(v, 'key')).toEqual([]);
});

it("a connection's password and a role's secret ids are listed until they are replaced", async () => {
  await using v = await startVault({ plugins: otherEngines });
  const connection = (password: string) =>
    v.call('rabbitmq.putConnection', {
      mount: 'mq',
      connectionUri: 'https://mq.example',
      username: 'vault',
      password,
      verifyConnection: false,
    });
  const role = { mount: 'approle', role: 'app' };
  await v.call('namespace.mount', { path: 'mq', type: 'rabbitmq' });
  await connection('first');
  await v.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  await v.call('approle.putRole', role);
  const { secretId } = await v.call('approle.createSecretId', role);
  await endCompromise(v);
  const both = async () => [...(await open(v, 'password')), ...(await open(v, 'credentials'))];
  expect(await both()).toEqual(['mq/config/connection', 'auth/approle/role']);
  await connection('second');
  await v.call('approle.createSecretId', role);
  await v.call('approle.destroySecretId', { ...role, secretId });
  expect(await both()).toEqual([]);
});

it('each secret id counts once, also with a use limit, and a dismissal of 0.3.0 still covers it', async () => {
  await using v = await startVault({ plugins: otherEngines });
  await v.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  await v.call('approle.putRole', { mount: 'approle', role: 'app' });
  await v.call('approle.putRole', { mount: 'approle', role: 'job', secretIdNumUses: 5 });
  for (const role of ['app', 'app', 'job'])
    await v.call('approle.createSecretId', { mount: 'approle', role });
  const { items } = await endCompromise(v);
  expect(items.filter(({ kind }) => kind === 'credentials')).toMatchObject([
    { path: 'auth/approle/role', what: 'secret ids that were issued before: 3' },
  ]);
  await v.call('compromise.dismiss', { path: 'auth/approle/credentials' });
  expect(await open(v, 'credentials')).toEqual([]);
});

it("older tokens are revoked in every namespace, except the caller's and its ancestors", async () => {
  await using v = await startVault();
  await v.call('namespace.create', { path: 'team' });
  const create = async (namespace: string) => {
    const { token } = await v.call('token.create', { policies: ['default'] }, { namespace });
    return () => v.codeOf('token.lookupSelf', {}, { token, namespace });
  };
  const older = [await create(''), await create('team')];
  const token = await v.tokenWith('path "sys/compromise/*" { capabilities = ["update", "sudo"] }');
  await endCompromise(v);
  const later = await create('team');
  expect(await open(v, 'tokens')).toEqual(['auth/token', 'team/auth/token']);
  expect(await v.call('compromise.revokeTokens', {}, { token })).toMatchObject({ revoked: 2 });
  for (const check of older) expect(await check()).toBe('auth.permission-denied');
  expect(await later()).toBe('ok');
  expect(await open(v, 'tokens')).toEqual(['auth/token']);
});
