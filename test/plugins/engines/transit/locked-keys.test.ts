/** A key that is not exportable stays in the vault, whatever is built around it with ordinary requests. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { utf8Bytes } from '../../../../src/lib/index.ts';
import {
  KEY,
  type KeyRecord,
  writeKey,
} from '../../../../src/plugins/engines/transit/keys/key-record.ts';
import { decodeRecord, mountsOf, ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';
import { pluginsOf } from '../../../vault/deleted-items/deleted-fixture.ts';

const key = { mount: 'transit', name: 'cards' };
const open = { exportable: true, allowPlaintextBackup: true };
const input = utf8Bytes('a payment');

let v: VaultFixture;
beforeEach(async () => {
  v = await startVault({ plugins: pluginsOf('transit') });
  await v.call('namespace.mount', { path: 'transit', type: 'transit' });
});
afterEach(() => v[Symbol.asyncDispose]());

const backupOf = async (name: string) =>
  (await v.call('transit.backUpKey', { ...key, name })).backup;
const undelete = () => v.call('deleted.undelete', { item: 'transit/keys/cards' });

/** Changes the JSON of a backup, which anybody can write by hand. */
function edited(backup: string, change: (name: string, value: unknown) => unknown): string {
  const changed: unknown = JSON.parse(Buffer.from(backup, 'base64').toString(), change);
  return Buffer.from(JSON.stringify(changed)).toString('base64');
}

it.each(['isExportable', 'mayBackUp'])(
  'any code that sets %s on a stored key needs a permit',
  async (flag) => {
    await v.call('transit.createKey', { ...key, exportable: flag !== 'isExportable' });
    await v.call('transit.rotateKey', key);
    expect(v.proposals.flatMap(({ effects = [] }) => effects).join()).not.toContain('key-export');
    await changeStored(v, async (storage) => {
      for await (const mount of mountsOf(storage, ROOT_NAMESPACE, 'transit')) {
        const stored = storage.read(mount.area(KEY), [key.name], decodeRecord<KeyRecord>);
        if (stored) writeKey({ storage, mount }, key.name, { ...stored, [flag]: true });
      }
    });
    expect(v.proposals.at(-1)?.effects).toEqual([expect.stringMatching(/^key-export:.*cards/)]);
  },
);

it('creating or importing it again, and a wrapped export, leave it locked', async () => {
  await v.call('transit.createKey', key);
  await v.call('transit.createKey', { ...key, ...open });
  await expect(v.call('transit.importKey', { ...key, ...open })).rejects.toThrow('already exists');
  await expect(v.call('transit.exportWrappedKey', { ...key, destination: 'any' })).rejects.toThrow(
    'not exportable',
  );
  await expect(backupOf('cards')).rejects.toThrow('disallowed');
});

it('a forced restore over it, and an undelete, export none of its versions', async () => {
  await v.call('transit.createKey', key);
  await v.call('transit.rotateKey', key);
  const { ciphertext } = await v.call('transit.encrypt', { ...key, plaintext: input });
  await v.call('transit.createKey', { ...key, name: 'own', ...open });
  await v.call('transit.restoreKey', { ...key, backup: await backupOf('own'), force: true });
  await undelete();
  await v.call('transit.restoreKey', { ...key, name: 'copy', backup: await backupOf('cards') });
  expect(await v.codeOf('transit.decrypt', { ...key, ciphertext })).toBe('ok');
  expect(await v.codeOf('transit.decrypt', { ...key, name: 'copy', ciphertext })).not.toBe('ok');
});

it('an undelete does not complete an exportable key that has only its public key', async () => {
  await v.call('transit.createKey', { ...key, type: 'ed25519' });
  const { signature } = await v.call('transit.sign', { ...key, input });
  const { keys } = await v.call('transit.exportKey', { ...key, part: 'public-key' });
  await v.call('transit.createKey', { ...key, name: 'own', type: 'ed25519', ...open });
  const fields: Record<string, unknown> = { key: '', hmac_key: '', public_key: keys['1'] };
  const backup = edited(await backupOf('own'), (name, value) => fields[name] ?? value);
  await v.call('transit.restoreKey', { ...key, backup, force: true });
  await undelete();
  await v.call('transit.restoreKey', { ...key, name: 'copy', backup: await backupOf('cards') });
  expect(await v.call('transit.verify', { ...key, name: 'copy', input, signature })).toMatchObject({
    valid: true,
  });
  expect(await v.codeOf('transit.sign', { ...key, name: 'copy', input })).not.toBe('ok');
});

it('an undelete adds no later version to an exportable key that shares its first one', async () => {
  await v.call('transit.createKey', { ...key, name: 'own', ...open });
  const backup = await backupOf('own');
  const locked = edited(backup, (name, value) =>
    ['exportable', 'allow_plaintext_backup'].includes(name) ? false : value,
  );
  await v.call('transit.restoreKey', { ...key, backup: locked });
  await v.call('transit.rotateKey', key);
  const { ciphertext } = await v.call('transit.encrypt', { ...key, plaintext: input });
  await v.call('transit.restoreKey', { ...key, backup, force: true });
  await undelete();
  await v.call('transit.restoreKey', { ...key, name: 'copy', backup: await backupOf('cards') });
  expect(await v.codeOf('transit.decrypt', { ...key, ciphertext })).toBe('ok');
  expect(await v.codeOf('transit.decrypt', { ...key, name: 'copy', ciphertext })).not.toBe('ok');
});
