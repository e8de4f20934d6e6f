import { constants, createHash, createPublicKey, publicEncrypt, verify } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import {
  keyPairTypes,
  newKeyPair,
  publicHalfOf,
  softwareKey,
  verifySignature,
  wipeKeysAhead,
} from '../../../src/formats/key-pairs/index.ts';

function opened(spki: Uint8Array) {
  return createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' });
}

test.each(keyPairTypes)(
  'a new key of the type %s signs, and has the public half that Node knows',
  async (type) => {
    const pkcs8 = await newKeyPair(type);
    const key = softwareKey(pkcs8);
    expect(Buffer.from(publicHalfOf(pkcs8))).toEqual(Buffer.from(key.publicKey));
    const message = Buffer.from('a message');
    const form = type === 'ed25519' ? {} : { hash: 'sha384' as const };
    const signature = await key.sign(message, form);
    const publicKey = opened(key.publicKey);
    expect(key.type).toBe(type);
    expect(verify(form.hash, message, publicKey, signature)).toBe(true);
  },
);

test('an RSA key opens what was encrypted for it with OAEP, its hash and its label', async () => {
  const key = softwareKey(await newKeyPair('rsa-2048'));
  const form = { hash: 'sha256', label: Buffer.from('a label') } as const;
  const sealed = publicEncrypt(
    {
      key: opened(key.publicKey),
      padding: constants.RSA_PKCS1_OAEP_PADDING,
      oaepHash: form.hash,
      oaepLabel: form.label,
    },
    Buffer.from('a secret'),
  );
  expect(Buffer.from(await key.decrypt(sealed, form)).toString()).toBe('a secret');
  await expect(key.decrypt(sealed, { hash: 'sha256' })).rejects.toThrow('operation');
});

/** The results of a hundred parallel runs, and whether the event loop could do other work in between. */
async function manyOf<T>(run: () => Promise<T>) {
  let turns = 0;
  const counting = setInterval(() => turns++, 1);
  const results = await Promise.all(Array.from({ length: 100 }, run));
  clearInterval(counting);
  return { results, leavesTurns: turns > 10 };
}

test.each(['pkcs1v15', 'pss'] as const)(
  'an RSA key leaves the event loop free while it signs digests with %s',
  async (padding) => {
    const key = softwareKey(await newKeyPair('rsa-2048'));
    const message = Buffer.from('a message');
    const digest = createHash('sha256').update(message).digest();
    const form = { hash: 'sha256', padding } as const;
    const { results, leavesTurns } = await manyOf(() =>
      key.sign(digest, { ...form, isHashed: true }),
    );
    expect(leavesTurns).toBe(true);
    for (const signature of results)
      expect(await verifySignature(opened(key.publicKey), message, signature, form)).toBe(true);
  },
);

test('an RSA key leaves the event loop free while it decrypts, whatever the hash', async () => {
  const key = softwareKey(await newKeyPair('rsa-2048'));
  const form = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha224' };
  const sealed = publicEncrypt({ key: opened(key.publicKey), ...form }, Buffer.from('a secret'));
  const { results, leavesTurns } = await manyOf(() => key.decrypt(sealed, { hash: 'sha224' }));
  expect(leavesTurns).toBe(true);
  expect(new Set(results.map((one) => Buffer.from(one).toString()))).toEqual(new Set(['a secret']));
});

test('an RSA key reports what it cannot sign, and signs the next input', async () => {
  const key = softwareKey(await newKeyPair('rsa-2048'));
  const signed = [256, 32].map((length) => key.sign(new Uint8Array(length), { isHashed: true }));
  const [tooLong, next] = await Promise.allSettled(signed);
  expect(tooLong).toMatchObject({ status: 'rejected', reason: expect.any(Error) });
  expect(next?.status).toBe('fulfilled');
});

test('a key that is not used any more does not stay in memory', async () => {
  const pkcs8 = await newKeyPair('ecdsa-p256');
  wipeKeysAhead();
  vi.useFakeTimers();
  try {
    const open = softwareKey(pkcs8);
    for (let minute = 0; minute < 5; minute++) {
      vi.advanceTimersByTime(60_000);
      expect(softwareKey(pkcs8)).toBe(open);
    }
    vi.advanceTimersByTime(120_000);
    expect(softwareKey(pkcs8)).not.toBe(open);
  } finally {
    vi.useRealTimers();
  }
});

test('a key is opened once, until the node is sealed', async () => {
  const pkcs8 = await newKeyPair('ecdsa-p256');
  const open = softwareKey(pkcs8);
  expect(softwareKey(new Uint8Array(pkcs8))).toBe(open);
  wipeKeysAhead();
  expect(softwareKey(pkcs8)).not.toBe(open);
});
