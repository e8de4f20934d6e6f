import { afterEach, beforeEach, expect, it } from 'vitest';
import { approle } from '../../../src/plugins/auth/index.ts';
import { transitEngine } from '../../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../../src/vault/index.ts';
import { tenant, tenantOf } from '../../harness/tenant-of.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const FULL = 'store.disk-full';
const DENY = 'path "transit/*" { capabilities = ["deny"] }';
let v: VaultFixture;
let asTenant: { readonly namespace: string; readonly token: string };

const policyOf = (paths: number) =>
  Array.from({ length: paths }, (_, at) => `path "a/${at}" { capabilities = ["read"] }\n`).join('');
const put = (name: string, policy: string, as: object = asTenant) =>
  v.codeOf('policy.put', { name, policy }, as);

/** Repeats a request until the disk guard refuses it. */
async function untilRefused(request: (at: number) => Promise<string>): Promise<void> {
  let code = 'ok';
  for (let at = 0; at < 5_000 && code === 'ok'; at++) code = await request(at);
  expect(code).toBe(FULL);
}

async function useUpBudget(as: object = asTenant): Promise<void> {
  for (const paths of [50, 1])
    await untilRefused((at) => put(`p-${paths}-${at}`, policyOf(paths), as));
}

beforeEach(async () => {
  v = await startVault({ plugins: [approle(), transitEngine(managedKeys(noHsms))] });
  asTenant = { ...tenant, token: await tenantOf(v, [['transit', 'transit']]) };
  await put('large', policyOf(2_000));
});
afterEach(() => v[Symbol.asyncDispose]());

it('a nearly full disk takes no large policy from anybody, but one more rule', async () => {
  v.set.hasRoom = false;
  for (const as of [asTenant, tenant]) {
    expect(await put('new', policyOf(2_000), as)).toBe(FULL);
    expect(await put('large', policyOf(3_000), as)).toBe(FULL);
  }
  expect(await put('large', policyOf(2_000) + DENY)).toBe('ok');
  const { versions } = await v.call('policy.history', { name: 'large' }, asTenant);
  expect(versions.at(-1)).toMatchObject({ version: 2, policy: policyOf(2_000) + DENY });
});

it('a tenant that has used up its budget can still take access away', async () => {
  const { token } = await v.call('token.create', { policies: ['all'], ttlMs: 60_000 }, asTenant);
  v.set.hasRoom = false;
  await useUpBudget();
  expect(await put('large', policyOf(1_999))).toBe('ok');
  expect(await v.codeOf('policy.delete', { name: 'large' }, asTenant)).toBe('ok');
  expect(await v.codeOf('token.renewSelf', {}, { ...tenant, token })).toBe('ok');
  expect(await v.codeOf('token.revoke', { token }, asTenant)).toBe('ok');
});

it("a tenant uses up neither the operator's budget nor that of the next time", async () => {
  const token = await v.tokenWith('path "*" { capabilities = ["create", "update", "sudo"] }');
  v.set.hasRoom = false;
  await useUpBudget();
  expect(await put('first', policyOf(50), { ...tenant, token })).toBe('ok');
  await useUpBudget({ token });
  expect(await put('second', policyOf(50), tenant)).toBe('ok');
  v.set.hasRoom = true;
  expect(await put('third', policyOf(2_000))).toBe('ok');
  v.set.hasRoom = false;
  expect(await put('fourth', policyOf(50))).toBe('ok');
});

it('keys that an encryption creates, and the tuning of mounts, count for the same budget', async () => {
  const encrypt = (at: number) =>
    v.codeOf(
      'transit.encrypt',
      { mount: 'transit', name: `k${at}`, plaintext: Uint8Array.of(1) },
      asTenant,
    );
  await encrypt(0);
  v.set.hasRoom = false;
  await useUpBudget();
  await untilRefused(encrypt);
  expect(await encrypt(0)).toBe('ok');
  const tuning = { path: 'transit', description: 'a'.repeat(512) };
  expect(await v.codeOf('namespace.tuneMount', tuning, asTenant)).toBe(FULL);
});

it("a tenant's logins have their own budget, and don't stop those of the root namespace", async () => {
  const loginTo = async (as: object) => {
    const role = { mount: 'approle', role: 'app' };
    await v.call('namespace.enableAuth', { path: 'approle', type: 'approle' }, as);
    await v.call('approle.putRole', role, as);
    const { roleId } = await v.call('approle.getRoleId', role, as);
    const { secretId } = await v.call('approle.createSecretId', role, as);
    return () =>
      v.codeOf(
        'approle.login',
        { mount: 'approle', roleId, secretId },
        { ...as, token: undefined },
      );
  };
  const ofTenant = await loginTo(asTenant);
  const ofOperator = await loginTo({});
  v.set.hasRoom = false;
  await useUpBudget();
  expect(await ofTenant()).toBe('ok');
  await untilRefused(ofTenant);
  expect(await ofOperator()).toBe('ok');
});
