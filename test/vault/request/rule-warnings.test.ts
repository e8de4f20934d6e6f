import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import type { RequestOf } from '../../../src/lib/wire/index.ts';
import { plugins } from '../../../src/server/plugins.ts';
import { run } from '../../cli/fake-io.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const outageMs = 3_600_000;
const stalenessMs = 5_000;
const outageLeaseGraceMs = 60_000;
const roles = (...items: string[]) => ({ outageMs, outageRoles: { items } });
let v: VaultFixture;

beforeAll(async () => {
  v = await startVault({ plugins: plugins().filter(({ type }) => type !== 'kv') });
  for (const type of ['kmip', 'database', 'rabbitmq', 'pki'])
    await v.call('namespace.mount', { path: type, type });
  for (const type of ['approle', 'userpass', 'ldap', 'emergency'])
    await v.call('namespace.enableAuth', { path: type, type });
  await v.call('namespace.enableAuth', { path: 'locking', type: 'approle' });
  await v.call('namespace.tuneAuth', { path: 'locking', lockoutFailures: 3 });
  await v.call('approle.putRole', { mount: 'approle', role: 'Shop' });
  await v.call('approle.putRole', { mount: 'approle', role: 'once', secretIdNumUses: 1 });
  await v.call('approle.putRole', { mount: 'approle', role: 'counted', tokenNumUses: 5 });
});
beforeEach(() => v.call('consistency.delete', {}));
afterAll(() => v[Symbol.asyncDispose]());

test.each<[RequestOf<'consistency.set'>, ...string[]]>([
  [{ stalenessMs }],
  [{ mount: 'secret', stalenessMs, outageMs }],
  [{ mount: 'secret', outageMs: 2_000 }, 'before a node notices'],
  [{ mount: 'secret', stalenessMs, outageMs: 4_000 }, 'below the staleness'],
  [
    { mount: 'secret', ...roles('shop'), outageLeaseGraceMs },
    'rule of an auth method',
    'no leases',
  ],
  [{ mount: 'kmip', outageMs }],
  [{ mount: 'kmip', stalenessMs }, 'staleness has no effect'],
  [{ mount: 'rabbitmq', outageMs }, 'all its requests need the leader', 'Set outage_lease_grace'],
  [{ mount: 'rabbitmq', outageMs, outageLeaseGraceMs }],
  [{ mount: 'rabbitmq', stalenessMs: 0, outageMs: 0 }],
  [{ mount: 'database', outageMs, outageLeaseGraceMs: 0 }],
  [{ mount: 'database', outageLeaseGraceMs }, 'without an outage limit'],
  [{ mount: 'pki', outageMs, outageLeaseGraceMs }, 'does not prolong certificates'],
  [{ mount: 'auth/emergency', ...roles('*') }, 'all its requests need the leader'],
  [{ mount: 'auth/approle', ...roles('SHOP') }],
  [{ mount: 'auth/approle', outageMs }, 'nobody can log in'],
  [{ mount: 'auth/approle', ...roles('shop'), outageMs: 0 }, 'need an outage limit'],
  [
    { mount: 'auth/approle', ...roles('a//b', 'once', 'counted') },
    'does not exist',
    'secret ids have',
    'tokens have',
  ],
  [{ mount: 'auth/locking', ...roles('*') }, 'lockout rule'],
  [
    { mount: 'auth/userpass', ...roles('ana'), stalenessMs },
    'staleness has no effect',
    '"ana" does not exist',
  ],
  [{ mount: 'auth/ldap', ...roles('ana') }],
  [{ ...roles('shop'), outageMs: 0 }, 'need an outage limit'],
  [{ outageTokenTtlMs: 60_000 }, 'without outage roles'],
  [
    { ...roles('shop', 'once', 'ana'), outageLeaseGraceMs },
    '"once" cannot log in at auth/approle',
    '"ana" matches no role',
    'mount kmip: it serves nothing',
  ],
])('setting and showing %j warn only of what cannot take effect', async (rule, ...expected) => {
  const { warnings } = await v.call('consistency.set', rule);
  expect(warnings).toEqual(expected.map((part): unknown => expect.stringContaining(part)));
  expect((await v.call('consistency.get')).warnings).toEqual(warnings);
});

test.each(['set --outage-roles shop', 'show'])(
  'consistency %s prints warnings, and succeeds',
  async (line) => {
    const response = await v.call('consistency.set', { outageRoles: { items: ['shop'] } });
    const answers = { 'consistency.set': { ...response }, 'consistency.get': { ...response } };
    expect(await run(['operator', 'consistency', ...line.split(' ')], answers)).toMatchObject({
      status: 0,
      err: 'Warning: Cluster: its outage roles need an outage limit\n',
    });
  },
);
