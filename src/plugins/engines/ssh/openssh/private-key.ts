import {
  createPrivateKey,
  createPublicKey,
  type JsonWebKey,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import { keyPairTypeOf, keyPairTypes } from '../../../../formats/key-pairs/index.ts';
import { invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import { base64url, publicKeyOf } from './public-key.ts';
import { SshReader, string, uint32 } from './wire-format.ts';

const MAGIC = 'openssh-key-v1\0';
const LINE = 70;

/**
 * Reads a private key as `ssh-keygen` or OpenSSL writes it. @returns PKCS#8 in DER.
 * @throws StrongroomError `request.invalid`
 */
export function readPrivateKey(pem: string): Uint8Array {
  const key = keyIn(pem.trim());
  if (keyPairTypeOf(key) === undefined)
    throw invalid(`its type is not one of ${keyPairTypes.join(', ')}`);
  return new Uint8Array(key.export({ format: 'der', type: 'pkcs8' }));
}

function keyIn(pem: string): KeyObject {
  const own =
    /^-----BEGIN OPENSSH PRIVATE KEY-----([\s\S]+)-----END OPENSSH PRIVATE KEY-----$/.exec(
      pem,
    )?.[1];
  try {
    return own === undefined
      ? createPrivateKey(pem)
      : createPrivateKey({ key: openSshKey(Buffer.from(own, 'base64')), format: 'jwk' });
  } catch (error) {
    if (error instanceof StrongroomError) throw error;
    throw invalid('it is not a private key in PEM, or it has a passphrase');
  }
}

/** Parses a private key in OpenSSH's own format (PROTOCOL.key). */
function openSshKey(file: Uint8Array): JsonWebKey {
  const outer = new SshReader(file);
  const magic = Buffer.from(outer.raw(MAGIC.length)).toString('latin1');
  const cipher = outer.text();
  outer.string();
  outer.string();
  if (magic !== MAGIC || outer.uint32() !== 1)
    throw invalid('it is not a file with exactly one key');
  if (cipher !== 'none') throw invalid('it has a passphrase: remove that with ssh-keygen -p');
  outer.string();
  const inner = new SshReader(outer.string());
  inner.raw(8);
  const type = inner.text();
  if (type === 'ssh-rsa') return rsaKey(inner);
  if (type === 'ssh-ed25519') return ed25519Key(inner);
  return ecdsaKey(inner);
}

function ed25519Key(reader: SshReader): JsonWebKey {
  const x = reader.string();
  const d = reader.string().subarray(0, 32);
  return { kty: 'OKP', crv: 'Ed25519', x: base64url(x), d: base64url(d) };
}

function ecdsaKey(reader: SshReader): JsonWebKey {
  const crv = reader.text().replace('nistp', 'P-');
  const point = reader.string();
  const length = (point.length - 1) / 2;
  const d = Buffer.from(reader.string())
    .toString('hex')
    .padStart(2 * length, '0')
    .slice(-2 * length);
  return {
    kty: 'EC',
    crv,
    x: base64url(point.subarray(1, 1 + length)),
    y: base64url(point.subarray(1 + length)),
    d: base64url(Buffer.from(d, 'hex')),
  };
}

function rsaKey(reader: SshReader): JsonWebKey {
  const [n, e, d, qi, p, q] = Array.from({ length: 6 }, () => number(reader.string())) as [
    bigint,
    bigint,
    bigint,
    bigint,
    bigint,
    bigint,
  ];
  const parts = { n, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi };
  return {
    kty: 'RSA',
    ...Object.fromEntries(
      Object.entries(parts).map(([name, value]) => {
        const digits = value.toString(16);
        return [
          name,
          base64url(Buffer.from(digits.padStart(digits.length + (digits.length % 2), '0'), 'hex')),
        ];
      }),
    ),
  };
}

function number(bytes: Uint8Array): bigint {
  return BigInt(`0x0${Buffer.from(bytes).toString('hex')}`);
}

function invalid(why: string): StrongroomError {
  return invalidRequest(`Cannot read private_key: ${why}`);
}

/** Formats a key so that every `ssh` can read it. @param pkcs8 in DER */
export function privateKeyText(pkcs8: Uint8Array): string {
  const key = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
  if (key.asymmetricKeyType === 'rsa')
    return key.export({ format: 'pem', type: 'pkcs1' }) as string;
  if (key.asymmetricKeyType === 'ec') return key.export({ format: 'pem', type: 'sec1' }) as string;
  // `ssh` reads Ed25519 keys only in its own format.
  const { x = '', d = '' } = key.export({ format: 'jwk' });
  const [own, secret] = [Buffer.from(x, 'base64url'), Buffer.from(d, 'base64url')];
  const { blob } = publicKeyOf(createPublicKey(key).export({ format: 'der', type: 'spki' }));
  const check = randomBytes(4);
  const inner = Buffer.concat([
    check,
    check,
    string('ssh-ed25519'),
    string(own),
    string(Buffer.concat([secret, own])),
    string(''),
  ]);
  const padding = Buffer.from(
    Array.from({ length: (8 - (inner.length % 8)) % 8 }, (_, at) => at + 1),
  );
  const file = Buffer.concat([
    Buffer.from(MAGIC),
    string('none'),
    string('none'),
    string(''),
    uint32(1),
    string(blob),
    string(Buffer.concat([inner, padding])),
  ]).toString('base64');
  const lines = file.match(new RegExp(`.{1,${LINE}}`, 'g')) ?? [];
  return `-----BEGIN OPENSSH PRIVATE KEY-----\n${lines.join('\n')}\n-----END OPENSSH PRIVATE KEY-----\n`;
}
