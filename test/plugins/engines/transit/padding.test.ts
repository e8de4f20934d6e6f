import { constants, publicEncrypt } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { base64, startTransit, type TransitVault } from './transit-vault.ts';

const pkcs1 = { padding_scheme: 'pkcs1v15' };
let v: TransitVault;
let publicKey: string;

beforeAll(async () => {
  v = await startTransit();
  await v.tell('POST keys/own', {
    type: 'rsa-2048',
    exportable: true,
    allow_plaintext_backup: true,
  });
  const { backup } = await v.tell('GET backup/own');
  const ofOtherVault = atob(backup).replace(',"oaep_only":true', '');
  await v.tell('POST restore/moved', { backup: base64(ofOtherVault) });
  publicKey = (await v.tell('GET keys/moved')).keys[1].public_key;
});
afterAll(() => v[Symbol.asyncDispose]());

const byOpenssl = (bytes: Buffer, padding: number = constants.RSA_PKCS1_PADDING) =>
  `vault:v1:${publicEncrypt({ key: publicKey, padding }, bytes).toString('base64')}`;
const decrypted = async (ciphertext: string, more = {}) =>
  (await v.tell('POST decrypt/moved', { ciphertext, ...more })).plaintext;

it('an RSA key does not pretend to check associated data', async () => {
  const { ciphertext } = await v.tell('POST encrypt/own', { plaintext: base64('a') });
  const request = { ciphertext, associated_data: base64('another row') };
  expect(await v.refusal('POST decrypt/own', request)).toMatch(/do not support associated data/);
});

it('a moved key decrypts PKCS #1 v1.5, and rewraps it to OAEP', async () => {
  for (const text of ['', '\0a\0', 'x'.repeat(245)])
    expect(await decrypted(byOpenssl(Buffer.from(text)), pkcs1)).toBe(base64(text));
  const item = { ciphertext: byOpenssl(Buffer.from('old')), decrypt_padding_scheme: 'pkcs1v15' };
  const { batch_results } = await v.tell('POST rewrap/moved', { batch_input: [item] });
  expect(await decrypted(batch_results[0].ciphertext)).toBe(base64('old'));
});

it('programs that encrypt with it still work, also after a rotation', async () => {
  await v.tell('POST keys/moved/rotate');
  const plaintext = base64('x'.repeat(245));
  const { ciphertext } = await v.tell('POST encrypt/moved', { plaintext, ...pkcs1 });
  expect(await decrypted(ciphertext, pkcs1)).toBe(plaintext);
  const dataKey = await v.tell('POST datakey/plaintext/moved', pkcs1);
  expect(await decrypted(dataKey.ciphertext, pkcs1)).toBe(dataKey.plaintext);
});

it.each(['0102111111111111111100', '0001111111111111111100', '00021111111111111100', '0002'])(
  'the invalid padding %s is refused',
  async (start) => {
    const block = Buffer.from(start.padEnd(512, '1'), 'hex');
    const ciphertext = byOpenssl(block, constants.RSA_NO_PADDING);
    await expect(decrypted(ciphertext, pkcs1)).rejects.toThrow('the ciphertext was changed');
  },
);

it('a key that was created here refuses it, and every key an unknown scheme', async () => {
  const ciphertext = byOpenssl(Buffer.from('old'));
  expect(await v.refusal('POST decrypt/own', { ciphertext, ...pkcs1 })).toMatch(/^400 .*unsafe/);
  await expect(decrypted(ciphertext, { padding_scheme: 'pss' })).rejects.toThrow('must be');
});

it('a backup and its restore neither enable nor disable it', async () => {
  for (const name of ['own', 'moved'])
    await v.tell(`POST restore/${name}-again`, await v.tell(`GET backup/${name}`));
  const request = { ciphertext: byOpenssl(Buffer.from('old')), ...pkcs1 };
  expect(await v.refusal('POST decrypt/own-again', request)).toMatch(/^400 .*unsafe/);
  expect((await v.tell('POST decrypt/moved-again', request)).plaintext).toBe(base64('old'));
});
