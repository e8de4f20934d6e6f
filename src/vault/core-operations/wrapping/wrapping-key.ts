import { createECDH, createPrivateKey, type KeyObject, sign } from 'node:crypto';
import type { Barrier } from '../../../barrier/index.ts';

/** The order of P-521 (SEC 2, 2.6.1). */
const ORDER = BigInt(
  '0x01fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffa51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409',
);
const SCALAR_BYTES = 66;
/** The key is derived from three parts of 32 bytes, so that reducing them to a scalar has no noticeable bias. */
const PARTS = [1, 2, 3] as const;

const known = new WeakMap<object, { readonly version: number; readonly key: WrappingKey }>();

/**
 * Signs the tokens of wrapped responses, so that recipients can check where a token comes from before they use it. All
 * nodes derive the same key from the keyring, and it is never stored.
 */
export class WrappingKey {
  /** The coordinates of the public key. */
  readonly x: bigint;
  readonly y: bigint;
  readonly #key: KeyObject;

  private constructor(scalar: Buffer) {
    const pair = createECDH('secp521r1');
    pair.setPrivateKey(scalar);
    const point = pair.getPublicKey().subarray(1);
    const [x, y] = [point.subarray(0, SCALAR_BYTES), point.subarray(SCALAR_BYTES)];
    const text = (bytes: Buffer) => bytes.toString('base64url');
    const jwk = { kty: 'EC', crv: 'P-521', d: text(scalar), x: text(x), y: text(y) };
    this.#key = createPrivateKey({ key: jwk, format: 'jwk' });
    this.x = numberOf(x);
    this.y = numberOf(y);
  }

  static of(barrier: Pick<Barrier, 'deriveSecret' | 'secretsVersion'>): WrappingKey {
    const found = known.get(barrier);
    const version = barrier.secretsVersion();
    if (found?.version === version) return found.key;
    const parts = PARTS.map((part) => {
      using secret = barrier.deriveSecret(`wrapping key ${part}`);
      return Buffer.from(secret.reveal());
    });
    const number = (numberOf(Buffer.concat(parts)) % (ORDER - 1n)) + 1n;
    const scalar = Buffer.from(number.toString(16).padStart(2 * SCALAR_BYTES, '0'), 'hex');
    const created = new WrappingKey(scalar);
    for (const bytes of [scalar, ...parts]) bytes.fill(0);
    known.set(barrier, { version, key: created });
    return created;
  }

  /** Returns a JWT (RFC 7519) with these claims. */
  sign(claims: Readonly<Record<string, string | number>>): string {
    const [head, body] = [{ alg: 'ES512', typ: 'JWT' }, claims].map((part) =>
      Buffer.from(JSON.stringify(part)).toString('base64url'),
    );
    const text = `${head}.${body}`;
    const key = { key: this.#key, dsaEncoding: 'ieee-p1363' } as const;
    return `${text}.${sign('sha512', Buffer.from(text), key).toString('base64url')}`;
  }
}

function numberOf(bytes: Uint8Array): bigint {
  return BigInt(`0x${Buffer.from(bytes).toString('hex')}`);
}
