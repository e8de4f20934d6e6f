import { afterEach, beforeEach, expect, test } from 'vitest';
import { pkiEngine } from '../../../../src/plugins/engines/index.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const mount = 'pki';
const deletion = ['policy.delete', { name: 'new' }] as const;
const issuance = ['pki.issue', { mount, role: 'any', commonName: 'web', ttlMs: 60_000 }] as const;

let v: VaultFixture;
beforeEach(async () => {
  v = await startVault({ plugins: [pkiEngine()] });
  await v.call('namespace.mount', { path: mount, type: 'pki' });
  await v.call('pki.generateRoot', {
    mount,
    exported: 'internal',
    commonName: 'CA',
    keyType: 'ec',
  });
  await v.call('pki.putRole', {
    mount,
    name: 'any',
    allowAnyName: true,
    noStore: true,
    keyType: 'ec',
  });
});
afterEach(() => v[Symbol.asyncDispose]());

test.each([
  deletion,
  issuance,
  ['pki.deleteRole', { mount, name: 'new' }],
  ['lease.revoke', { leaseId: 'pki/issue/any/new' }],
  ['lease.revokePrefix', { prefix: 'pki/issue' }],
  ['cluster.withdrawJoinToken', { id: '0'.repeat(32) }],
  ['lease.revokeForce', { prefix: 'pki/issue' }],
] as const)('%s needs a majority although it stores nothing', async (operation, payload) => {
  expect(await v.codeOf(operation, payload)).toBe('ok');
  v.set.cutOff = true;
  expect(await v.codeOf(operation, payload)).toBe('replication.stale');
});

test.each([deletion, issuance])(
  '%s goes to the new leader if this one turns out to be replaced',
  async (operation, payload) => {
    v.set.onFreshen = () => {
      v.set.leader = false;
    };
    expect(await v.call(operation, payload)).toEqual({ forwarded: true });
  },
);

test('a write that has committed needs no further round trip', async () => {
  let proofs = 0;
  v.set.onFreshen = () => proofs++;
  await v.call('pki.putRole', { mount, name: 'any', allowAnyName: true, keyType: 'ec' });
  expect(proofs).toBe(0);
});
