import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { sshEngine } from '../../../src/plugins/engines/index.ts';
import { RegionLinks } from '../../../src/replication/regions/region-links.ts';
import { systemArea, systemKind } from '../../../src/vault/records/record-areas.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const CUT_OFF = { silentMs: Number.POSITIVE_INFINITY, connectedMs: undefined };
const STEADY = { silentMs: 0, connectedMs: Number.POSITIVE_INFINITY };
let v: VaultFixture;
let folder: AccountFolder;

beforeEach(async () => {
  folder = new AccountFolder(join(temporaryFolder(), 'accounts'));
  v = await startVault({ plugins: [accounts(folder), sshEngine({} as never)] });
  for (const path of ['accounts', 'strict'])
    await v.call('namespace.mount', { path, type: 'accounts' });
  await v.call('consistency.set', { outageMs: 5 * HOUR });
  await v.call('consistency.set', { mount: 'accounts', outageLeaseGraceMs: 10 * MINUTE });
  await v.call('policy.put', {
    name: 'app',
    policy: 'path "*" { capabilities = ["create", "read", "update"] }',
  });
  v.set.linkTo = (region) => (region === 'west' ? CUT_OFF : STEADY);
  v.vault.start();
});
afterEach(() => v[Symbol.asyncDispose]());

const newToken = (ttlMs: number, token = v.rootToken) =>
  v.call('token.create', { policies: ['app'], ttlMs }, { token });

async function issue({ token = v.rootToken, region = 'west', mount = 'accounts' } = {}) {
  const { leaseId } = await v.call('accounts.give', { mount, role: region }, { token, region });
  return { leaseId: String(leaseId) };
}

/** Lets time pass, and waits until the leader has handled all that is due. @returns the number of accounts. */
async function accountsAfter(ms: number): Promise<number> {
  const { store } = v.other.features.core.backend;
  v.clock.advance(ms);
  await vi.waitFor(async () => {
    v.clock.advance(500);
    expect(await store.expired(v.clock.wallMs() - 499, 1, {})).toEqual([]);
  });
  return (await folder.names()).length;
}

function heal(): void {
  const atMs = v.clock.monotonicMs();
  v.set.linkTo = () => ({ silentMs: 0, connectedMs: v.clock.monotonicMs() - atMs });
}

test('only leases of the cut-off region and the chosen mount wait, until the grace after healing', async () => {
  const lease = await issue();
  await issue({ region: 'east' });
  await issue({ mount: 'strict' });
  expect(await accountsAfter(2 * HOUR)).toBe(1);
  expect(await v.call('lease.lookup', lease)).toMatchObject({
    ttlMs: 0,
    renewable: false,
    why: 'It has expired, but waits for region west',
  });
  await accountsAfter(5 * MINUTE);
  heal();
  expect(await v.codeOf('lease.renew', lease)).toBe('lease.not-found');
  expect(await accountsAfter(8 * MINUTE)).toBe(1);
  expect(await accountsAfter(2 * MINUTE)).toBe(0);
});

test('a lease that expires in the first seconds of a cut waits, too', async () => {
  await issue();
  const cutAtMs = v.clock.wallMs() + HOUR - 1_000;
  v.set.linkTo = () => ({ ...STEADY, silentMs: v.clock.wallMs() - cutAtMs });
  expect(await accountsAfter(HOUR)).toBe(1);
});

test("only its holder's renewal moves a lease to another region", async () => {
  const { token } = await newToken(9 * HOUR);
  const lease = await issue({ token, region: 'east' });
  await v.call('lease.renew', lease, { token, region: 'west' });
  await v.call('lease.renew', lease, { region: 'east' });
  expect(await accountsAfter(2 * HOUR)).toBe(1);
});

test("another batch token without a parent doesn't move a lease", async () => {
  const batch = { policies: ['app'], type: 'batch', noParent: true, ttlMs: 9 * HOUR };
  const lease = await issue(await v.call('token.create', batch));
  const { token } = await v.call('token.create', batch);
  await v.call('lease.renew', lease, { token, region: 'east' });
  expect(await accountsAfter(2 * HOUR)).toBe(1);
});

test("credentials with a fixed expiry don't wait", async () => {
  const role = { mount: 'ssh', role: 'otp' };
  await v.call('namespace.mount', { path: 'ssh', type: 'ssh' });
  await v.call('consistency.set', { mount: 'ssh', outageLeaseGraceMs: 10 * MINUTE });
  await v.call('ssh.putRole', {
    ...role,
    keyType: 'otp',
    defaultUser: 'root',
    cidrList: '127.0.0.0/8',
  });
  const { token } = await newToken(MINUTE);
  const { leaseId } = await v.call(
    'ssh.createPassword',
    { ...role, ip: '127.0.0.1' },
    { token, region: 'west' },
  );
  await accountsAfter(2 * MINUTE);
  expect(await v.codeOf('lease.lookup', { leaseId })).toBe('lease.not-found');
});

test('the leases of an expired tree of tokens wait at most for the outage limit, and nothing is left', async () => {
  const { token } = await newToken(MINUTE);
  await issue({ token, mount: 'strict' });
  await issue({ token, region: 'east' });
  // Both children and leases need several steps.
  for (let count = 0; count < 66; count++) {
    await issue({ token });
    await issue(await newToken(HOUR, token));
  }
  expect(await accountsAfter(10 * MINUTE)).toBe(132);
  expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('auth.permission-denied');
  expect(await accountsAfter(4 * HOUR)).toBe(132);
  expect(await accountsAfter(51 * MINUTE)).toBe(0);
  const { storage, namespaces } = v.other.features.core;
  using view = storage.view();
  const count = (kind: Parameters<typeof systemArea>[1]) =>
    view.count(systemArea(namespaces.find('').uuid, kind), []);
  expect(
    await Promise.all([systemKind.token, systemKind.child, systemKind.ofToken].map(count)),
  ).toEqual([1, 0, 0]);
});

type Held = Record<'leaseId' | 'token' | 'accessor' | 'parent' | 'ancestor', string>;

test.each<[string, (held: Held) => Promise<unknown>]>([
  ['the lease', ({ leaseId }) => v.call('lease.revoke', { leaseId, inBackground: true })],
  ['its prefix', () => v.call('lease.revokePrefix', { prefix: 'accounts', inBackground: true })],
  ['its token', ({ token }) => v.call('token.revoke', { token })],
  ["its token's accessor", ({ accessor }) => v.call('token.revoke', { accessor })],
  ["its token's prefix", () => v.call('lease.revokePrefix', { prefix: 'auth/token/create' })],
  ['an expired parent', ({ parent }) => v.call('token.revokeOrphan', { token: parent })],
  ['a valid ancestor', ({ ancestor }) => v.call('token.revoke', { token: ancestor })],
])('revoking %s ends a waiting lease at once', async (_, revoke) => {
  const { token: ancestor } = await newToken(9 * HOUR);
  const { token: parent } = await newToken(MINUTE, ancestor);
  const child = await newToken(HOUR, parent);
  const lease = await issue(child);
  expect(await accountsAfter(10 * MINUTE)).toBe(1);
  await revoke({ ...child, ...lease, parent, ancestor });
  expect(await accountsAfter(0)).toBe(0);
});

test.each<[string, () => unknown]>([
  ['rule', () => v.call('consistency.delete', {})],
  ['grace', () => v.call('consistency.set', { mount: 'accounts', outageLeaseGraceMs: 0 })],
  ['region', () => Object.assign(v.set, { linkTo: () => undefined })],
])('removing the %s ends the wait within three minutes', async (_, remove) => {
  await issue();
  expect(await accountsAfter(HOUR)).toBe(1);
  await remove();
  expect(await accountsAfter(3 * MINUTE)).toBe(0);
});

test("a silence and a new leader count as healing, but the first rule doesn't", () => {
  const links = new RegionLinks(v.clock);
  const connectedAfter = (ms: number) => {
    v.clock.advance(ms);
    links.confirm('west');
    return links.to('west').connectedMs;
  };
  links.reset({ isServing: true });
  expect([1_000, 5_001, 2_000].map(connectedAfter)).toEqual([Number.POSITIVE_INFINITY, 0, 2_000]);
  expect(links.to('north')).toEqual(CUT_OFF);
  links.reset({ isServing: false });
  expect(connectedAfter(1_000)).toBe(0);
});
