import { timingSafeEqual } from 'node:crypto';
import {
  concatBytes,
  fromHex,
  hex,
  invalidRequest,
  lengthPrefixed,
  type Random,
  StrongroomError,
  sha256,
  utf8Bytes,
} from '../../../lib/index.ts';

const PREFIX = 'srj.';
const VERSION = 1;
const ID_BYTES = 16;
const SECRET_BYTES = 32;
const FINGERPRINT_BYTES = 32;
const CHECK_BYTES = 4;
const BODY_BYTES = 1 + ID_BYTES + SECRET_BYTES + FINGERPRINT_BYTES + 8;
const TTL_MS_MAX = 30 * 24 * 3600 * 1000;
const TTL_MS_MIN = 1000;

export interface JoinToken {
  /** The token's id in hex. It identifies the record, and is not secret. */
  readonly id: string;
  readonly secret: Uint8Array;
  /** SHA-256 of the cluster CA's DER, in hex. The joining node trusts only this CA. */
  readonly caFingerprint: string;
  readonly expiresAtMs: number;
}

/** The cluster's record of a join token. The token cannot be rebuilt from it. */
export interface JoinTokenRecord {
  readonly id: string;
  /** The hash of the token's secret, in hex. */
  readonly secretHash: string;
  readonly kind: 'voter' | 'replica';
  readonly region: string;
  /** The only node name that the token may be used for; empty for any name. */
  readonly name: string;
  /** DNS names and IP addresses that the node may have in its certificate without further proof. */
  readonly hosts?: readonly string[];
  readonly expiresAtMs: number;
  /** Fingerprint of the key that used the token. */
  readonly usedBy?: string;
}

/**
 * Creates a join token for one use. Show `text` once, and store `record`.
 *
 * @throws StrongroomError `request.invalid` for a lifetime under a second or over 30 days.
 */
export function createJoinToken(options: {
  readonly caFingerprint: string;
  readonly kind: 'voter' | 'replica';
  readonly region: string;
  readonly name?: string;
  readonly hosts?: readonly string[];
  readonly ttlMs: number;
  readonly nowMs: number;
  readonly random: Random;
}): { readonly text: string; readonly record: JoinTokenRecord } {
  if (!(options.ttlMs >= TTL_MS_MIN && options.ttlMs <= TTL_MS_MAX)) {
    throw invalidRequest(
      `Cannot create a join token that is valid for ${options.ttlMs} ms: choose from ${TTL_MS_MIN} to ${TTL_MS_MAX}`,
    );
  }
  const id = options.random.bytes(ID_BYTES);
  const secret = options.random.bytes(SECRET_BYTES);
  const expiresAtMs = Math.floor(options.nowMs + options.ttlMs);
  const expiry = new Uint8Array(8);
  new DataView(expiry.buffer).setBigUint64(0, BigInt(expiresAtMs));
  const fingerprint = fromHex(options.caFingerprint);
  const body = concatBytes(Uint8Array.of(VERSION), id, secret, fingerprint, expiry);
  return {
    text: PREFIX + Buffer.from(concatBytes(body, checksum(body))).toString('base64url'),
    record: {
      id: hex(id),
      secretHash: hashSecret(id, secret),
      kind: options.kind,
      region: options.region,
      name: options.name ?? '',
      hosts: options.hosts ?? [],
      expiresAtMs,
    },
  };
}

/**
 * Parses a join token. The checksum detects copying mistakes before anything is sent.
 *
 * @throws StrongroomError `cluster.join-refused`; the message does not contain the token.
 */
export function parseJoinToken(text: string): JoinToken {
  const trimmed = text.trim();
  const encoded = trimmed.slice(PREFIX.length);
  const bytes = new Uint8Array(Buffer.from(encoded, 'base64url'));
  const isWhole =
    trimmed.startsWith(PREFIX) &&
    bytes.length === BODY_BYTES + CHECK_BYTES &&
    // The decoder skips characters that it does not know, so only the exact text is accepted.
    Buffer.from(bytes).toString('base64url') === encoded;
  const body = bytes.subarray(0, BODY_BYTES);
  if (!isWhole || !timingSafeEqual(checksum(body), bytes.subarray(BODY_BYTES))) {
    throw refused('it is not a join token, or it is incomplete; copy it again');
  }
  if (body[0] !== VERSION) throw refused('it was created by another version of Strongroom');
  let at = 1;
  const take = (count: number) => body.slice(at, (at += count));
  const id = hex(take(ID_BYTES));
  const secret = take(SECRET_BYTES);
  const caFingerprint = hex(take(FINGERPRINT_BYTES));
  const view = new DataView(body.buffer, body.byteOffset + at, 8);
  return { id, secret, caFingerprint, expiresAtMs: Number(view.getBigUint64(0)) };
}

/**
 * Decides whether a join token admits a node.
 *
 * @param record the stored record with the token's id, if there is one.
 * @param requester the node's name and the fingerprint of its key. A node whose answer was lost repeats the request with
 * the same key, and is admitted again.
 * @returns `fresh`: mark the record as used by `requester`; `again`: this node used it before.
 * @throws StrongroomError `cluster.join-refused`
 */
export function checkJoinToken(
  record: JoinTokenRecord | undefined,
  token: JoinToken,
  requester: { readonly keyFingerprint: string; readonly name: string },
  nowMs: number,
): 'fresh' | 'again' {
  // An unknown id and a wrong secret get the same response, so guessing reveals nothing.
  const presented = hashSecret(fromHex(token.id), token.secret);
  const stored = record?.secretHash ?? '0'.repeat(64);
  // The record of an expired token is deleted soon, so the time in the token itself explains the refusal.
  if (record === undefined && nowMs >= token.expiresAtMs) throw expired(token.expiresAtMs);
  if (!timingSafeEqual(fromHex(presented), fromHex(stored)) || record === undefined) {
    throw refused('this cluster did not issue it, or no longer has it; create a new one');
  }
  if (record.usedBy !== undefined) {
    if (record.usedBy === requester.keyFingerprint) return 'again';
    throw refused('it was already used by another node; create a new one');
  }
  // The stored deadline counts, not the one in the token.
  if (nowMs >= record.expiresAtMs) throw expired(record.expiresAtMs);
  if (record.name !== '' && record.name !== requester.name) {
    throw refused(`it is for a node named "${record.name}"`);
  }
  return 'fresh';
}

function hashSecret(id: Uint8Array, secret: Uint8Array): string {
  return hex(sha256(lengthPrefixed(utf8Bytes('strongroom join token'), id, secret)));
}

function checksum(body: Uint8Array): Uint8Array {
  return sha256(body).subarray(0, CHECK_BYTES);
}

function expired(atMs: number): StrongroomError {
  return refused(`it expired at ${new Date(atMs).toISOString()}; create a new one`);
}

function refused(why: string): StrongroomError {
  return new StrongroomError('cluster.join-refused', `Cannot join with this token: ${why}`);
}
