import { expect, it } from 'vitest';
import { json, startVault } from '../../../harness/vault.ts';

/** Add each new operation here if it stores no additional data. */
const goOn = [
  'kv.delete',
  'kv.deleteLinkPermissions',
  'kv.deleteMetadata',
  'kv.deleteRotation',
  'kv.deleteVersions',
  'kv.destroy',
  'kv.putConfig',
  // A leaked value must be replaceable even if the disk is full.
  'kv.runRotation',
  'kv.takeBackRotation',
  'kv.undelete',
  'kv.withdrawLink',
  'namespace.delete',
  'namespace.disableAuth',
  'namespace.lock',
  'namespace.reloadPlugins',
  'namespace.remount',
  'namespace.tuneAuth',
  'namespace.tuneMount',
  'namespace.unlock',
  'namespace.unmount',
  'policy.delete',
  'policy.deletePassword',
  'policy.put',
  'token.deleteRole',
  'token.renew',
  'token.renewSelf',
  'token.revoke',
  'token.revokeOrphan',
  'token.revokeSelf',
  'token.tidy',
];

it('only writes that add data are refused while there is no space', async () => {
  await using v = await startVault();
  const writing = [...v.vault.operations.values()].filter(({ effect }) => effect === 'write');
  const stored = writing
    .map(({ name }) => name)
    .filter((name) => /^(?:kv|token|policy|namespace)\./.test(name));
  expect(stored.filter((name) => !v.vault.operations.get(name)?.addsData).sort()).toEqual(goOn);

  const secret = { mount: 'secret', path: 'a' };
  const requestId = new Uint8Array(16).fill(7);
  const written = await v.call('kv.put', { ...secret, data: json({}) }, { requestId });
  v.set.hasRoom = false;
  expect(await v.codeOf('kv.put', { ...secret, data: json({}) })).toBe('store.disk-full');
  // The secret was already written, so the answer adds no data.
  expect(await v.call('kv.put', { ...secret, data: json({}) }, { requestId })).toEqual(written);
  expect(await v.codeOf('kv.get', secret)).toBe('ok');
  expect(await v.codeOf('kv.deleteMetadata', secret)).toBe('ok');
});
