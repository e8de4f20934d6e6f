import type { KeyObject } from 'node:crypto';
import type { FlattenedJWSInput } from 'jose';
import { isPayload, utf8Text } from '../../../../lib/index.ts';
import { malformed } from './problem.ts';

/** A message of an ACME client: a flattened JWS (RFC 8555 6.2). Its signature is not verified yet. */
export interface SignedMessage {
  readonly algorithm: string;
  /** The message's anti-replay nonce; "" for none. */
  readonly nonce: string;
  readonly url: string;
  /** Identifies the sender by the URL of their account. New accounts send `jwk`, the key itself. */
  readonly kid: string | undefined;
  readonly jwk: unknown;
  readonly payload: Uint8Array;
  /** The encoded parts, as they were sent. */
  readonly parts: FlattenedJWSInput;
}

type Members = Readonly<Record<string, unknown>>;

/** Parses the body of an ACME request as a JWS. @throws AcmeProblem `malformed` */
export function readSignedMessage(bytes: Uint8Array): SignedMessage {
  return signedMessageOf(jsonIn(bytes, 'The body'));
}

/** Parses a JWS that is already decoded from JSON. @throws AcmeProblem `malformed` */
export function signedMessageOf(sent: unknown): SignedMessage {
  const jws = membersOf(sent, 'The message');
  if ('header' in jws || 'signatures' in jws)
    throw malformed('The message has a header that is not signed, or several signatures');
  const parts = {
    protected: base64urlIn(jws['protected']),
    payload: base64urlIn(jws['payload']),
    signature: base64urlIn(jws['signature']),
  };
  const head = membersOf(jsonIn(bytesOf(parts.protected), 'The header'), 'The header');
  const { alg, nonce = '', url, kid, jwk } = head;
  // Critical extensions are rejected, because ignoring one could change the meaning of what was signed (RFC 7515
  // 4.1.11, RFC 7797).
  if ('crit' in head || 'b64' in head) throw malformed('The header requires extensions of JWS');
  if (typeof alg !== 'string' || typeof url !== 'string' || typeof nonce !== 'string')
    throw malformed('The header lacks "alg", "nonce" or "url"');
  if ((kid === undefined) === (jwk === undefined))
    throw malformed('The header needs either "jwk" or "kid"');
  if (kid !== undefined && typeof kid !== 'string') throw malformed('"kid" is not a text');
  return { algorithm: alg, nonce, url, kid, jwk, payload: bytesOf(parts.payload), parts };
}

/** Verifies a message with a public key or a shared secret. The algorithm has to fit the key. */
export async function isSignedWith(
  key: KeyObject | Uint8Array,
  { parts }: SignedMessage,
): Promise<boolean> {
  const { flattenedVerify } = await import('jose');
  return await flattenedVerify(parts, key).then(
    () => true,
    () => false,
  );
}

/** The fields of a payload; undefined for an empty one, which only reads (RFC 8555 6.3). */
export function fieldsIn({ payload }: SignedMessage): Members | undefined {
  return payload.length === 0
    ? undefined
    : membersOf(jsonIn(payload, 'The payload'), 'The payload');
}

/** Decodes base64url. @throws AcmeProblem `malformed` */
export const bytesOf = (text: unknown): Uint8Array =>
  new Uint8Array(Buffer.from(base64urlIn(text), 'base64url'));

/** Only the canonical encoding is accepted, because others would make the same message look different. */
function base64urlIn(text: unknown): string {
  if (typeof text !== 'string') throw malformed('The message lacks a part');
  if (Buffer.from(text, 'base64url').toString('base64url') !== text)
    throw malformed('A part of the message is no base64url');
  return text;
}

function jsonIn(bytes: Uint8Array, what: string): unknown {
  try {
    return JSON.parse(utf8Text(bytes));
  } catch {
    throw malformed(`${what} is not JSON`);
  }
}

function membersOf(value: unknown, what: string): Members {
  if (isPayload(value)) return value;
  throw malformed(`${what} is not a JSON object`);
}
