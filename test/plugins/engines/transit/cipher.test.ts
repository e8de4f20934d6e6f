import { hkdfSync } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Random, SeededRandom } from '../../../../src/lib/index.ts';
import {
  decrypt,
  encrypt,
  hChaCha20,
} from '../../../../src/plugins/engines/transit/keys/cipher.ts';
import { derivedKey } from '../../../../src/plugins/engines/transit/keys/derive.ts';
import { cipherOf } from '../../../../src/plugins/engines/transit/keys/key-type.ts';

const bytes = (hex: string) => Buffer.from(hex, 'hex');
const SUNSCREEN = Buffer.from(
  "Ladies and Gentlemen of the class of '99: If I could offer you only one tip for the future, sunscreen would be it.",
);
const KEY_80 = '808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9f';
const GCM_TEXT =
  'd9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a721c3c0c95956809532fcf0e2449a6b525b16aedf5aa0de657ba637b39';
const GCM_DATA = 'feedfacedeadbeeffeedfacedeadbeefabaddad2';
const GCM_KEY = 'feffe9928665731c6d6a8f9467308308';

const vectors = [
  {
    from: 'GCM specification, test case 4',
    type: 'aes128-gcm96',
    key: GCM_KEY,
    nonce: 'cafebabefacedbaddecaf888',
    data: GCM_DATA,
    plaintext: bytes(GCM_TEXT),
    sealed:
      '42831ec2217774244b7221b784d0d49ce3aa212f2c02a4e035c17e2329aca12e21d514b25466931c7d8f6a5aac84aa051ba30b396a0aac973d58e0915bc94fbc3221a5db94fae95ae7121a47',
  },
  {
    from: 'GCM specification, test case 16',
    type: 'aes256-gcm96',
    key: GCM_KEY + GCM_KEY,
    nonce: 'cafebabefacedbaddecaf888',
    data: GCM_DATA,
    plaintext: bytes(GCM_TEXT),
    sealed:
      '522dc1f099567d07f47f37a32a84427d643a8cdcbfe5c0c97598a2bd2555d1aa8cb08e48590dbb3da7b08b1056828838c5f61e6393ba7a0abcc9f66276fc6ece0f4e1768cddf8853bb2d551b',
  },
  {
    from: 'RFC 8439 2.8.2',
    type: 'chacha20-poly1305',
    key: KEY_80,
    nonce: '070000004041424344454647',
    data: '50515253c0c1c2c3c4c5c6c7',
    plaintext: SUNSCREEN,
    sealed:
      'd31a8d34648e60db7b86afbc53ef7ec2a4aded51296e08fea9e2b5a736ee62d63dbea45e8ca9671282fafb69da92728b1a71de0a9e060b2905d6a5b67ecd3b3692ddbd7f2d778b8c9803aee328091b58fab324e4fad675945585808b4831d7bc3ff4def08e4b7a9de576d26586cec64b61161ae10b594f09e26a7e902ecbd0600691',
  },
  {
    from: 'draft-irtf-cfrg-xchacha-03 A.3.1',
    type: 'xchacha20-poly1305',
    key: KEY_80,
    nonce: '404142434445464748494a4b4c4d4e4f5051525354555657',
    data: '50515253c0c1c2c3c4c5c6c7',
    plaintext: SUNSCREEN,
    sealed:
      'bd6d179d3e83d43b9576579493c0e939572a1700252bfaccbed2902c21396cbb731c7f1b0b4aa6440bf3a82f4eda7e39ae64c6708c54c216cb96b72e1213b4522f8c9ba40db5d945b11b69b982c1bb9e3f3fac2bc369488f76b2383565d3fff921f9664c97637da9768812f615c68b13b52ec0875924c1c7987947deafd8780acf49',
  },
] as const;

it.each(vectors)('$type encrypts and decrypts as $from says', (vector) => {
  const traits = cipherOf(vector.type);
  if (traits === undefined) throw new Error('no cipher');
  const cipherKey = { traits, key: bytes(vector.key) };
  const random = { fill: (to: Uint8Array) => to.set(bytes(vector.nonce)) } as Random;
  const sealed = encrypt(cipherKey, vector.plaintext, bytes(vector.data), random);
  expect(sealed.toString('hex')).toBe(vector.nonce + vector.sealed);
  expect(decrypt(cipherKey, sealed, bytes(vector.data))).toEqual(vector.plaintext);
  expect(decrypt(cipherKey, sealed, bytes('00'))).toBeUndefined();
  for (const at of [0, 30, sealed.length - 1]) {
    const changed = Buffer.from(sealed);
    changed[at] = (changed[at] ?? 0) ^ 1;
    expect(decrypt(cipherKey, changed, bytes(vector.data))).toBeUndefined();
  }
  expect(decrypt(cipherKey, sealed.subarray(0, 20), bytes(vector.data))).toBeUndefined();
});

it('HChaCha20 is that of draft-irtf-cfrg-xchacha-03 2.2.1', () => {
  const key = bytes('000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f');
  expect(hChaCha20(key, bytes('000000090000004a0000000031415927')).toString('hex')).toBe(
    '82413b4227b27bfed30e42508a877d73a0f9e4d58a74a853c12ec41326d3ecdc',
  );
});

it('keys are derived as RFC 5869 A.3 says, by contexts of any length', () => {
  const derived = derivedKey(Buffer.alloc(22, 0x0b), Buffer.alloc(0), 42);
  expect(derived.toString('hex')).toBe(
    '8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d9d201395faa4b61a96c8',
  );
  expect(derivedKey(Buffer.alloc(32), Buffer.alloc(5000), 64)).toHaveLength(64);
});

it("a derived key is the one of OpenSSL's HKDF, for every context that it takes", () => {
  const key = fc.uint8Array({ minLength: 16, maxLength: 64 });
  const context = fc.uint8Array({ maxLength: 1024, size: 'max' });
  fc.assert(
    fc.property(key, context, fc.integer({ min: 1, max: 200 }), (secret, info, length) =>
      derivedKey(secret, info, length).equals(
        Buffer.from(hkdfSync('sha256', secret, '', info, length)),
      ),
    ),
  );
});

it('a convergent key never uses one nonce for two messages with different associated data', () => {
  const traits = cipherOf('aes256-gcm96');
  if (traits === undefined) throw new Error('no cipher');
  const nonceKeys = { plain: Buffer.alloc(32, 1), withData: Buffer.alloc(32, 2) };
  const key = { traits, key: Buffer.alloc(32, 3), nonceKeys };
  const random = new SeededRandom(1);
  const nonces = ['', 'a', 'ab', 'b'].map((data) =>
    encrypt(key, Buffer.from('message'), Buffer.from(data), random).toString('hex', 0, 12),
  );
  expect(new Set(nonces).size).toBe(4);
});
