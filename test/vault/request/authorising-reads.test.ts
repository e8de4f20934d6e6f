/** An unchecked leader has a cross-check confirm the records that a write lists, and those that were read to authorise it. */
import { expect, onTestFinished, test } from 'vitest';
import { isInMount, namespaceOfKey } from '../../../src/barrier/index.ts';
import { hex } from '../../../src/lib/index.ts';
import { approle, userpass } from '../../../src/plugins/auth/index.ts';
import { SYSTEM_MOUNT } from '../../../src/vault/index.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';
import { inRole, servedVault } from '../../plugins/engines/kmip/served-vault.ts';
import { creation } from '../../plugins/engines/kmip/wire-client.ts';

type Step = () => Promise<unknown>;

/** Returns the keys in mounts that a withdrawal changes, and that a cross-check would have compared for the request. */
async function crossChecked(v: VaultFixture, request: Step, withdraw: Step): Promise<string[]> {
  const confirmed = new Set<string>();
  v.store.onRead = (key, authorises) => void (authorises && confirmed.add(hex(key)));
  v.proposals.length = 0;
  await request();
  v.store.onRead = undefined;
  for (const { key } of v.proposals.splice(0).flatMap(({ reads }) => reads))
    confirmed.add(hex(key));
  await withdraw();
  return v.proposals
    .flatMap(({ writes }) => writes)
    .flatMap((write) => ('key' in write ? [write.key] : []))
    .filter((key) => namespaceOfKey(key) !== undefined && !isInMount(key, SYSTEM_MOUNT))
    .map((key) => hex(key))
    .filter((key) => confirmed.has(key));
}

async function vaultWith(type: string): Promise<VaultFixture> {
  const v = await startVault({ plugins: [approle(), userpass()] });
  onTestFinished(() => v[Symbol.asyncDispose]());
  await v.call('namespace.enableAuth', { path: type, type });
  return v;
}

test('the user behind a batch token needs a cross-check', async () => {
  const v = await vaultWith('userpass');
  const user = { mount: 'userpass', user: 'ana' };
  const password = 'a long enough password';
  await v.call('policy.put', { name: 'all', policy: 'path "*" { capabilities = ["create"] }' });
  const settings = { tokenType: 'batch', tokenPolicies: { items: ['all'] } };
  await v.call('userpass.putUser', { ...user, ...settings, password });
  const { token } = await v.call('userpass.login', { ...user, password });
  const write = () => v.call('kv.put', { mount: 'secret', path: 'db', data: json({}) }, { token });
  expect(await crossChecked(v, write, () => v.call('userpass.deleteUser', user))).not.toEqual([]);
});

test('the role behind the renewal of a token needs a cross-check', async () => {
  const v = await vaultWith('approle');
  const role = { mount: 'approle', role: 'app' };
  await v.call('approle.putRole', role);
  const { roleId } = await v.call('approle.getRoleId', role);
  const { secretId } = await v.call('approle.createSecretId', role);
  const { token } = await v.call('approle.login', { mount: 'approle', roleId, secretId });
  const renew = () => v.call('token.renewSelf', {}, { token });
  expect(await crossChecked(v, renew, () => v.call('approle.deleteRole', role))).not.toEqual([]);
});

test('the certificate of a KMIP client needs a cross-check', async () => {
  const { v, client, credential } = await servedVault();
  const { certificate } = credential;
  const revoke = () => v.call('kmip.revokeCredential', { ...inRole, certificate });
  expect(await crossChecked(v, () => client.batch([creation()]), revoke)).not.toEqual([]);
});
