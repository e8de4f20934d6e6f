import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { approle } from '../../../src/plugins/auth/index.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

let v: VaultFixture;
let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'strongroom-accounts-'));
  v = await startVault({ plugins: [accounts(new AccountFolder(folder)), approle()] });
  await v.call('namespace.mount', { path: 'db', type: 'accounts' });
  await v.call('namespace.mount', { path: 'other', type: 'accounts' });
  // Nobody is refused before the store has read all existing keys.
  while (v.store.countedFolders() === undefined) {
    v.clock.advance(10);
    await new Promise((resolve) => setImmediate(resolve));
  }
});
afterAll(async () => {
  await v[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

const give = (mount: string, role = 'app') => v.codeOf('accounts.give', { mount, role });
const put = (name: string, path: string, max: number) =>
  v.call('cluster.putLeaseQuota', { name, path, max });
const drop = (name: string) => v.call('cluster.deleteLeaseQuota', { name });

it('leases of a mount are refused past its quota, until one ends, and no others are', async () => {
  await put('db', 'db', 2);
  const first = await v.call('accounts.give', { mount: 'db', role: 'app' });
  expect(await give('db')).toBe('ok');
  expect(await give('db')).toBe('cluster.too-many-leases');
  expect(await give('other')).toBe('ok');
  expect(await v.codeOf('token.create', { policies: ['default'] })).toBe('ok');
  await v.call('lease.revoke', { leaseId: String(first['leaseId']) });
  expect(await give('db')).toBe('ok');
  expect(await give('db')).toBe('cluster.too-many-leases');
});

it('a quota of a path counts the leases there, which then do not count for its mount', async () => {
  await put('db-ci', 'db/creds/ci*', 1);
  expect(await give('db', 'ci-1')).toBe('ok');
  expect(await give('db', 'ci-2')).toBe('cluster.too-many-leases');
  await drop('db-ci');
});

it('quotas of leases and of rates follow their mount to where it is moved', async () => {
  await v.call('cluster.putRateQuota', { name: 'slow', path: 'db/creds/app', rate: '100' });
  await v.call('namespace.remount', { from: 'db', to: 'databases/main' });
  expect(await give('databases/main')).toBe('cluster.too-many-leases');
  expect(await v.call('cluster.getLeaseQuota', { name: 'db' })).toMatchObject({
    path: 'databases/main/',
    max: 2,
  });
  expect(await v.call('cluster.getRateQuota', { name: 'slow' })).toMatchObject({
    path: 'databases/main/creds/app',
  });
});

it('tokens count in the namespace in which they are created', async () => {
  await v.call('namespace.create', { path: 'team' });
  await put('team', 'team', 1);
  const make = () => v.codeOf('token.create', { policies: ['default'] }, { namespace: 'team' });
  expect(await make()).toBe('ok');
  expect(await make()).toBe('cluster.too-many-leases');
  expect(await v.codeOf('token.create', { policies: ['default'] })).toBe('ok');
});

it('concurrent requests never exceed a quota of leases', async () => {
  await v.call('namespace.create', { path: 'crowd' });
  await put('crowd', 'crowd', 5);
  const make = () => v.codeOf('token.create', { policies: ['default'] }, { namespace: 'crowd' });
  const codes = await Promise.all(Array.from({ length: 40 }, make));
  expect(codes.filter((code) => code === 'ok')).toHaveLength(5);
  expect(new Set(codes)).toEqual(new Set(['ok', 'cluster.too-many-leases']));
});

it('a request that comes back to the node, which leads by now, is counted once', async () => {
  await v.call('namespace.create', { path: 'heir' });
  await put('heir', 'heir', 2);
  const make = () => v.codeOf('token.create', { policies: ['default'] }, { namespace: 'heir' });
  v.set.leader = false;
  v.set.forward = (request) => {
    v.set.leader = true;
    return v.vault.handle(request);
  };
  expect([await make(), await make(), await make()]).toEqual([
    'ok',
    'ok',
    'cluster.too-many-leases',
  ]);
  v.set.forward = undefined;
});

it('logins are counted by their role, and not for the auth method a second time', async () => {
  await v.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  const logins: Record<string, () => Promise<Record<string, unknown>>> = {};
  for (const role of ['web', 'batch']) {
    await v.call('approle.putRole', {
      mount: 'approle',
      role,
      bindSecretId: false,
      secretIdBoundCidrs: { items: ['192.0.2.0/24'] },
    });
    const { roleId } = await v.call('approle.getRoleId', { mount: 'approle', role });
    logins[role] = () => v.call('approle.login', { mount: 'approle', roleId });
  }
  const login = async (role: string) => {
    try {
      return (await logins[role]?.())?.['accessor'];
    } catch (error) {
      return (error as { readonly code: string }).code;
    }
  };
  await put('approle', 'auth/approle', 2);
  const web = { name: 'web', path: 'auth/approle', role: 'Web', max: 1 };
  await v.call('cluster.putLeaseQuota', web);
  expect(await v.call('cluster.getLeaseQuota', { name: 'web' })).toMatchObject({ role: 'web' });
  const accessor = await login('web');
  expect(await login('web')).toBe('cluster.too-many-leases');
  const others = [await login('batch'), await login('batch'), await login('batch')];
  expect(others.map((one) => one === 'cluster.too-many-leases')).toEqual([false, false, true]);
  await v.call('token.revoke', { accessor: String(accessor) });
  v.vault.start();
  let again = await login('web');
  for (; again === 'cluster.too-many-leases'; again = await login('web')) {
    v.clock.advance(1_000);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(await login('web')).toBe('cluster.too-many-leases');
  await v.call('cluster.putRateQuota', {
    name: 'w',
    path: 'auth/approle',
    role: 'batch',
    rate: '1',
  });
  await drop('approle');
  await login('batch');
  expect(await login('batch')).toBe('request.rate-limited');
  expect(await login('web')).toBe('cluster.too-many-leases');
  expect(await v.codeOf('cluster.putLeaseQuota', { ...web, path: 'other' })).toBe(
    'request.invalid',
  );
  for (const name of ['web']) await drop(name);
  await v.call('cluster.deleteRateQuota', { name: 'w' });
});

it('a new vault has a global quota, which can be changed', async () => {
  expect((await v.call('cluster.listLeaseQuotas')).names).toContain('default');
  await put('default', '', 1);
  expect(await give('other')).toBe('cluster.too-many-leases');
  await drop('default');
  expect(await give('other')).toBe('ok');
});
