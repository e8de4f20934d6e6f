import { createPrivateKey, createPublicKey } from 'node:crypto';
import type { JWK } from 'jose';
import { type KeyPairType, newKeyPair } from '../../../formats/key-pairs/index.ts';
import { newUuid, type Random, type Requester } from '../../../lib/index.ts';
import type { Algorithm } from '../../../vault/identity/index.ts';
import { SIGNING_ALGORITHMS as ALGORITHMS } from '../../../vault/index.ts';
import type { Claims } from './claims-template.ts';

interface KeyPair {
  /** The public key and its id, as published. The field's name is stored on disk. */
  readonly told: JWK;
  readonly secret: JWK;
}

/** A named key, which gets a new key pair at each rotation. */
export interface SigningKey {
  readonly algorithm: Algorithm;
  readonly rotationPeriodMs: number;
  /** How long signatures remain valid after a rotation. */
  readonly verificationTtlMs: number;
  /** The clients for which the key signs; "*": all. */
  readonly allowedClientIds: readonly string[];
  readonly current: KeyPair;
  /** The next key pair, published long before its use, so that clients which cache the keys already have it. */
  readonly next: KeyPair;
  readonly former: readonly { readonly told: JWK; readonly untilMs: number }[];
  readonly rotatesAtMs: number;
  /** Since when the current pair signs. Imported keys and those of older releases lack it. */
  readonly sinceMs?: number;
}

/** The library for signed tokens. It is loaded on first use, so that nodes start without it. */
const library = () => import('jose');

const KEY_TYPES: Readonly<Record<Algorithm, KeyPairType>> = {
  RS256: 'rsa-2048',
  RS384: 'rsa-2048',
  RS512: 'rsa-2048',
  ES256: 'ecdsa-p256',
  ES384: 'ecdsa-p384',
  ES512: 'ecdsa-p521',
  EdDSA: 'ed25519',
};

export async function newPair(
  algorithm: Algorithm,
  random: Random,
  requester?: Requester,
): Promise<KeyPair> {
  const pkcs8 = await newKeyPair(KEY_TYPES[algorithm], requester);
  const key = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
  const secret = key.export({ format: 'jwk' }) as JWK;
  const publicJwk = createPublicKey(key).export({ format: 'jwk' }) as JWK;
  return { told: { ...publicJwk, use: 'sig', alg: algorithm, kid: newUuid(random) }, secret };
}

/** Makes the next key pair the current one. Signatures of the previous pair remain valid for a while. */
export function rotated(
  key: SigningKey,
  next: KeyPair,
  nowMs: number,
  verificationTtlMs = key.verificationTtlMs,
): SigningKey {
  return {
    ...retired(key, nowMs, verificationTtlMs),
    current: key.next,
    sinceMs: nowMs,
    next,
    rotatesAtMs: nowMs + key.rotationPeriodMs,
  };
}

/** Adds the current key pair to those that are only used to check signatures. */
export function retired(key: SigningKey, nowMs: number, ttlMs = key.verificationTtlMs): SigningKey {
  const previous = key.former.filter(({ untilMs }) => untilMs > nowMs);
  if (ttlMs > 0) previous.push({ told: key.current.told, untilMs: nowMs + ttlMs });
  return { ...key, former: previous };
}

/** The public keys for checking signatures. */
export function publicKeysOf(keys: readonly SigningKey[], nowMs: number): readonly JWK[] {
  return keys.flatMap(({ current, next, former }) => [
    current.told,
    next.told,
    ...former.filter(({ untilMs }) => untilMs > nowMs).map(({ told }) => told),
  ]);
}

export function signsFor({ allowedClientIds }: SigningKey, clientId: string): boolean {
  return allowedClientIds.includes('*') || allowedClientIds.includes(clientId);
}

/** @param typ the type of token, so that one type isn't accepted in place of another. */
export async function sign(
  { algorithm, current }: SigningKey,
  claims: Claims,
  typ = 'JWT',
): Promise<string> {
  const { importJWK, SignJWT } = await library();
  const header = { alg: algorithm, kid: current.told.kid ?? '', typ };
  return await new SignJWT({ ...claims })
    .setProtectedHeader(header)
    .sign(await importJWK(current.secret, algorithm));
}

export interface Expected {
  readonly issuer: string;
  /** The required audience. If absent, any is accepted. */
  readonly audience?: string;
  readonly typ?: string;
  readonly nowMs: number;
}

/** @returns the claims, or the reason why the token is invalid. */
export async function check(
  token: string,
  keys: readonly SigningKey[],
  { issuer, audience, typ = 'JWT', nowMs }: Expected,
): Promise<Claims | string> {
  const { createLocalJWKSet, errors, jwtVerify } = await library();
  try {
    const known = createLocalJWKSet({ keys: [...publicKeysOf(keys, nowMs)] });
    const { payload, protectedHeader } = await jwtVerify(token, known, {
      issuer,
      algorithms: [...ALGORITHMS],
      currentDate: new Date(nowMs),
      requiredClaims: ['sub', 'exp'],
      ...(audience === undefined ? {} : { audience }),
    });
    // Identity tokens that Vault signed with an imported key name no type.
    return (protectedHeader.typ ?? 'JWT') === typ ? payload : 'unexpected "typ" JWT header value';
  } catch (error) {
    if (error instanceof errors.JOSEError) return error.message;
    throw error;
  }
}
