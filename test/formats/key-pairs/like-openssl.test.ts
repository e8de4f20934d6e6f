import {
  constants,
  createHash,
  generateKeyPairSync,
  privateEncrypt,
  publicDecrypt,
  publicEncrypt,
  sign,
  verify,
} from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  decryptSecretKey,
  jwsSignature,
  softwareKey,
  verifySignature,
  x509Signature,
} from '../../../src/formats/key-pairs/index.ts';
import { errorMessage } from '../../../src/lib/index.ts';
import { alteredDer, flipped } from '../../harness/altered-der.ts';
import { opensslFolder } from '../../harness/openssl.ts';

const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const pkcs8 = rsa.privateKey.export({ format: 'der', type: 'pkcs8' });
const RAW = constants.RSA_NO_PADDING;
const hashes = fc.constantFrom('sha1', 'sha224', 'sha256', 'sha384', 'sha512', 'sha3-256');
const messages = fc.uint8Array({ maxLength: 40 });
const digestOf = (hash: string, message: Uint8Array) => createHash(hash).update(message).digest();
/** A bit of a block of 256 bytes, except the first, so that the block stays below the modulus. */
const bits = fc.option(
  fc.noBias(
    fc.oneof(fc.nat(6), fc.integer({ min: 8, max: 95 }), fc.integer({ min: 8, max: 2047 })),
  ),
);

it('an RSA signature with an altered padding is valid for us and for OpenSSL alike', async () => {
  const salts = fc.constantFrom(undefined, 0, 20, 32);
  await fc.assert(
    fc.asyncProperty(
      fc.record({ hash: hashes, message: messages, isPss: fc.boolean(), bit: bits }),
      fc.constantFrom(0, 20, 32),
      salts,
      async ({ hash, message, isPss, bit }, saltLength, saltBytes) => {
        const padding = isPss ? constants.RSA_PKCS1_PSS_PADDING : constants.RSA_PKCS1_PADDING;
        const valid = sign(hash, message, { key: rsa.privateKey, padding, saltLength });
        const block = publicDecrypt({ key: rsa.publicKey, padding: RAW }, valid);
        const signature =
          bit === null
            ? valid
            : privateEncrypt({ key: rsa.privateKey, padding: RAW }, flipped(block, bit));
        const wanted = saltBytes ?? constants.RSA_PSS_SALTLEN_AUTO;
        const own = await verifySignature(rsa.publicKey, digestOf(hash, message), signature, {
          hash,
          isHashed: true,
          padding: isPss ? 'pss' : 'pkcs1v15',
          ...(saltBytes === undefined ? {} : { saltBytes }),
        });
        const key = { key: rsa.publicKey, padding, saltLength: wanted };
        expect(own).toBe(verify(hash, message, key, signature));
      },
    ),
    { numRuns: 200 },
  );
});

it('OpenSSL accepts our PSS signatures with every length of salt', async () => {
  await fc.assert(
    fc.asyncProperty(hashes, messages, fc.nat(190), async (hash, message, saltBytes) => {
      const form = { hash, isHashed: true, padding: 'pss', saltBytes } as const;
      const signature = await softwareKey(pkcs8).sign(digestOf(hash, message), form);
      const padding = constants.RSA_PKCS1_PSS_PADDING;
      return verify(
        hash,
        message,
        { key: rsa.publicKey, padding, saltLength: saltBytes },
        signature,
      );
    }),
  );
});

it('an RSA signature without its leading zero is invalid', async () => {
  for (let number = 0; number < 5_000; number++) {
    const message = Buffer.from(`${number}`);
    const signature = sign('sha256', message, rsa.privateKey);
    if (signature[0] !== 0) continue;
    const form = { hash: 'sha256', isHashed: true } as const;
    const isValid = (bytes: Uint8Array) =>
      verifySignature(rsa.publicKey, digestOf('sha256', message), bytes, form);
    expect(verify('sha256', message, rsa.publicKey, signature.subarray(1))).toBe(false);
    expect([await isValid(signature), await isValid(signature.subarray(1))]).toEqual([true, false]);
    return;
  }
  expect.unreachable('One signature in 256 begins with a zero');
});

it.each([
  ['P-256', 'ecdsa-p256'],
  ['P-521', 'ecdsa-p521'],
] as const)(
  'an altered ECDSA signature on %s is valid for us and for OpenSSL alike',
  async (namedCurve, type) => {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve });
    const message = Buffer.from('a message');
    const form = { hash: 'sha512', isHashed: true } as const;
    const valid = Array.from({ length: 20 }, () => sign('sha512', message, privateKey));
    for (const signature of valid) {
      const joined = jwsSignature(type, signature);
      const key = { key: publicKey, dsaEncoding: 'ieee-p1363' } as const;
      expect(verify('sha512', message, key, joined)).toBe(true);
      expect(x509Signature(type, joined)).toEqual(signature);
    }
    await fc.assert(
      fc.asyncProperty(alteredDer(fc.constantFrom(...valid)), async (signature) => {
        const own = await verifySignature(publicKey, digestOf('sha512', message), signature, form);
        expect(own).toBe(verify('sha512', message, publicKey, signature));
      }),
    );
  },
);

function decrypted(sent: Uint8Array): Buffer | string {
  try {
    return Buffer.from(softwareKey(pkcs8).decryptPkcs1?.(sent) ?? []);
  } catch (error) {
    return errorMessage(error);
  }
}

it('a ciphertext with an altered PKCS #1 v1.5 padding decrypts for us and for OpenSSL alike', () => {
  const openssl = opensslFolder();
  openssl.write('key', rsa.privateKey.export({ format: 'pem', type: 'pkcs8' }));
  // From 3.2 on, OpenSSL hides an invalid padding unless it is told not to.
  const isHiding = !/^OpenSSL 3\.[01]\./.test(String(openssl.run('version')));
  const decrypt = `pkeyutl -decrypt -inkey key -in sent ${isHiding ? '-pkeyopt rsa_pkcs1_implicit_rejection:0' : ''}`;
  const edits = [
    [0, 0],
    [0, 1],
    [1, 1],
    ...[2, 9, 10, 222, 224, 255].map((at) => [at, 0]),
    [223, 1],
  ];
  for (const [at = 0, byte = 0] of edits) {
    const block = Buffer.alloc(256, 7);
    block.set([0, 2]);
    block[223] = 0;
    block[at] = byte;
    const sent = publicEncrypt({ key: rsa.publicKey, padding: RAW }, block);
    openssl.write('sent', sent);
    const { status, stdout } = openssl.attempt(decrypt);
    expect(decrypted(sent)).toEqual(status === 0 ? stdout : 'The ciphertext is invalid');
    const isKey = status === 0 && stdout.length === 32;
    expect(block.subarray(-32).equals(decryptSecretKey(pkcs8, sent, 32))).toBe(isKey);
  }
});
