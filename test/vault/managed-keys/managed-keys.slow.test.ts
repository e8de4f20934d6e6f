import { createPublicKey, verify } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it, test } from 'vitest';
import { managedKeyPlugin, managedKeys, noHsms } from '../../../src/vault/index.ts';
import { ConfiguredHsm, newManagedKey } from '../../harness/managed-keys.ts';
import { signer } from '../../harness/signer.ts';
import { PIN, softHsmInstalled } from '../../harness/softhsm.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

test('no request reaches an HSM that the configuration of the node does not name', async () => {
  await using node = await startVault({ plugins: [managedKeyPlugin(noHsms)] });
  const asked = { name: 'k', library: '/tmp/any.so', keyLabel: 'k' };
  expect(await node.codeOf('hsm.putKey', asked)).toBe('request.invalid');
  expect(await node.codeOf('hsm.getKey', { name: 'k' })).toBe('hsm.key-not-found');
  expect((await node.call('hsm.listKeys')).keys).toEqual([]);
});

describe.skipIf(!softHsmInstalled)('a managed key', () => {
  let hsm: ConfiguredHsm;
  let node: VaultFixture;

  beforeAll(async () => {
    hsm = await ConfiguredHsm.start();
    node = await startVault({
      plugins: [managedKeyPlugin(hsm.keys), signer(managedKeys(hsm.keys))],
    });
    await node.call('namespace.mount', { path: 'signer', type: 'signer' });
  });
  afterAll(async () => {
    await node?.[Symbol.asyncDispose]();
    await hsm?.[Symbol.asyncDispose]();
  });

  const made = (name: string, more: object = {}) =>
    newManagedKey(name, { anyMount: false, ...more });

  it('is created in the HSM, signs there, and is shown without a PIN', async () => {
    const { warnings } = await node.call('hsm.putKey', made('Root', { pin: PIN, slot: '7' }));
    expect(warnings).toHaveLength(2);
    await node.call('hsm.testKey', { name: 'root' });
    const shown = await node.call('hsm.getKey', { name: 'root' });
    expect(shown).toMatchObject({
      name: 'root',
      library: 'hsm',
      tokenLabel: 'keys',
      curve: 'P256',
    });
    expect(JSON.stringify([shown, node.audit])).not.toContain(PIN);
    expect((await node.call('hsm.listKeys')).keys).toContain('root');
  });

  /** Signs with the key in an engine's mount, and verifies the signature with the returned public key. */
  async function isSigned(key: unknown): Promise<boolean> {
    const input = Buffer.from('a message');
    const { signature, publicKey } = await node.call('signer.sign', {
      mount: 'signer',
      key,
      input,
    });
    const spki = {
      key: Buffer.from(publicKey as Uint8Array),
      format: 'der',
      type: 'spki',
    } as const;
    return verify('sha256', input, createPublicKey(spki), signature as Uint8Array);
  }

  it('is used by the permitted mounts, under its name and its id', async () => {
    await node.call('hsm.putKey', made('ours'));
    await node.call('hsm.putKey', made('all', { anyMount: true }));
    const { id } = await node.call('hsm.getKey', { name: 'all' });
    expect(await isSigned('ALL')).toBe(true);
    expect(await isSigned(id)).toBe(true);
    await expect(isSigned('ours')).rejects.toMatchObject({ code: 'hsm.key-not-allowed' });
    await expect(isSigned('other')).rejects.toMatchObject({ code: 'hsm.key-not-found' });
  });

  it('is used by a mount that names it, and cannot be deleted while one does', async () => {
    await node.call('hsm.putKey', made('named'));
    const tune = (items: readonly string[]) =>
      node.call('namespace.tuneMount', { path: 'signer', allowedManagedKeys: { items } });
    await tune(['Named']);
    expect(await isSigned('named')).toBe(true);
    expect(await node.codeOf('hsm.deleteKey', { name: 'named' })).toBe('request.invalid');
    await tune([]);
    await node.call('hsm.deleteKey', { name: 'named' });
  });

  it('is used by a tenant only while its profile lists it, even if it is for any mount', async () => {
    const inside = { namespace: 'team' };
    const list = (...items: readonly string[]) =>
      node.call('tenant.putProfile', { name: 'team', hsmKeys: { items } });
    await node.call('hsm.putKey', made('listed', { anyMount: true }));
    const { id } = await node.call('hsm.getKey', { name: 'listed' });
    await node.call('namespace.create', { path: 'team' });
    await node.call('namespace.mount', { path: 'signer', type: 'signer' }, inside);
    const sign = (key: unknown) =>
      node.codeOf('signer.sign', { mount: 'signer', key, input: Buffer.from('a') }, inside);
    await list('Listed');
    await node.call('tenant.putAssignment', { name: 'team', profile: 'team' });
    expect(await sign(id)).toBe('ok');
    await list();
    const allowedManagedKeys = { items: ['listed'] };
    const codes = [
      await sign('listed'),
      await sign(id),
      await node.codeOf('namespace.tuneMount', { path: 'signer', allowedManagedKeys }, inside),
      await node.codeOf(
        'namespace.mount',
        { path: 'other', type: 'signer', allowedManagedKeys },
        inside,
      ),
    ];
    expect(codes).toEqual(Array(4).fill('namespace.over-limit'));
  });

  it('keeps its id while it is the same key, and replaces another only on request', async () => {
    await node.call('hsm.putKey', made('kept'));
    const before = await node.call('hsm.getKey', { name: 'kept' });
    await node.call('hsm.putKey', made('kept', { anyMount: true }));
    const after = await node.call('hsm.getKey', { name: 'kept' });
    expect(after).toMatchObject({ id: before.id, anyMount: true });
    const other = made('kept', { keyLabel: 'another', anyMount: true });
    expect(await node.codeOf('hsm.putKey', other)).toBe('hsm.key-mismatch');
    await node.call('hsm.putKey', { ...other, allowReplaceKey: true });
    expect((await node.call('hsm.getKey', { name: 'kept' })).id).not.toBe(before.id);
  });

  it('keeps signing for its users when its name is given to another key', async () => {
    await node.call('hsm.putKey', made('moved', { anyMount: true }));
    const { id } = await node.call('hsm.getKey', { name: 'moved' });
    const next = made('moved', { keyLabel: 'the next', anyMount: true, allowReplaceKey: true });
    await node.call('hsm.putKey', next);
    expect(await isSigned(id)).toBe(true);
    expect(await isSigned('moved')).toBe(true);
    await node.call('hsm.putKey', { ...next, anyMount: false });
    await expect(isSigned(id)).rejects.toMatchObject({ code: 'hsm.key-not-allowed' });
    await node.call('hsm.deleteKey', { name: 'moved' });
    await expect(isSigned(id)).rejects.toMatchObject({ code: 'hsm.key-not-found' });
  });

  it('is undeleted with the keys that had its name before', async () => {
    const item = 'sys/managed-keys/pkcs11/slip';
    await node.call('hsm.putKey', made('slip', { anyMount: true }));
    const { id } = await node.call('hsm.getKey', { name: 'slip' });
    await node.call(
      'hsm.putKey',
      made('slip', { keyLabel: 'newer', anyMount: true, allowReplaceKey: true }),
    );
    await node.call('deleted.purge', { items: [item] });
    await node.call('hsm.deleteKey', { name: 'slip' });
    await node.call('deleted.undelete', { item });
    expect([await isSigned(id), await isSigned('slip')]).toEqual([true, true]);
  });

  it('is found by its users after it was deleted and registered again, under any name', async () => {
    await node.call('hsm.putKey', made('first', { anyMount: true }));
    const { id } = await node.call('hsm.getKey', { name: 'first' });
    await node.call('hsm.deleteKey', { name: 'first' });
    await expect(isSigned(id)).rejects.toMatchObject({ code: 'hsm.key-not-found' });
    await node.call('hsm.putKey', made('second', { keyLabel: 'first key', anyMount: true }));
    expect(await isSigned(id)).toBe(true);
  });

  it('stays under the names that it still has', async () => {
    await node.call('hsm.putKey', made('one', { anyMount: true }));
    await node.call('hsm.putKey', made('two', { keyLabel: 'one key' }));
    const { id } = await node.call('hsm.getKey', { name: 'two' });
    await expect(isSigned('two')).rejects.toMatchObject({ code: 'hsm.key-not-allowed' });
    expect(await isSigned(id)).toBe(true);
    await node.call('hsm.deleteKey', { name: 'two' });
    expect(await isSigned(id)).toBe(true);
  });

  it.each([
    ['an HSM that nobody has configured', { library: '/usr/lib/other.so' }],
    ['a token that the HSM is not', { tokenLabel: 'other' }],
    ['a key that nobody may make', { allowGenerateKey: false }],
    ['a curve for RSA', { mechanism: '0x0001' }],
    ['a kind of key that is not said', { curve: '', mechanism: '' }],
    ['an id for a key that is not there yet', { keyId: 'abcd' }],
    ['no key of the HSM', { keyLabel: '' }],
  ])('is refused for %s, and none is created', async (_, more) => {
    expect(await node.codeOf('hsm.putKey', made('refused', more))).toBe('request.invalid');
    expect(await hsm.keys.find('hsm', { label: 'refused key' })).toBeUndefined();
  });

  it('is deleted in the vault, and stays in the HSM', async () => {
    await node.call('hsm.putKey', made('gone'));
    await node.call('hsm.deleteKey', { name: 'gone' });
    expect(await node.codeOf('hsm.testKey', { name: 'gone' })).toBe('hsm.key-not-found');
    expect(await hsm.keys.find('hsm', { label: 'gone key' })).toMatchObject({ type: 'ecdsa-p256' });
  });
});
