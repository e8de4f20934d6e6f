import { assert, expect, test } from 'vitest';
import { kindOfKey } from '../../../src/barrier/index.ts';
import { VERSION } from '../../../src/plugins/engines/transit/keys/key-record.ts';
import { inRole, servedVault } from '../../plugins/engines/kmip/served-vault.ts';
import {
  creation,
  named,
  reason,
  uid,
  WireClient,
} from '../../plugins/engines/kmip/wire-client.ts';
import { type Rewindable, rewindableVault, twoStates } from './two-states.ts';

const plaintext = btoa('card 4111');

/** Encrypts with "cards". @returns a function that says whether a key decrypts the result. */
async function encrypted(v: Rewindable, fields: object = {}) {
  const { ciphertext } = await v.write('transit/encrypt/cards', { plaintext, ...fields });
  return async (name = 'cards') =>
    (await v.send(`POST transit/decrypt/${name}`, { ciphertext, ...fields })).json.data
      ?.plaintext === plaintext;
}

test('two versions with one number both decrypt and verify', async () => {
  await using v = await rewindableVault('transit');
  await v.write('transit/keys/cards', { type: 'rsa-2048' });
  await v.save();
  const use = async () => {
    await v.write('transit/keys/cards/rotate');
    const { signature } = await v.write('transit/sign/cards', { input: plaintext });
    const { hmac } = await v.write('transit/hmac/cards', { input: plaintext });
    return { opens: await encrypted(v), proofs: [{ signature }, { hmac }] };
  };
  const lost = await use();
  await v.restore();
  const present = await use();
  expect(await lost.opens()).toBe(false);
  expect(await v.carry()).toEqual(['key: transit key cards, version 2']);
  for (const { opens, proofs } of [lost, present]) {
    expect(await opens()).toBe(true);
    for (const proof of proofs) {
      expect((await v.write('transit/verify/cards', { input: plaintext, ...proof })).valid).toBe(
        true,
      );
      expect((await v.write('transit/verify/cards', { input: btoa('x'), ...proof })).valid).toBe(
        false,
      );
    }
  }
  expect(await v.write('transit/hmac/cards', { input: plaintext })).toMatchObject({
    ...present.proofs[1],
  });
});

test('a key that an upsert has replaced decrypts at its path, except for its retired versions', async () => {
  await using v = await rewindableVault('transit');
  await v.save();
  await v.write('transit/keys/cards', { type: 'chacha20-poly1305', derived: true });
  const retired = await encrypted(v, { context: plaintext });
  await v.write('transit/keys/cards/rotate');
  const valid = await encrypted(v, { context: plaintext });
  await v.write('transit/keys/cards/config', { min_decryption_version: 2 });
  await v.restore();
  const upserted = await encrypted(v);
  await v.carry();
  expect([await retired(), await valid(), await upserted()]).toEqual([false, true, true]);
  await v.write('transit/keys/cards/config', { min_decryption_version: 1 });
  expect(await retired()).toBe(true);
});

test('an exportable key of the same name exports none of the carried versions, and says so', async () => {
  await using v = await rewindableVault('transit');
  await v.save();
  await v.write('transit/keys/cards');
  await v.write('transit/keys/cards/rotate');
  const opens = await encrypted(v);
  await v.restore();
  await v.write('transit/keys/cards', { exportable: true, allow_plaintext_backup: true });
  await v.carry();
  const { data, warnings } = (await v.send('GET transit/backup/cards')).json;
  await v.write('transit/restore/copy', data);
  expect([await opens(), await opens('copy')]).toEqual([true, false]);
  expect(warnings).toEqual([expect.stringContaining('rewrap')]);
});

test('an engine that got its first key after the snapshot, and was then disabled, waits with that key', async () => {
  await using v = await rewindableVault('transit');
  await v.save();
  const opens = await encrypted(v);
  await v.send('DELETE sys/mounts/transit');
  await v.restore();
  await v.carry();
  expect([await opens(), await v.differences()]).toEqual([false, []]);
  await v.fixture.call('deleted.undelete', { item: 'transit' });
  expect(await opens()).toBe(true);
});

test('a key brings its mount and namespaces, under other names if their paths are taken', async () => {
  await using v = await rewindableVault();
  await v.save();
  await v.write('sys/namespaces/shop');
  await v.write('shop/sys/namespaces/eu');
  await v.write('shop/eu/sys/mounts/transit', { type: 'transit' });
  await v.write('sys/mounts/notes', { type: 'kv' });
  const { ciphertext } = await v.write('shop/eu/transit/encrypt/cards', { plaintext });
  await v.restore();
  await v.write('sys/mounts/shop', { type: 'kv' });
  expect(await v.carry()).toEqual([
    'key: transit key cards, version 1 as shop-restored/eu/transit/keys/cards',
  ]);
  expect(await v.write('shop-restored/eu/transit/decrypt/cards', { ciphertext })).toMatchObject({
    plaintext,
  });
  expect(await v.ask('GET sys/mounts')).not.toHaveProperty('notes/');
});

test('a damaged version is reported, and the others are carried', async () => {
  await using v = await rewindableVault('transit');
  await v.write('transit/keys/cards');
  await v.save();
  await v.write('transit/keys/cards/rotate');
  const written = v.fixture.proposals
    .at(-1)
    ?.writes.find((one) => one.kind === 'put' && kindOfKey(one.key) === VERSION);
  await v.write('transit/keys/cards/rotate');
  const opens = await encrypted(v);
  assert(written?.kind === 'put');
  const value = written.value.with(-1, ~(written.value.at(-1) ?? 0));
  await v.fixture.backend.commit(
    { reads: [], writes: [{ ...written, value }] },
    new AbortController().signal,
  );
  await v.restore();
  expect(await v.carry()).toEqual([
    'key: transit key cards, version 3',
    'unreadable: records that are damaged, not compared',
  ]);
  expect(await opens()).toBe(true);
});

test('a CA issues again, and its revocation list has what was revoked', async () => {
  await using v = await rewindableVault('pki');
  await v.write('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  await v.write('pki/config/crl', { auto_rebuild: true });
  await v.save();
  const root = await v.write('pki/root/generate/internal', { common_name: 'Root', key_type: 'ec' });
  const { serial_number } = await v.write('pki/issue/web', { common_name: 'a' });
  await v.write('pki/revoke', { serial_number });
  await v.restore();
  await v.carry();
  expect((await v.write('pki/issue/web', { common_name: 'b' })).issuing_ca).toBe(root.certificate);
  await v.until(async () => {
    const pem = (await v.send('GET pki/crl/pem')).text.replace(/-----.*/g, '');
    return Buffer.from(pem, 'base64').toString('hex').includes(serial_number.replaceAll(':', ''));
  });
});

test('KMIP objects return with their identifiers, names, states and clients', async () => {
  const { v, client, enrol, address } = await servedVault();
  using states = twoStates(v);
  const old = await client.batch([creation(), ['activate']]);
  await states.save();
  await client.call('revoke', uid(old.id), reason(2));
  const added = await enrol('new');
  const { id, bytes } = await added.client.batch([
    creation(named('master')),
    ['activate'],
    ['get'],
  ]);
  await states.restore();
  expect(await states.carry()).toEqual([
    `key: KMIP object new/${id}, created`,
    `mirror: KMIP certificate new/app/${added.credential.serialNumber}, issued`,
    `revocation: KMIP object db/${old.id}, revoked`,
  ]);
  using again = await WireClient.open(address, added.credential);
  expect((await again.call('locate', named('master'))).id).toBe(id);
  expect((await again.call('get', uid(id))).bytes('KeyMaterial')).toEqual(bytes('KeyMaterial'));
  expect(await states.differences({ sourceKnows: () => true })).toEqual([]);
});

test.each(['kmip.revokeCredential', 'kmip.deleteRole'])(
  'carrying does not undo a %s after the restore',
  async (operation) => {
    const { v, credential } = await servedVault();
    using states = twoStates(v);
    await states.save();
    await states.restore();
    await v.call<string>(operation, {
      ...inRole,
      ...(operation.endsWith('Credential') && { serialNumber: credential.serialNumber }),
    });
    expect(await states.carry()).toEqual([]);
  },
);

test('the clients of a deleted KMIP scope are named, and its roles return only with an exception', async () => {
  const { v, credential } = await servedVault();
  using states = twoStates(v);
  await states.save();
  await v.call('kmip.deleteScope', { mount: inRole.mount, scope: 'db', force: true });
  await states.restore();
  const lines: string[] = [];
  await states.compare({}, ({ what }) => lines.push(what));
  expect(lines).toContainEqual(expect.stringMatching(`${credential.serialNumber}.*revoked`));
  await states.carryExcept(`${inRole.mount}/scope/db`);
  await v.call('kmip.generateCredential', inRole);
  await states.carry();
  expect(await v.codeOf('kmip.generateCredential', inRole)).not.toBe('ok');
});

test('a new mount is carried with its roles, while those of an older mount go back', async () => {
  await using v = await rewindableVault('pki');
  await v.save();
  await v.write('sys/mounts/newer', { type: 'pki' });
  for (const mount of ['pki', 'newer']) {
    await v.write(`${mount}/root/generate/internal`, { common_name: 'Bank', key_type: 'ec' });
    await v.write(`${mount}/roles/web`, { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  }
  await v.restore();
  await v.carry();
  expect((await v.send('POST newer/issue/web', { common_name: 'shop' })).status).toBe(200);
  expect((await v.send('GET pki/roles/web')).status).toBe(404);
});
