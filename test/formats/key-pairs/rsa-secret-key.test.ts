import {
  constants,
  createPrivateKey,
  createPublicKey,
  publicEncrypt,
  randomBytes,
} from 'node:crypto';
import { beforeAll, describe, expect, it } from 'vitest';
import { decryptSecretKey, newKeyPair } from '../../../src/formats/key-pairs/index.ts';

const KEY_BYTES = 32;
let pkcs8: Uint8Array;
beforeAll(async () => {
  pkcs8 = await newKeyPair('rsa-2048');
});

/** Encrypts a block as it is. */
function encrypted(block: Uint8Array): Buffer {
  const secret = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
  const padding = constants.RSA_NO_PADDING;
  return publicEncrypt({ key: createPublicKey(secret), padding }, block);
}

/** A block as PKCS #1 v1.5 has it: 0, 2, padding, 0, and the key. */
function blockWith(key: Uint8Array): Buffer {
  const padding = randomBytes(256 - 3 - key.length).map((byte) => byte || 1);
  return Buffer.concat([Buffer.of(0, 2), padding, Buffer.of(0), key]);
}

describe('an encrypted symmetric key', () => {
  it('is decrypted', () => {
    const secret = randomBytes(KEY_BYTES);
    expect(decryptSecretKey(pkcs8, encrypted(blockWith(secret)), KEY_BYTES)).toEqual(secret);
  });

  const key = randomBytes(KEY_BYTES);
  const changed = (at: number, byte: number) => () => {
    const block = blockWith(key);
    block[at] = byte;
    return encrypted(block);
  };

  it.each<[why: string, ciphertext: () => Uint8Array]>([
    ['the first byte is another', changed(0, 1)],
    ['it has another kind of padding', changed(1, 1)],
    ['the padding has a zero', changed(100, 0)],
    ['the padding does not end', changed(256 - KEY_BYTES - 1, 7)],
    ['the key is shorter', () => encrypted(blockWith(key.subarray(1)))],
    ['the key is longer', () => encrypted(blockWith(Buffer.concat([key, key])))],
    ['the ciphertext was changed', () => encrypted(blockWith(key)).fill(1, 40, 50)],
    ['the ciphertext is too short', () => Buffer.alloc(10)],
    ['the ciphertext is too long', () => Buffer.alloc(300, 1)],
    ['there is no ciphertext', () => Buffer.alloc(0)],
  ])('becomes a substitute that is the same each time if %s', (_, ciphertext) => {
    const sent = ciphertext();
    const first = decryptSecretKey(pkcs8, sent, KEY_BYTES);
    expect(first).toHaveLength(KEY_BYTES);
    expect(first).not.toEqual(key);
    expect(decryptSecretKey(pkcs8, sent, KEY_BYTES)).toEqual(first);
  });

  it('has a substitute that depends on the ciphertext, the private key and the length', async () => {
    const sent = Buffer.of(1, 2, 3);
    const substitutes = [
      decryptSecretKey(pkcs8, sent, KEY_BYTES),
      decryptSecretKey(pkcs8, sent.subarray(1), KEY_BYTES),
      decryptSecretKey(pkcs8, sent, 16),
      decryptSecretKey(await newKeyPair('rsa-2048'), sent, KEY_BYTES),
    ];
    expect(new Set(substitutes.map((one) => one.subarray(0, 16).join())).size).toBe(4);
    expect(decryptSecretKey(pkcs8, Buffer.of(0, ...sent), KEY_BYTES)).toEqual(substitutes[0]);
  });
});
