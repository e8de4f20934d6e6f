import { constants, generateKeyPairSync, sign } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  readAccountKey,
  requireSignature,
} from '../../../../../src/plugins/engines/pki/acme/account-key.ts';
import { AcmeProblem } from '../../../../../src/plugins/engines/pki/acme/problem.ts';
import { readSignedMessage } from '../../../../../src/plugins/engines/pki/acme/signed-message.ts';
import { jwkOf, newAccountKey, signedWith, thumbprintOf } from './acme-client.ts';

const key = newAccountKey();
const head = { nonce: 'n', url: 'https://a.example/x', jwk: jwkOf(key) };
const bytesOf = (value: unknown) => Buffer.from(JSON.stringify(value));
const check = async (bytes: Uint8Array) => {
  const message = readSignedMessage(bytes);
  await requireSignature(readAccountKey(message.jwk), message);
  return message;
};
const kindOf = async (run: () => unknown): Promise<string> => {
  try {
    await run();
    return 'none';
  } catch (error) {
    if (error instanceof AcmeProblem) return error.document.type.replace(/^.*:/, '');
    throw error;
  }
};

describe('a signed message', () => {
  it('is read as it was written, whatever its payload', async () => {
    await fc.assert(
      fc.asyncProperty(fc.jsonValue(), async (payload) => {
        const message = await check(bytesOf(signedWith(key, head, payload)));
        expect(JSON.parse(Buffer.from(message.payload).toString())).toEqual(
          JSON.parse(JSON.stringify(payload)),
        );
      }),
      { seed: 1, numRuns: 100 },
    );
  });

  it('is refused if any character is changed', async () => {
    const whole = signedWith(key, head, { a: 1 });
    const names = ['protected', 'payload', 'signature'] as const;
    await fc.assert(
      fc.asyncProperty(
        fc.constantFrom(...names),
        fc.nat(),
        fc.nat(63),
        async (name, place, letter) => {
          const text = whole[name] ?? '';
          const at = place % text.length;
          const other = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'[letter];
          const changed = text.slice(0, at) + other + text.slice(at + 1);
          fc.pre(changed !== text);
          expect(await kindOf(() => check(bytesOf({ ...whole, [name]: changed })))).not.toBe(
            'none',
          );
        },
      ),
      { seed: 2, numRuns: 300 },
    );
  });

  it('causes no internal error, whatever bytes arrive', async () => {
    const odd = fc.oneof(
      fc.uint8Array({ maxLength: 300 }),
      fc.jsonValue().map(bytesOf),
      fc
        .record({ protected: fc.jsonValue(), payload: fc.jsonValue(), signature: fc.string() })
        .map(({ protected: given, payload, signature }) => {
          const part = (value: unknown) => Buffer.from(JSON.stringify(value)).toString('base64url');
          return bytesOf({ protected: part(given), payload: part(payload), signature });
        }),
    );
    await fc.assert(
      fc.asyncProperty(odd, async (bytes) => {
        expect(await kindOf(() => check(new Uint8Array(bytes)))).not.toBe('none');
      }),
      { seed: 3, numRuns: 500 },
    );
  });

  it.each([
    ['a header that is not signed', { header: { kid: 'x' } }, {}],
    ['several signatures', { signatures: [] }, {}],
    ['an extension that must be understood', {}, { crit: ['b64'], b64: false }],
    ['both a key and an account', {}, { kid: 'https://a.example/account/1' }],
  ])('is refused with %s', async (_, beside, inHead) => {
    const message = { ...signedWith(key, { ...head, ...inHead }, {}), ...beside };
    expect(await kindOf(() => check(bytesOf(message)))).toBe('malformed');
  });
});

describe('the key of an account', () => {
  it('has the thumbprint of RFC 7638', () => {
    const n =
      '0vx7agoebGcQSuuPiLJXZptN9nndrQmbXEps2aiAFbWhM78LhWx4cbbfAAtVT86zwu1RK7aPFFxuhDR1L6tSoc_BJECPebWKRXjBZCiFV4n3oknjhMstn64tZ_2W-5JsGY4Hc5n9yBXArwl93lqt7_RN5w6Cf0h4QyQ5v-65YGjQR0_FDW2QvzqY368QQMicAtaSqzs8KJZgnYb9c7d0zgdAZHzu6qMQvRL5hajrn1n91CbOpbISD08qNLyrdkt-bFTWhAI4vMQFh6WeZu0fM4lFd2NcRwr3XPksINHaQ-G_xBniIqbw0Ls1jF44-csFCur-kEgU8awapJzKnqDKgw';
    const read = readAccountKey({ kty: 'RSA', n, e: 'AQAB', alg: 'RS256', kid: '2011-04-29' });
    expect(read.thumbprint).toBe('NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs');
    expect(readAccountKey(jwkOf(key)).thumbprint).toBe(thumbprintOf(key));
  });

  it('signs only with its own algorithms', async () => {
    const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;
    const ed25519 = generateKeyPairSync('ed25519').privateKey;
    const by = (alg: string, hash: string | null, signer = rsa, form = {}) => {
      const part = bytesOf({ ...head, alg, jwk: jwkOf(signer) }).toString('base64url');
      const signed = sign(hash, Buffer.from(`${part}.`), { key: signer, ...form });
      const message = { protected: part, payload: '', signature: signed.toString('base64url') };
      return kindOf(() => check(bytesOf(message)));
    };
    const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 48 };
    expect(await by('RS256', 'sha256')).toBe('none');
    expect(await by('PS384', 'sha384', rsa, pss)).toBe('none');
    expect(await by('EdDSA', null, ed25519)).toBe('none');
    expect(await by('ES384', 'sha384', key, { dsaEncoding: 'ieee-p1363' })).toBe('unauthorized');
    for (const alg of ['PS256', 'ES256']) expect(await by(alg, 'sha256')).toBe('unauthorized');
    for (const alg of ['none', 'HS256', 'constructor'])
      expect(await by(alg, 'sha256')).toBe('badSignatureAlgorithm');
  });

  it('is refused if it is short, private, of another kind, or expensive to check', async () => {
    const short = generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey;
    const other = generateKeyPairSync('ec', { namedCurve: 'secp256k1' }).privateKey;
    const rsa = jwkOf(generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey);
    for (const jwk of [
      jwkOf(short),
      jwkOf(other),
      { ...rsa, e: rsa['n'] },
      { kty: 'oct', k: 'AAAA' },
      key.export({ format: 'jwk' }),
      { kty: 'constructor' },
      { kty: { toString: 1 } },
      null,
    ])
      expect(await kindOf(() => readAccountKey(jwk))).toBe('badPublicKey');
  });
});
