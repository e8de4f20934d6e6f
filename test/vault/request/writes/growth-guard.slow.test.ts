import { afterEach, beforeEach, expect, it } from 'vitest';
import { approle } from '../../../../src/plugins/auth/index.ts';
import { pkiEngine, transitEngine } from '../../../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../../../src/vault/index.ts';
import { tenant, tenantOf } from '../../../harness/tenant-of.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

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
  v = await startVault({
    plugins: [approle(), pkiEngine(managedKeys(noHsms)), transitEngine(managedKeys(noHsms))],
  });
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

it("a tenant's logins are limited only once space is critical, and don't stop those of the root namespace", async () => {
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
  v.set.isDiskCritical = true;
  expect(await ofTenant()).toBe('ok');
  await untilRefused(ofTenant);
  expect(await ofOperator()).toBe('ok');
  v.set.isDiskCritical = false;
  expect(await ofTenant()).toBe('ok');
});

it.each([
  { bytes: 310_000, isDiskCritical: false },
  { bytes: 4_000, isDiskCritical: true },
])('rewriting a policy of $bytes bytes cannot fill the log', async ({ bytes, isDiskCritical }) => {
  const rewrite = (at: number) => put('same', `# ${String(at).padEnd(bytes, '.')}\n${DENY}`);
  await rewrite(-1);
  Object.assign(v.set, { hasRoom: false, isDiskCritical });
  const { revision } = await v.call('policy.put', { name: 'other', policy: DENY }, asTenant);
  await untilRefused(rewrite);
  const deleted = await v.call('policy.delete', { name: 'same' }, asTenant);
  expect((deleted.revision - revision) * bytes).toBeLessThan(5_000_000);
});

it('revoking large certificates that were never stored has a budget of its own', async () => {
  const mount = 'pki';
  await v.call('namespace.mount', { path: mount, type: 'pki' }, asTenant);
  const ca = { mount, exported: 'internal', commonName: 'CA', keyType: 'ec' };
  await v.call('pki.generateRoot', ca, asTenant);
  const role = { mount, name: 'any' };
  await v.call(
    'pki.putRole',
    { ...role, allowAnyName: true, noStore: true, keyType: 'ec' },
    asTenant,
  );
  const altNames = Array.from({ length: 100 }, (_, at) => `${'label.'.repeat(38)}n${at}`);
  const wanted = { mount, role: 'any', commonName: 'web', altNames, ttlMs: 60_000 };
  const issued = await Promise.all(
    Array.from({ length: 45 }, () => v.call('pki.issue', wanted, asTenant)),
  );
  v.set.hasRoom = false;
  await untilRefused((at) =>
    v.codeOf('pki.revoke', { mount, certificate: issued[at]?.certificate }, asTenant),
  );
  expect(await v.codeOf('pki.rotateCrl', { mount }, asTenant)).toBe('ok');
  expect(await put('small', DENY)).toBe('ok');
});
