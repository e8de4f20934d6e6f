import { X509Certificate } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { deferred, type Payload } from '../../../src/lib/index.ts';
import { approle, userpass } from '../../../src/plugins/auth/index.ts';
import { kv1Engine, pkiEngine, transitEngine } from '../../../src/plugins/engines/index.ts';
import { allOperations } from '../../../src/server/plugins.ts';
import { managedKeys, noHsms } from '../../../src/vault/index.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { codeAt, keyIn } from '../../harness/second-factor.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';

const OVER = 'namespace.over-limit';
const HOUR_MS = 3_600_000;
const ALL =
  'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }';

let v: VaultFixture;
let folder: string;
let tenants = 0;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'strongroom-accounts-'));
  const engines = [
    accounts(new AccountFolder(folder)),
    kv1Engine(),
    pkiEngine(managedKeys(noHsms)),
    transitEngine(managedKeys(noHsms)),
  ];
  v = await startVault({ plugins: [...engines, approle(), userpass()] });
  while (!v.store.sizes.isComplete) {
    v.clock.advance(10);
    await new Promise((resolve) => setImmediate(resolve));
  }
});
afterAll(async () => {
  await v[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

/** A new tenant with a KV mount, and the calls of its administrator. */
async function tenantWith(limits: Payload) {
  const name = `team-${++tenants}`;
  const inside = { namespace: name };
  await v.call('namespace.create', { path: name });
  await v.call('namespace.mount', { path: 'kv', type: 'kv' }, inside);
  await v.call('policy.put', { name: 'all', policy: ALL }, inside);
  const { token } = await v.call('token.create', { policies: ['all'] }, inside);
  await v.call<string>('tenant.putProfile', { name, ...limits });
  await v.call('tenant.putAssignment', { name, profile: name });
  const options = (below?: string) => ({ token, namespace: below ? `${name}/${below}` : name });
  return {
    name,
    token,
    call: ((operation, payload, below?: string) => v.call(operation, payload, options(below))) as <
      Name extends string,
    >(
      operation: Name,
      payload?: Parameters<typeof v.call<Name>>[1],
      below?: string,
    ) => ReturnType<typeof v.call<Name>>,
    codeOf: (operation: string, payload?: Payload, below?: string) =>
      v.codeOf<string>(operation, payload, options(below)),
    usage: async () => (await v.call('tenant.usage', {}, options())).tenants[0],
  };
}

const secret = (path: string, bytes: number) => ({
  mount: 'kv',
  path,
  data: json({ value: 'x'.repeat(bytes) }),
});

function watchOf({ name }: { name: string }, token: string, signal = new AbortController().signal) {
  const request = {
    consistency: undefined,
    correlationId: 'w',
    remoteAddress: '',
    afterRevision: 0,
  };
  const watch = v.vault.watch({
    ...request,
    namespace: name,
    token,
    signal,
    mount: 'kv',
    path: '',
  });
  return watch[Symbol.asyncIterator]();
}

const wrapped = { ttlMs: 100 * HOUR_MS, body: '{}', path: 'sys/wrapping/wrap' };

describe('stored bytes', () => {
  it('are refused at the limit by its name, while reading, logging in, revoking and deleting work', async () => {
    const t = await tenantWith({ maxBytes: 100_000 });
    await t.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
    const user = { mount: 'userpass', user: 'ana', password: 'a long password' };
    await t.call('userpass.putUser', user);
    await t.call('kv.put', secret('a', 60_000));
    await expect(t.call('kv.put', secret('b', 60_000))).rejects.toMatchObject({
      code: OVER,
      message: expect.stringContaining('max_bytes=100000'),
    });
    await v.call('tenant.putProfile', { name: t.name, maxBytes: 1 });
    expect(await t.codeOf('kv.get', { mount: 'kv', path: 'a' })).toBe('ok');
    const { token } = await v.call('userpass.login', user, { namespace: t.name, token: undefined });
    expect(await t.codeOf('token.revoke', { token })).toBe('ok');
    expect(await t.codeOf('namespace.unmount', { path: 'kv' })).toBe('ok');
    expect(await v.codeOf('kv.put', { ...secret('b', 60_000), mount: 'secret' })).toBe('ok');
  });

  it('can be deleted while both the tenant and the disk are full', async () => {
    const t = await tenantWith({ maxBytes: 100_000 });
    const stored = { mount: 'kv', path: 'a' };
    await t.call('kv.put', secret('a', 60_000));
    const { token } = await t.call('token.create', {});
    await v.call('tenant.putProfile', { name: t.name, maxBytes: 1 });
    v.set.hasRoom = false;
    onTestFinished(() => {
      v.set.hasRoom = true;
    });
    expect(await t.codeOf('kv.put', secret('b', 10))).toBe('store.disk-full');
    expect(await t.codeOf('token.revoke', { token })).toBe('ok');
    expect(await t.codeOf('kv.deleteVersions', { ...stored, versions: [1] })).toBe('ok');
    expect(await t.codeOf('kv.destroy', { ...stored, versions: [1] })).toBe('ok');
    expect(await t.codeOf('kv.deleteMetadata', stored)).toBe('ok');
    expect(await t.codeOf('namespace.unmount', { path: 'kv' })).toBe('ok');
  });

  it('do not include a write that the disk guard has refused', async () => {
    const t = await tenantWith({ maxBytes: 100_000 });
    v.set.hasRoom = false;
    const policy = `# ${'x'.repeat(60_000)}\n${ALL}`;
    const code = await t.codeOf('policy.put', { name: 'large', policy });
    v.set.hasRoom = true;
    expect(code).toBe('store.disk-full');
    expect(await t.codeOf('kv.put', secret('a', 60_000))).toBe('ok');
  });

  it('include child namespaces, and deleted mounts and namespaces until they are purged', async () => {
    const t = await tenantWith({ maxBytes: 100_000 });
    await t.call('namespace.create', { path: 'child' });
    await t.call('namespace.mount', { path: 'kv', type: 'kv' }, 'child');
    await t.call('kv.put', secret('a', 60_000), 'child');
    expect(await t.codeOf('kv.put', secret('b', 60_000))).toBe(OVER);
    await t.call('namespace.unmount', { path: 'kv' }, 'child');
    expect(await t.codeOf('kv.put', secret('b', 60_000))).toBe(OVER);
    await t.call('namespace.delete', { path: 'child' });
    expect(await t.codeOf('kv.put', secret('b', 60_000))).toBe(OVER);
    await t.call('deleted.purge', { items: ['child'] });
    await expect.poll(() => t.codeOf('kv.put', secret('b', 60_000))).toBe('ok');
  });

  it('include the metadata of child namespaces, which the root namespace stores', async () => {
    const t = await tenantWith({ maxBytes: 130_000 });
    // These 34 kB are stored twice, because they are also in the history.
    const entries = Array.from({ length: 64 }, (_, at) => [`key${at}`, 'x'.repeat(512)]);
    const customMetadata = Object.fromEntries(entries);
    await t.call('namespace.create', { path: 'a' });
    await t.call('namespace.create', { path: 'a/b', customMetadata });
    expect((await t.usage())?.bytes).toBeGreaterThan(68_000);
    expect(await t.codeOf('namespace.patch', { path: 'a', customMetadata })).toBe(OVER);
    const destroyKey = vi.spyOn(v.backend.namespaceKeys, 'destroy');
    expect(await t.codeOf('namespace.create', { path: 'c', customMetadata })).toBe(OVER);
    expect(destroyKey).toHaveBeenCalledOnce();
    await t.call('namespace.patch', { path: 'a/b', removeAll: true });
    expect(await t.codeOf('namespace.patch', { path: 'a', customMetadata })).toBe('ok');
    await v.call('tenant.putProfile', { name: t.name, maxBytes: 1 });
    expect(await t.codeOf('namespace.lock', { path: 'a/b' })).toBe('ok');
    expect(await t.codeOf('namespace.delete', { path: 'a/b' })).toBe('ok');
  });

  it('are not exceeded by writes that run at the same time', async () => {
    const t = await tenantWith({ maxBytes: 100_000 });
    // The first commit waits, so the others are checked while it is not applied yet.
    const { promise, resolve } = deferred<void>();
    v.set.beforeCommit = () => promise;
    const first = t.codeOf('kv.put', secret('a', 60_000));
    await expect.poll(() => v.set.beforeCommit, { interval: 1 }).toBeUndefined();
    expect(await t.codeOf('kv.put', secret('b', 60_000))).toBe(OVER);
    resolve();
    expect(await first).toBe('ok');
    expect(await t.codeOf('kv.put', secret('c', 20_000))).toBe('ok');
  });

  it('let policies use only a small reserve', async () => {
    const t = await tenantWith({ maxBytes: 1 });
    const policy = `${ALL}\n# ${'x'.repeat(200_000)}`;
    const codes: string[] = [];
    for (let at = 0; at < 8; at++)
      codes.push(await t.codeOf('policy.put', { name: `p${at}`, policy }));
    expect([codes[0], codes.at(-1)]).toEqual(['ok', OVER]);
    expect((await t.usage())?.bytes).toBeLessThan(1_100_000);
    expect(await t.codeOf('policy.delete', { name: 'p0' })).toBe('ok');
  });

  it('leave a reserve for logins even if the limit is far below what is stored', async () => {
    const t = await tenantWith({});
    for (const path of ['a', 'b', 'c', 'd']) await t.call('kv.put', secret(path, 400_000));
    await v.call('tenant.putProfile', { name: t.name, maxBytes: 1 });
    expect(await t.codeOf('policy.put', { name: 'narrow', policy: ALL })).toBe('ok');
    expect(await t.codeOf('wrapping.wrap', wrapped)).toBe('ok');
    expect(await t.codeOf('kv.put', secret('e', 10))).toBe(OVER);
  });

  it('leave that reserve after a start, when the first writes have seen only a part of the records', async () => {
    const t = await tenantWith({});
    for (const path of ['a', 'b', 'c', 'd']) await t.call('kv.put', secret(path, 400_000));
    await v.call('tenant.putProfile', { name: t.name, maxBytes: 1 });
    {
      using _counting = vi.spyOn(v.store.sizes, 'isComplete', 'get').mockReturnValue(false);
      using _part = vi.spyOn(v.store.sizes, 'of').mockReturnValue({ bytes: 1_000, records: [] });
      await t.call('wrapping.wrap', wrapped);
    }
    expect(await t.codeOf('wrapping.wrap', wrapped)).toBe('ok');
  });

  it('leave that reserve to a tenant that has grown while it had no profile', async () => {
    const t = await tenantWith({ maxBytes: 1 });
    await t.call('wrapping.wrap', wrapped);
    await v.call('tenant.deleteAssignment', { name: t.name });
    for (const path of ['a', 'b', 'c', 'd']) await t.call('kv.put', secret(path, 400_000));
    await v.call('tenant.putAssignment', { name: t.name, profile: t.name });
    expect(await t.codeOf('wrapping.wrap', wrapped)).toBe('ok');
  });

  it('are counted without a conflict between the writes of one tenant', async () => {
    const t = await tenantWith({ maxBytes: 10_000_000 });
    const before = v.proposals.length;
    await Promise.all(
      Array.from({ length: 20 }, (_, at) => t.call('kv.put', secret(`s${at}`, 10))),
    );
    expect(v.proposals.length - before).toBe(20);
  });
});

describe('counts', () => {
  it('of mounts cover every depth, namespace and undelete', async () => {
    const t = await tenantWith({ maxMounts: 3 });
    await t.call('namespace.create', { path: 'child' });
    await t.call('namespace.mount', { path: 'g/a', type: 'kv' });
    await t.call('namespace.enableAuth', { path: 'approle', type: 'approle' }, 'child');
    expect(await t.codeOf('namespace.mount', { path: 'g/b', type: 'kv' })).toBe(OVER);
    expect(await t.codeOf('namespace.remount', { from: 'g/a', to: 'g/c' })).toBe('ok');
    await t.call('namespace.unmount', { path: 'g/c' });
    await t.call('namespace.mount', { path: 'g/b', type: 'kv' });
    expect(await t.codeOf('deleted.undelete', { item: 'g/c' })).toBe(OVER);
  });

  it("of tokens lose no wrapped response, and leave the operator's and other tenants' alone", async () => {
    const t = await tenantWith({ maxTokens: 2 });
    const neighbour = await tenantWith({ maxTokens: 2 });
    const { token } = await t.call('token.create', {});
    expect(await t.codeOf('token.create', {})).toBe(OVER);
    expect(await t.codeOf('wrapping.wrap', wrapped)).toBe('ok');
    expect(await t.codeOf('token.renewSelf', {})).toBe('ok');
    expect(await neighbour.codeOf('token.create', {})).toBe('ok');
    expect(await v.codeOf('token.create', { policies: ['default'] })).toBe('ok');
    await t.call('token.revoke', { token });
    // A background job removes the record of a revoked token.
    v.vault.start();
    const later = () => {
      v.clock.advance(1_000);
      return t.codeOf('token.create', {});
    };
    await expect.poll(later).toBe('ok');
  });

  it('of tokens cover a login with a second factor', async () => {
    const t = await tenantWith({ maxTokens: 2 });
    const anonymous = { namespace: t.name, token: undefined };
    const user = { mount: 'userpass', user: 'ana', password: 'a long password' };
    await t.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
    await t.call('userpass.putUser', user);
    const { entityId } = await v.call('userpass.login', user, anonymous);
    const { id } = await t.call('mfa.putMethod', { name: 'app', issuer: 'Shop' });
    const { url } = await t.call('mfa.adminGenerate', { methodId: id, entityId });
    await t.call('mfa.putRule', { name: 'all', methodIds: [id], types: ['userpass'] });
    const { mfaRequestId } = await v.call('userpass.login', user, anonymous);
    const codes = { [id]: codeAt(keyIn(url), v.clock.nowMs) };
    const validate = () => v.codeOf('mfa.validate', { requestId: mfaRequestId, codes }, anonymous);
    expect(await validate()).toBe(OVER);
    await v.call('tenant.putProfile', { name: t.name, maxTokens: 3 });
    expect(await validate()).toBe('ok');
  });

  it('of leases refuse one before its account is created', async () => {
    const t = await tenantWith({ maxLeases: 1 });
    await t.call('namespace.mount', { path: 'db', type: 'accounts' });
    const give = { mount: 'db', role: 'app' };
    const first = await t.call('accounts.give', give);
    expect(await t.codeOf('accounts.give', give)).toBe(OVER);
    expect(await new AccountFolder(folder).names()).toEqual([first['username']]);
    await t.call('lease.revoke', { leaseId: String(first['leaseId']) });
    expect(await t.codeOf('accounts.give', give)).toBe('ok');
  });

  it("of watches end with the watch, and don't include the operator's", async () => {
    const t = await tenantWith({ maxWatches: 1 });
    const watch = (token: string) => watchOf(t, token);
    const [first, second, ofOperator] = [watch(t.token), watch(t.token), watch(v.rootToken)];
    await first.next();
    await expect(watch(t.token).next()).rejects.toMatchObject({ code: OVER });
    await ofOperator.next();
    expect((await t.usage())?.watches).toBe(1);
    await first.return?.();
    await second.next();
    await Promise.all([second.return?.(), ofOperator.return?.()]);
    expect((await t.usage())?.watches).toBe(0);
  });

  it("of watches include the console's long polls", async () => {
    const t = await tenantWith({ maxWatches: 1 });
    const stop = new AbortController();
    const { revision } = await t.call('kv.put', secret('a', 1));
    const payload = { mount: 'kv', path: 'a' };
    const known = { operation: 'kv.get', namespace: t.name, token: t.token, payload, revision };
    const poll = () => v.vault.untilChanged({ ...known, signal: stop.signal });
    const first = poll();
    await expect(poll()).rejects.toMatchObject({ code: OVER });
    stop.abort();
    await first;
    expect((await t.usage())?.watches).toBe(0);
  });
});

describe('the rate of requests', () => {
  const read = { mount: 'kv', path: 'absent' };

  it('limits new watches, with an allowance of their own', async () => {
    const t = await tenantWith({ maxRequestsPerSecond: 1 });
    const first = watchOf(t, t.token);
    await first.next();
    await expect(watchOf(t, t.token).next()).rejects.toMatchObject({
      code: 'request.rate-limited',
    });
    expect(await t.codeOf('kv.get', read)).toBe('kv.not-found');
    await first.return?.();
  });

  it("lets another tenant's request pass a burst, which still succeeds", async () => {
    const t = await tenantWith({ maxRequestsPerSecond: 200 });
    const other = await tenantWith({});
    const ended: string[] = [];
    const send = async (sender: typeof t) => {
      expect(await sender.codeOf('kv.get', read)).toBe('kv.not-found');
      ended.push(sender.name);
    };
    await Promise.all([send(other), ...Array.from({ length: 100 }, () => send(t)), send(other)]);
    expect(ended.lastIndexOf(other.name)).toBeLessThan(ended.length - 10);
  });

  it("finds a token's tenant, under which its long bodies wait whatever namespace they name", async () => {
    const t = await tenantWith({});
    const tenantsOf = [t.token, v.rootToken, 'invalid'].map((one) => v.vault.tenantOfToken(one));
    expect(tenantsOf).toEqual([t.name, '', undefined]);
  });

  it("counts only the tenant's own tokens, and leaves revocations an allowance of their own", async () => {
    const t = await tenantWith({ maxRequestsPerSecond: 2 });
    const other = await tenantWith({});
    for (const token of [other.token, v.rootToken, 'invalid', 'invalid', 'invalid'])
      expect(await v.codeOf('kv.get', read, { namespace: t.name, token })).not.toMatch(/rate/);
    expect(await t.codeOf('kv.get', read)).toBe('kv.not-found');
    expect(await t.codeOf('kv.get', read)).toBe('kv.not-found');
    await expect(t.call('kv.get', read)).rejects.toMatchObject({
      code: 'request.rate-limited',
      message: expect.stringContaining('max_requests_per_second=2'),
    });
    expect(await t.codeOf('policy.delete', { name: 'absent' })).toBe('ok');
    v.clock.advance(1_000);
    expect(await t.codeOf('kv.get', read)).toBe('kv.not-found');
  });

  it("includes people of the root namespace whom the tenant's group has let in", async () => {
    const t = await tenantWith({});
    await v.call('namespace.enableAuth', { path: 'people', type: 'userpass' });
    const user = { mount: 'people', user: 'ana', password: 'a long password' };
    await v.call('userpass.putUser', user);
    const { token, entityId } = await v.call('userpass.login', user, { token: undefined });
    const members = { memberEntityIds: { items: [entityId] }, policies: { items: ['all'] } };
    await t.call<string>('identity.putGroupByName', { name: 'team', ...members });
    await v.call('tenant.putProfile', { name: t.name, maxRequestsPerSecond: 1 });
    const asGuest = () => v.codeOf('kv.get', read, { namespace: t.name, token });
    expect([await asGuest(), await asGuest()]).toEqual(['kv.not-found', 'request.rate-limited']);
    expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('ok');
  });

  it('counts logins by address, so that a client without a token stops nobody else, and learns no profile', async () => {
    const t = await tenantWith({ maxRequestsPerSecond: 1 });
    const login = (remoteAddress: string) =>
      v
        .call(
          'approle.login',
          { mount: 'absent', roleId: 'a' },
          { namespace: t.name, token: undefined, remoteAddress },
        )
        .catch((error) => error);
    await login('192.0.2.1:1');
    const refusal = await login('192.0.2.1:2');
    expect(refusal.code).toBe('request.rate-limited');
    expect(JSON.stringify([refusal.message, refusal.details])).not.toContain(t.name);
    expect((await login('192.0.2.2:1')).code).not.toBe('request.rate-limited');
  });

  it('takes these operations for revocations and deletions, besides those with the capability delete', () => {
    const removals = [...allOperations().values()].filter(
      (one) => one.onlyRemoves && one.capability !== 'delete',
    );
    expect(removals.map(({ name }) => name).sort()).toMatchInlineSnapshot(`
      [
        "acme.revoke",
        "approle.destroySecretId",
        "approle.destroySecretIdAccessor",
        "approle.tidySecretIds",
        "awscredentials.sweep",
        "azurecredentials.sweep",
        "compromise.revokeTokens",
        "database.sweep",
        "deleted.purge",
        "directory.checkIn",
        "directory.forceCheckIn",
        "gcpcredentials.sweep",
        "identity.deleteEntities",
        "identity.tidyEntities",
        "kmip.deleteAttribute",
        "kmip.revoke",
        "kmip.revokeCredential",
        "kv.deleteVersions",
        "kv.destroy",
        "lease.revoke",
        "lease.revokeForce",
        "lease.revokePrefix",
        "lease.tidy",
        "leaver.end",
        "mfa.adminDestroy",
        "mfa.removeOwn",
        "namespace.lock",
        "pki.acmeRevoke",
        "pki.revoke",
        "pki.revokeDevice",
        "pki.revokeIssuer",
        "pki.revokeWithKey",
        "pki.tidy",
        "sync.removeAssociation",
        "token.revoke",
        "token.revokeOrphan",
        "token.revokeSelf",
        "token.tidy",
        "transit.trimKey",
      ]
    `);
  });
});

describe('the longest lifetime', () => {
  it('holds for tokens and leases, whatever their mounts and roles say', async () => {
    const t = await tenantWith({ maxTtlMs: HOUR_MS / 2 });
    const long = 100 * HOUR_MS;
    await t.call('namespace.tuneAuth', { path: 'token', maxTtlMs: long });
    await t.call('namespace.enableAuth', { path: 'up', type: 'userpass', maxTtlMs: long });
    await t.call('namespace.mount', { path: 'db', type: 'accounts', maxTtlMs: long });
    const user = { mount: 'up', user: 'ana', password: 'a long password' };
    await t.call('userpass.putUser', { ...user, tokenPeriodMs: long });
    const tokens = [
      await t.call('token.create', { ttlMs: long }),
      await t.call('token.create', { periodMs: long }),
      await t.call('token.create', { ttlMs: long, type: 'batch' }),
      await v.call('userpass.login', user, { namespace: t.name, token: undefined }),
      await t.call('token.renewSelf', { incrementMs: long }),
      await t.call('wrapping.wrap', wrapped),
    ];
    expect(tokens.map(({ ttlMs }) => ttlMs)).toEqual(tokens.map(() => HOUR_MS / 2));
    const lease = await t.call('accounts.give', { mount: 'db', role: 'app' });
    expect(lease['leaseTtlMs']).toBe(HOUR_MS / 2);
    await v.call('tenant.putProfile', { name: t.name, maxTtlMs: HOUR_MS / 4 });
    const renewal = { leaseId: String(lease['leaseId']), incrementMs: long };
    expect((await t.call('lease.renew', renewal)).leaseTtlMs).toBe(HOUR_MS / 4);
  });

  it('can change during a request, whose mount then still follows later changes', async () => {
    const t = await tenantWith({});
    const read = () => t.codeOf('kv.get', { mount: 'kv', path: 'absent' });
    const stop = new AbortController();
    const watch = watchOf(t, t.token, stop.signal);
    await watch.next();
    await v.call('tenant.putProfile', { name: t.name, maxTtlMs: HOUR_MS });
    await t.call('kv.put', secret('a', 1));
    // The watch looks the mount up with the previous profile.
    while ((await watch.next()).value.events.length === 0);
    stop.abort();
    await watch.return?.();
    await t.call('namespace.remount', { from: 'kv', to: 'moved' });
    expect(await read()).toBe('mount.not-found');
  });

  it('holds for certificates that name a date, but not for their CA', async () => {
    const t = await tenantWith({ maxTtlMs: HOUR_MS });
    const mount = 'pki';
    await t.call('namespace.mount', { path: mount, type: 'pki' });
    const ca = {
      mount,
      exported: 'internal',
      commonName: 'CA',
      keyType: 'ec',
      ttlMs: 500 * HOUR_MS,
    };
    const root = await t.call<string>('pki.generateRoot', ca);
    const role = { mount, name: 'web', allowAnyName: true, keyType: 'ec', maxTtlMs: 400 * HOUR_MS };
    await t.call<string>('pki.putRole', role);
    const notAfter = new Date(v.clock.wallMs() + 300 * HOUR_MS).toISOString();
    const leaf = await t.call<string>('pki.issue', {
      mount,
      role: 'web',
      commonName: 'a.example',
      notAfter,
    });
    const hoursOf = ({ certificate }: Payload) =>
      Math.round(
        (Date.parse(new X509Certificate(String(certificate)).validTo) - v.clock.wallMs()) / HOUR_MS,
      );
    expect([hoursOf(root), hoursOf(leaf)]).toEqual([500, 1]);
  });
});

it('types that the profile lacks cannot be mounted or undeleted, and existing mounts keep working', async () => {
  const t = await tenantWith({});
  await t.call('namespace.mount', { path: 'old', type: 'transit' });
  await t.call('namespace.mount', { path: 'gone', type: 'transit' });
  await t.call('namespace.unmount', { path: 'gone' });
  const types = { engineTypes: { items: ['kv'] }, authTypes: { items: [] } };
  await v.call('tenant.putProfile', { name: t.name, ...types });
  expect(await t.codeOf('namespace.mount', { path: 'new', type: 'transit' })).toBe(OVER);
  expect(await t.codeOf('namespace.enableAuth', { path: 'up', type: 'userpass' })).toBe(OVER);
  expect(await t.codeOf('deleted.undelete', { item: 'gone' })).toBe(OVER);
  expect(await t.codeOf('namespace.mount', { path: 'v1', type: 'kv1' })).toBe('ok');
  expect(await t.codeOf('namespace.tuneMount', { path: 'old', description: 'Old' })).toBe('ok');
});

describe('a profile', () => {
  it('can be read by its tenant at any depth, but not changed', async () => {
    const t = await tenantWith({ maxMounts: 5 });
    await t.call('namespace.create', { path: 'child' });
    expect(await t.call('tenant.ownProfile', {}, 'child')).toMatchObject({ maxMounts: 5 });
    expect(await t.codeOf('tenant.putProfile', { name: t.name, maxMounts: 0 })).toBe(
      'request.invalid',
    );
    expect(await t.codeOf('tenant.deleteAssignment', { name: t.name })).toBe('request.invalid');
    await t.call('namespace.lock', { path: 'child' });
    expect(await v.call('tenant.getAssignment', { name: t.name })).toMatchObject({
      profile: t.name,
    });
  });

  it('stays with a deleted tenant, and cannot be deleted while any tenant has it', async () => {
    const t = await tenantWith({ maxMounts: 1 });
    expect(await v.codeOf('tenant.deleteProfile', { name: t.name })).toBe('request.invalid');
    await v.call('namespace.delete', { path: t.name });
    expect(await v.codeOf('tenant.deleteProfile', { name: t.name })).toBe('request.invalid');
    await v.call('deleted.undelete', { item: t.name, as: 'renamed' });
    const mount = () =>
      v.codeOf('namespace.mount', { path: 'more', type: 'kv' }, { namespace: 'renamed' });
    expect(await mount()).toBe(OVER);
    await v.call('tenant.deleteAssignment', { name: 'renamed' });
    expect(await mount()).toBe('ok');
    expect(await v.codeOf('tenant.deleteProfile', { name: t.name })).toBe('ok');
  });

  it('that is the default binds new tenants only', async () => {
    await v.call('namespace.create', { path: 'before' });
    await v.call('tenant.putProfile', { name: 'usual', maxMounts: 1 });
    await v.call('tenant.putConfig', { defaultProfile: 'usual' });
    await v.call('namespace.create', { path: 'after' });
    await v.call('tenant.deleteConfig', {});
    const own = (namespace: string) => v.codeOf('tenant.ownProfile', {}, { namespace });
    expect([await own('before'), await own('after')]).toEqual(['tenant.not-found', 'ok']);
  });
});

it('usage shows the operator all tenants, the fullest first, and a tenant only itself', async () => {
  const t = await tenantWith({ maxBytes: 200_000, maxMounts: 4 });
  await t.call('kv.put', secret('a', 150_000));
  const { tenants: own, isCounting } = await t.call('tenant.usage', {});
  expect(own).toMatchObject([{ tenant: t.name, mounts: 1, maxMounts: 4, tokens: 1, leases: 0 }]);
  expect(own[0]?.bytes).toBeGreaterThan(150_000);
  expect(own[0]?.bytes).toBeLessThan(160_000);
  expect(isCounting).toBe(false);
  const unlimited = await tenantWith({});
  const all = (await v.call('tenant.usage', {})).tenants.map(({ tenant }) => tenant);
  expect(all.indexOf(t.name)).toBeLessThan(all.indexOf(unlimited.name));
  expect(all).toContain(t.name);
});
