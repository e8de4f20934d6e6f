import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { outletsText } from '../../../../src/cli/offboarding/outlets-text.ts';
import { userpass } from '../../../../src/plugins/auth/index.ts';
import { copiedIn, putSyncs } from '../../../../src/plugins/features/secret-sync/sync-records.ts';
import { ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { type CopyingVault, startCopyingVault } from '../../../harness/copies.ts';
import { type GithubSecrets, startGithubSecrets } from '../../../harness/github-secrets.ts';
import type { VaultFixture } from '../../../harness/vault.ts';

const POLICY = 'path "*" { capabilities = ["create", "read", "update", "list"] }';
const place = (repository: string) => `repos/acme/${repository}/actions/secrets`;
const db = { mount: 'secret', path: 'db' };

let copying: CopyingVault;
let v: VaultFixture;
let github: GithubSecrets;
let hook: Server;
/** The bodies that the hook has received. */
let hooked: string[];
let tokens: Record<'ana' | 'ben', string>;

beforeEach(async () => {
  copying = await startCopyingVault([userpass()]);
  v = copying.http.vault;
  github = await startGithubSecrets(['ana', 'shop', 'ci'].map(place), () => v.clock.nowMs);
  hooked = [];
  hook = createServer((request, response) => {
    void text(request).then((body) => response.end(void hooked.push(body)));
  });
  await once(hook.listen(0, '127.0.0.1'), 'listening');
  await v.call('policy.put', { name: 'staff', policy: POLICY });
  await v.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
  tokens = { ana: await login('ana'), ben: await login('ben') };
  await copying.put('db', { password: 'first' });
});
afterEach(async () => {
  await copying[Symbol.asyncDispose]();
  await github[Symbol.asyncDispose]();
  hook.close();
});

async function login(user: string): Promise<string> {
  const account = { mount: 'userpass', user, password: 'right' };
  await v.call('userpass.putUser', { ...account, tokenPolicies: { items: ['staff'] } });
  return (await v.call('userpass.login', account, { token: undefined })).token;
}

const gh = (name: string) => ({ type: 'gh', name });
const hookHost = () => `127.0.0.1:${(hook.address() as AddressInfo).port}`;
const valueAt = (name: string) => github.secrets.get(`${place(name)}/PASSWORD`)?.value;
const statuses = async () =>
  Object.fromEntries((await copying.copies('db')).map((one) => [one.store_name, one.sync_status]));

function connect(name: string, token: string) {
  const connection = { endpoint: github.url, accessToken: github.token };
  const repository = { repositoryOwner: 'acme', repositoryName: name };
  const settings = { ...connection, ...repository, secretNameTemplate: '{{ .SecretKey }}' };
  return v.call('sync.putDestination', { ...gh(name), ...settings }, { token });
}

async function sync(name: string, token: string, resume = false): Promise<void> {
  await v.call(
    'sync.setAssociation',
    { ...gh(name), mount: 'secret', secretName: 'db', resume },
    { token },
  );
  await expect.poll(() => valueAt(name)).toBeDefined();
}

it("a leaver's syncs and destinations are listed, and get no new value until they are resumed", async () => {
  await connect('ana', tokens.ana);
  await sync('ana', tokens.ben);
  for (const name of ['shop', 'ci']) await connect(name, tokens.ben);
  await sync('shop', (await v.call('token.create', {}, { token: tokens.ana })).token);
  await sync('ci', tokens.ben);
  // Repeating somebody else's settings changes nothing about who is responsible.
  await connect('ana', tokens.ben);
  await sync('shop', tokens.ben);
  await sync('ci', tokens.ana);
  const outlets = (paused: boolean) => [
    { kind: 'sync-destination', namespace: '', secret: '', target: 'gh/ana', paused },
    { kind: 'sync', namespace: '', secret: 'secret/db', target: 'gh/shop', paused },
  ];
  const preview = await v.call('leaver.get', { name: 'ana' });
  expect(preview).toMatchObject({ outlets: outlets(false), unattributedCount: 0 });
  expect(outletsText('ana', preview)).toMatch(/secret\/db +gh\/shop +running/);
  expect(Object.values(await statuses())).not.toContain('PAUSED');

  expect(await v.call('leaver.end', { name: 'ana' })).toMatchObject({ outlets: outlets(true) });
  await connect('ana', tokens.ben);
  await copying.put('db', { password: 'second' });
  await sync('shop', tokens.ben);
  await sync('ana', tokens.ben);
  await expect.poll(statuses).toEqual({ ana: 'PAUSED', shop: 'PAUSED', ci: 'SYNCED' });
  await expect.poll(() => ['ana', 'shop', 'ci'].map(valueAt)).toEqual(['first', 'first', 'second']);

  const token = await v.tokenWith('path "sys/sync/*" { capabilities = ["update"] }');
  const resumed = { ...gh('ana'), resume: true };
  expect(await v.codeOf('sync.putDestination', resumed, { token })).toBe('auth.permission-denied');
  await v.call('sync.putDestination', resumed, { token: tokens.ben });
  await sync('shop', tokens.ben, true);
  await expect.poll(() => ['ana', 'shop'].map(valueAt)).toEqual(['second', 'second']);
  expect(await v.call('leaver.end', { name: 'ana' })).toMatchObject({ outletCount: 0 });
  expect(await v.call('leaver.get', { name: 'ben' })).toMatchObject({ outletCount: 6 });
});

it('the copies of a paused sync can be deleted', async () => {
  await connect('ana', tokens.ana);
  await sync('ana', tokens.ana);
  await v.call('leaver.end', { name: 'ana' });
  await v.call('sync.deleteDestination', { ...gh('ana'), purge: true });
  await expect.poll(() => valueAt('ana')).toBeUndefined();
});

it('what an earlier release or a token without an entity set up is reported as such, and continues', async () => {
  await connect('shop', v.rootToken);
  await sync('shop', tokens.ana);
  await changeStored(v, async (storage) => {
    for await (const { location, copies } of copiedIn(storage, ROOT_NAMESPACE)) {
      const earlier = Object.entries(copies).map(([at, one]) => [
        at,
        { ...one, setUpBy: undefined },
      ]);
      putSyncs(storage, location, Object.fromEntries(earlier));
    }
  });
  await sync('shop', tokens.ben);
  const token = await v.tokenWith('path "sys/leavers/*" { capabilities = ["update"] }');
  const ended = await v.call('leaver.end', { name: 'ana' }, { token });
  expect(ended).toMatchObject({
    outletCount: 0,
    // This caller may not list the secret.
    unattributedOutlets: [
      { kind: 'sync-destination' },
      { kind: 'sync', secret: 'secret/', paused: false },
    ],
  });
  expect(outletsText('ana', ended)).toContain('creator is unknown');
  await copying.put('db', { password: 'second' });
  await expect.poll(() => valueAt('shop')).toBe('second');
});

it("a leaver's rotation hook gets no request until it is resumed, also after an undelete", async () => {
  const hookUrl = `http://${hookHost()}/rotate?key=private`;
  await v.call('kv.putRotation', { ...db, hookUrl, graceMs: 3_600_000 }, { token: tokens.ana });
  await v.call('kv.runRotation', db);
  await v.call('namespace.unmount', { path: 'secret' });
  expect(await v.call('leaver.end', { name: 'ana' })).toMatchObject({
    outlets: [{ kind: 'rotation-hook', secret: 'secret/db', target: hookHost(), paused: true }],
  });
  await v.call('deleted.undelete', { item: 'secret' });
  hooked.length = 0;
  await v.call('kv.putRotation', { ...db, hookUrl, length: 40 });
  // The previous value is not retired yet, and that request would contain the present one.
  await expect(v.call('kv.runRotation', { ...db, leaked: true })).rejects.toThrow('offboarded');
  expect(hooked).toEqual([]);
  expect(await v.call('kv.getRotation', db)).toMatchObject({ paused: true });
  await v.call('kv.putRotation', { ...db, resume: true });
  await v.call('kv.runRotation', db);
  expect(hooked).not.toEqual([]);
});

it('a paused rotation begins no change, and another hook_url ends the pause', async () => {
  await v.call(
    'kv.putRotation',
    { ...db, hookUrl: `http://${hookHost()}/ana` },
    { token: tokens.ana },
  );
  await v.call('leaver.end', { name: 'ana' });
  await expect(v.call('kv.runRotation', db)).rejects.toThrow('offboarded');
  await copying.put('db', { password: 'by hand' });
  expect((await copying.ask('GET /v1/secret/data/db')).json.data.data).toEqual({
    password: 'by hand',
  });
  expect(hooked).toEqual([]);
  await v.call(
    'kv.putRotation',
    { ...db, hookUrl: `http://${hookHost()}/ben` },
    { token: tokens.ben },
  );
  await v.call('kv.runRotation', db);
  expect(await v.call('leaver.get', { name: 'ana' })).toMatchObject({ outletCount: 0 });
});

it('each request to a hook is recorded as a read of the secret, also on a schedule', async () => {
  await v.call('kv.putRotation', { ...db, hookUrl: `http://${hookHost()}/private` });
  await v.call('kv.runRotation', db);
  await v.call('kv.putRotation', { ...db, rotationPeriodMs: 5_000 });
  await expect.poll(() => hooked.length).toBeGreaterThan(4);
  const sent = hooked.length;
  const lines = v.audit.map((record) => JSON.stringify(record));
  const calls = lines.filter((line) => /kv\.callHook.*touched/.test(line));
  expect(calls.length).toBeGreaterThanOrEqual(sent);
  expect(calls[0]).toContain(hookHost());
  expect(lines.join()).not.toContain('private');
});

it('each delivery is recorded as a read of the secret, and none is sent without its record', async () => {
  const deliveries = () =>
    v.audit
      .map((record) => JSON.stringify(record))
      .filter((line) => /sync\.deliver.*touched/.test(line));
  await connect('shop', tokens.ana);
  await sync('shop', tokens.ana);
  await expect.poll(statuses).toEqual({ shop: 'SYNCED' });
  expect(deliveries()).toEqual([expect.stringContaining('sys/sync/destinations/gh/shop')]);
  // The first commit stores the value. The second announces its delivery, and the sink fails from then on.
  v.set.beforeCommit = async () => {
    v.set.beforeCommit = async () => void (v.set.auditFails = true);
  };
  await copying.put('db', { password: 'second' });
  await expect.poll(() => v.set.auditFails).toBe(true);
  const proposed = v.proposals.length;
  await expect.poll(() => v.proposals.length).toBeGreaterThan(proposed + 1);
  expect(valueAt('shop')).toBe('first');
  v.set.auditFails = false;
  await expect.poll(() => valueAt('shop')).toBe('second');
  expect(deliveries()).toHaveLength(2);
});
