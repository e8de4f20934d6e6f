import { createHmac } from 'node:crypto';
import type { Uuid } from '../../barrier/index.ts';
import {
  checkLetters,
  equalBytes,
  type Random,
  randomLetters,
  writeCheck,
} from '../../lib/index.ts';
import { ROOT_NAMESPACE } from '../records/record-areas.ts';

/** The size of a token's secret part: 224 random bits and a checksum. */
const SECRET_BYTES = 32;
/** The random letters of a token in Vault's form: 119 bits. With the checksum, it is as long as those of Vault. */
const LETTERS = 20;
const ACCESSOR_BYTES = 18;
/** A token that a person chose. It contains no namespace, so it belongs to the root namespace. */
const CHOSEN = /^(?!srt\.)[\x21-\x2d\x2f-\x7e]{1,128}$/;
const FORMAT = /^(?:srt\.[\w-]{43}|hvs\.[A-Za-z0-9]{24})(?:\.([\w-]{22}))?$/;

/** The prefix of new tokens. Clients of Vault know `hvs`, and every node accepts both. */
export type TokenForm = 'srt' | 'hvs';

/**
 * Creates a token from its prefix and 28 random bytes (20 letters in Vault's form) with a checksum. Outside the root
 * namespace, "." and the namespace's id follow, so that a token leads to its namespace without a table that would
 * outlive it.
 */
export function newToken(random: Random, namespace: Uuid, form: TokenForm): string {
  const token = `${form}.${form === 'hvs' ? checkedLetters(random) : secretText(random)}`;
  return equalBytes(namespace, ROOT_NAMESPACE) ? token : `${token}.${base64url(namespace)}`;
}

function checkedLetters(random: Random): string {
  const letters = randomLetters(random, LETTERS);
  return letters + checkLetters(letters);
}

function secretText(random: Random): string {
  const secret = random.bytes(SECRET_BYTES);
  writeCheck(secret);
  const text = base64url(secret);
  secret.fill(0);
  return text;
}

/** Whether people may choose this text as a token. */
export function isChosenToken(text: string): boolean {
  return CHOSEN.test(text);
}

/**
 * Creates an accessor, which identifies a token but can't be used as one. It has only letters and digits, as in Vault,
 * because command lines take a leading dash for a flag. That leaves over 140 random bits.
 */
export function newAccessor(random: Random): string {
  return base64url(random.bytes(ACCESSOR_BYTES)).replaceAll('-', 'A').replaceAll('_', 'B');
}

/** The namespace that a token names; undefined if the text doesn't look like a token. */
export function namespaceOfToken(token: string): Uuid | undefined {
  const match = FORMAT.exec(token);
  if (match === null) return CHOSEN.test(token) ? ROOT_NAMESPACE : undefined;
  const [, id] = match;
  return id === undefined ? ROOT_NAMESPACE : new Uint8Array(Buffer.from(id, 'base64url'));
}

/**
 * The hash under which a token is stored and looked up. It is keyed, so that someone who reads the state can't test
 * guesses. Whole hashes are compared, so the timing reveals nothing about the token.
 */
export function hashToken(key: Uint8Array, token: string): string {
  return createHmac('sha256', key).update(token).digest('base64url');
}

function base64url(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64url');
}
