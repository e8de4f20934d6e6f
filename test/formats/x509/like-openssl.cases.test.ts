import { constants, generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  algorithmOf,
  bitString,
  der,
  explicit,
  integer,
  isSignedBy,
  NULL,
  objectId,
  orderedName,
  readCertificate,
  readRequest,
  required,
  sequence,
  tags,
  time,
} from '../../../src/formats/x509/index.ts';
import { derInside, derValues, hex } from '../../../src/lib/index.ts';
import { cases } from '../../harness/all-cases.ts';
import { alteredDer } from '../../harness/altered-der.ts';
import { opensslFolder } from '../../harness/openssl.ts';

const pairs = {
  rsa: generateKeyPairSync('rsa', { modulusLength: 2048 }),
  ec: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
  ed25519: generateKeyPairSync('ed25519'),
  ed448: generateKeyPairSync('ed448'),
};
const ED25519 = algorithmOf('ed25519', { bits: 0, isPss: false }).id;

function orUndefined<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}

function contentWith(algorithm: Uint8Array): Buffer {
  const name = orderedName(['commonName', 'a']);
  const key = pairs.ed25519.publicKey.export({ format: 'der', type: 'spki' });
  const validity = sequence(time(Date.UTC(2020)), time(Date.UTC(2060)));
  return sequence(explicit(0, integer(2)), integer(0x80ff), algorithm, name, validity, name, key);
}

it('a signature is valid for us and for OpenSSL alike, whatever algorithm it names', () => {
  const sha256 = sequence(objectId('2.16.840.1.101.3.4.2.1'), NULL);
  const pss = (...parameters: readonly Uint8Array[]) =>
    sequence(objectId('1.2.840.113549.1.1.10'), sequence(explicit(0, sha256), ...parameters));
  const mask = explicit(1, sequence(objectId('1.2.840.113549.1.1.8'), sha256));
  const named = [
    ...(['rsa-2048', 'ecdsa-p256', 'ecdsa-p384', 'ed25519'] as const).flatMap((type) =>
      [256, 384].map((bits) => algorithmOf(type, { bits, isPss: false }).id),
    ),
    sequence(objectId('1.3.101.113')),
    pss(mask, explicit(2, integer(32))),
    pss(mask),
    pss(explicit(2, integer(32))),
  ];
  const padding = constants.RSA_PKCS1_PSS_PADDING;
  const made = [
    ['rsa', 'sha256', {}],
    ['rsa', 'sha384', {}],
    ['rsa', 'sha256', { padding, saltLength: 32 }],
    ['rsa', 'sha256', { padding, saltLength: 20 }],
    ['ec', 'sha256', {}],
    ['ec', 'sha384', {}],
    ['ed25519', null, {}],
    ['ed448', null, {}],
  ] as const;
  const verdicts = named.flatMap((algorithm) =>
    made.flatMap(([type, hash, form]) => {
      const { privateKey: key, publicKey } = pairs[type];
      const content = contentWith(algorithm);
      const signature = sign(hash, content, { key, ...form });
      return [0, 1].map((unusedBits) => {
        const whole = sequence(content, algorithm, bitString(signature, unusedBits));
        return {
          about: `${hex(algorithm)} ${type} ${hash} ${JSON.stringify(form)} ${unusedBits}`,
          own: orUndefined(() => isSignedBy(whole, publicKey)) === true,
          openssl: new X509Certificate(whole).verify(publicKey),
        };
      });
    }),
  );
  expect(verdicts.filter(({ own, openssl }) => own !== openssl)).toEqual([]);
  expect(verdicts.filter(({ own }) => own).length).toBeGreaterThan(8);
});

it('an altered certificate that both can read has the same serial number and times as in OpenSSL', () => {
  const whole = sequence(contentWith(ED25519), ED25519, bitString(Buffer.alloc(64)));
  let compared = 0;
  for (const altered of fc.sample(alteredDer(fc.constant(whole)), cases(300, 5_000))) {
    const own = orUndefined(() => readCertificate(altered));
    const other = own && orUndefined(() => new X509Certificate(altered));
    if (own === undefined || other === undefined) continue;
    const times = [other.validFrom, other.validTo].map(Date.parse);
    if (times.some(Number.isNaN) || other.serialNumber.startsWith('-')) continue;
    compared++;
    expect([BigInt(`0x${own.serial}`), own.notBeforeMs, own.notAfterMs]).toEqual([
      BigInt(`0x${other.serialNumber}`),
      ...times,
    ]);
  }
  expect(compared).toBeGreaterThan(30);
});

it('OpenSSL accepts every altered signing request that we accept', () => {
  const openssl = opensslFolder();
  const { privateKey } = pairs.ed25519;
  openssl.write('key', privateKey.export({ format: 'pem', type: 'pkcs8' }));
  const sample = openssl.run(
    'req -new -key key -subj /O=Shop/CN=a.example -outform DER -addext subjectAltName=DNS:a.example,IP:192.0.2.1 -addext keyUsage=critical,digitalSignature',
  );
  expect(readRequest(sample).altNames).toMatchObject({ dns: ['a.example'], ips: ['192.0.2.1'] });
  const signedAgain = alteredDer(fc.constant(required(derInside(sample)[0]).whole)).map((content) =>
    sequence(content, ED25519, bitString(sign(null, content, privateKey))),
  );
  const requests = fc.oneof(signedAgain, alteredDer(fc.constant(sample)));
  const accepted = fc
    .sample(fc.noBias(requests), cases(150, 3_000))
    .filter((request) => orUndefined(() => readRequest(request)) !== undefined);
  const refused = [...new Set(accepted.map(hex))].filter((request) => {
    openssl.write('request', Buffer.from(request, 'hex'));
    const { stderr } = openssl.attempt('req -in request -inform DER -noout -verify');
    return !String(stderr).includes('verify OK');
  });
  expect(accepted.length).toBeGreaterThan(10);
  expect(refused).toEqual([]);
});

it('a tag in its long form is refused, because its second byte would be read as a length', () => {
  const tagged = Buffer.from('9f020100', 'hex');
  expect(() => derValues(tagged)).toThrow(RangeError);
  expect(derValues(der(tags.octetString, tagged))).toHaveLength(1);
});
