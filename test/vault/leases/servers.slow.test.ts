import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { deferred } from '../../../src/lib/index.ts';
import { quietMetrics } from '../../../src/lib/telemetry/index.ts';
import type { LeaseKind } from '../../../src/vault/index.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
let v: VaultFixture;
let folder: AccountFolder;

let overdue = 0;

beforeEach(async () => {
  const quiet = quietMetrics.gauge({ name: 'quiet', help: 'Keeps nothing' });
  vi.spyOn(quietMetrics, 'gauge').mockImplementation(({ name }) =>
    name === 'strongroom_lease_overdue'
      ? { ...quiet, set: (value) => void (overdue = value) }
      : quiet,
  );
  folder = new AccountFolder(join(temporaryFolder(), 'accounts'));
  v = await startVault({ plugins: [accounts(folder)] });
  await v.call('namespace.mount', { path: 'accounts', type: 'accounts' });
});
afterEach(async () => {
  await v[Symbol.asyncDispose]();
  vi.restoreAllMocks();
});

async function give(role: string, count: number, options: object = {}): Promise<void> {
  for (let at = 0; at < count; at++)
    await v.call('accounts.give', { mount: 'accounts', role }, options);
}

const left = async (role: string) =>
  (await folder.names()).filter((name) => name.startsWith(`${role}-`)).length;

async function turns(): Promise<void> {
  for (let turn = 0; turn < 30; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** @returns the elapsed time on the vault's clock. */
async function until(isSo: () => boolean | Promise<boolean>, stepMs = 1000): Promise<number> {
  const fromMs = v.clock.nowMs;
  for (let step = 0; step < 3000; step++) {
    await turns();
    if (await isSo()) return v.clock.nowMs - fromMs;
    v.clock.advance(stepMs);
  }
  throw new Error('It did not come to that');
}

const stuck = () => v.call('lease.listStuck');
const waiting = async () => {
  const [server] = (await stuck()).servers;
  return server?.leases ?? 0;
};

it('leases of a server that is gone cost one write each, and hold up no others', async () => {
  await give('gone', 300);
  await give('there', 20);
  folder.away.add('gone');
  v.vault.start();
  v.clock.advance(HOUR);
  await until(async () => (await left('there')) === 0);
  await until(async () => (await waiting()) === 300);
  const [server] = (await stuck()).servers;
  expect(server).toMatchObject({ mount: 'accounts', why: 'No answer from gone', leases: 300 });
  expect(await v.call('lease.count', { stuck: true })).toMatchObject({ leases: 300 });
  await until(() => overdue === 300);
  // From then on, only the server is tried, once a minute.
  const [before, triesBefore] = [v.proposals.length, folder.triesInVain];
  for (let minute = 0; minute < 60; minute++) {
    await turns();
    v.clock.advance(MINUTE);
  }
  expect(folder.triesInVain - triesBefore).toBeLessThanOrEqual(61);
  expect(v.proposals.length - before).toBeLessThanOrEqual(61);
  // The vault notices that the server is back, and removes all accounts.
  folder.away.clear();
  expect(await until(async () => (await left('gone')) === 0)).toBeLessThan(10 * MINUTE);
  await until(async () => (await waiting()) === 0);
  expect(await v.call('lease.count')).toMatchObject({ leases: 0 });
  await until(() => overdue === 0);
});

it('a server that hangs holds up neither renewals nor revocations at others', async () => {
  const leaseOf = async (role: string) =>
    String((await v.call('accounts.give', { mount: 'accounts', role }))['leaseId']);
  const [first, second, other] = [await leaseOf('slow'), await leaseOf('slow'), await leaseOf('a')];
  const hanging = deferred<void>();
  folder.slow.set('slow', hanging.promise);
  const waiting = [
    v.codeOf('lease.renew', { leaseId: first }),
    v.codeOf('lease.revoke', { leaseId: second }),
  ];
  await turns();
  expect(await v.codeOf('lease.renew', { leaseId: other })).toBe('ok');
  expect(await v.codeOf('lease.revoke', { leaseId: other })).toBe('ok');
  hanging.resolve();
  expect(await Promise.all(waiting)).toEqual(['ok', 'ok']);
});

it('a server that was tried while the clock was ahead is retried soon after the clock is corrected', async () => {
  await give('gone', 1);
  folder.away.add('gone');
  v.vault.start();
  v.clock.advance(HOUR);
  await until(async () => (await waiting()) === 1);
  v.clock.wallErrorMs = 24 * HOUR;
  const tries = folder.triesInVain;
  await until(() => folder.triesInVain > tries);
  await turns();
  v.clock.wallErrorMs = 0;
  folder.away.clear();
  expect(await until(async () => (await left('gone')) === 0)).toBeLessThan(HOUR);
});

it('another leader keeps waiting for the same servers', async () => {
  await give('gone', 40);
  folder.away.add('gone');
  v.vault.start();
  v.clock.advance(HOUR);
  await until(async () => (await waiting()) === 40);
  await v.vault.stop();
  folder.triesInVain = 0;
  v.other.start();
  for (let second = 0; second < 120; second++) {
    await turns();
    v.clock.advance(1000);
  }
  expect(folder.triesInVain).toBeLessThan(10);
  folder.away.clear();
  expect(await until(async () => (await left('gone')) === 0)).toBeLessThan(10 * MINUTE);
});

it('a waiting lease is revoked at once on request if its server is back', async () => {
  const account = await v.call('accounts.give', { mount: 'accounts', role: 'gone' });
  const leaseId = String(account['leaseId']);
  folder.away.add('gone');
  expect(await v.codeOf('lease.revoke', { leaseId })).toBe('lease.not-ended');
  expect((await stuck()).leases).toEqual([{ leaseId, why: 'No answer from gone', waits: true }]);
  expect(await v.call('lease.lookup', { leaseId })).toMatchObject({ why: 'No answer from gone' });
  folder.away.clear();
  expect(await v.codeOf('lease.revoke', { leaseId })).toBe('ok');
  expect(await left('gone')).toBe(0);
  expect((await stuck()).leases).toEqual([]);
});

it('a waiting lease can be dropped by force', async () => {
  await give('gone', 3);
  folder.away.add('gone');
  expect(await v.codeOf('lease.revokePrefix', { prefix: 'accounts' })).toBe('lease.not-ended');
  await v.call('lease.revokeForce', { prefix: 'accounts' });
  expect(await v.call('lease.count')).toMatchObject({ leases: 0 });
  expect(await waiting()).toBe(0);
});

it('the leases of an engine that is removed during an outage of its server are still revoked', async () => {
  await give('gone', 30);
  await give('there', 3);
  folder.away.add('gone');
  const { warnings } = await v.call('namespace.unmount', { path: 'accounts' });
  expect(warnings).toEqual([expect.stringContaining('could not be revoked yet')]);
  expect([await left('there'), await left('gone')]).toEqual([0, 30]);
  expect((await stuck()).leases).toHaveLength(30);
  // The path can be used for another mount, which has its own leases.
  await v.call('namespace.mount', { path: 'accounts', type: 'accounts' });
  await give('there', 1);
  v.vault.start();
  await until(async () => (await waiting()) === 30);
  folder.away.clear();
  await until(async () => (await left('gone')) === 0);
  await until(async () => (await stuck()).leases.length === 0);
  expect(await v.call('lease.count')).toMatchObject({ leases: 1 });
  // No leases of the previous mount are due any more.
  await until(async () => (await v.store.expired(v.clock.nowMs, 10)).length === 0);
});

it.each(['undelete', 'purge'])(
  'the stuck leases of a removed engine still end after its %s',
  async (action) => {
    await give('gone', 2);
    folder.away.add('gone');
    await v.call('namespace.unmount', { path: 'accounts' });
    if (action === 'purge') {
      await v.call('deleted.purge', { items: ['accounts'] });
      await v.call('namespace.mount', { path: 'accounts', type: 'accounts' });
    } else await v.call('deleted.undelete', { item: 'accounts' });
    await give('there', 1);
    v.vault.start();
    folder.away.clear();
    await until(async () => (await left('gone')) === 0);
    expect(await left('there')).toBe(1);
  },
);

it('the leftovers of a removed engine are dropped on request', async () => {
  await give('gone', 2);
  folder.away.add('gone');
  await v.call('namespace.unmount', { path: 'accounts' });
  await v.call('lease.revokeForce', { prefix: 'accounts' });
  expect((await stuck()).leases).toEqual([]);
});

it('the parent revokes the leases of a namespace that is deleted during an outage of a server', async () => {
  await v.call('namespace.create', { path: 'team' });
  const there = { namespace: 'team' };
  await v.call('namespace.mount', { path: 'accounts', type: 'accounts' }, there);
  const policy = 'path "accounts/creds/*" { capabilities = ["read"] }';
  await v.call('policy.put', { name: 'asker', policy }, there);
  const token = (await v.call('token.create', { policies: ['asker'] }, there)).token;
  await give('gone', 150, there);
  await give('gone', 2, { ...there, token });
  folder.away.add('gone');
  const { warnings } = await v.call('namespace.delete', { path: 'team' });
  expect(warnings).toHaveLength(1);
  expect(await v.codeOf('namespace.get', { path: 'team' })).toBe('namespace.not-found');
  const [first, ...more] = (await stuck()).leases;
  expect(first?.leaseId).toMatch(/^team\/accounts\/creds\/gone\//);
  expect(more).toHaveLength(151);
  folder.away.clear();
  v.vault.start();
  await until(async () => (await left('gone')) === 0);
  await until(async () => (await stuck()).leases.length === 0);
});

it("a deleted tenant's lease is revoked under its own networks and the last ones of the profile", async () => {
  const engine = accounts(folder);
  const revoke = vi.spyOn(engine.leases?.['account'] as LeaseKind, 'revoke');
  await v[Symbol.asyncDispose]();
  v = await startVault({ plugins: [engine] });
  const limit = (network: string) =>
    v.call('tenant.putProfile', { name: 'own', networks: { items: [network] } });
  await v.call('namespace.create', { path: 'team' });
  await limit('10.0.0.1');
  await v.call('tenant.putAssignment', { name: 'team', profile: 'own' });
  await v.call('namespace.mount', { path: 'accounts', type: 'accounts' }, { namespace: 'team' });
  await give('gone', 1, { namespace: 'team' });
  await limit('10.0.0.2');
  folder.away.add('gone');
  await v.call('namespace.delete', { path: 'team' });
  folder.away.clear();
  v.vault.start();
  await until(async () => (await left('gone')) === 0);
  const reach = revoke.mock.lastCall?.[0].mount.egress.reachOfCloud([]);
  const addresses = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
  expect(addresses.filter((one) => reach?.allows(one))).toEqual(['10.0.0.1', '10.0.0.2']);
});

it('a namespace with children is not deleted, and keeps all its leases', async () => {
  await v.call('namespace.create', { path: 'team' });
  await v.call('namespace.create', { path: 'team/a' });
  const there = { namespace: 'team' };
  await v.call('namespace.mount', { path: 'accounts', type: 'accounts' }, there);
  await give('app', 1, there);
  expect(await v.codeOf('namespace.delete', { path: 'team' })).toBe('namespace.not-empty');
  expect(await left('app')).toBe(1);
});
