import { createHmac, timingSafeEqual } from 'node:crypto';
import {
  concatBytes,
  fromHex,
  hex,
  lengthPrefixed,
  StrongroomError,
  sha256,
  utf8Bytes,
} from '../../../lib/index.ts';
import { type NodeIdentity, nodeUri } from './names.ts';

const PREFIX = 'srk.';
const HASH_BYTES = 32;
const KEY_CHARS_MIN = 32;

/** The facts that a joining node proves with the key, so that nobody can change them on the way. */
export interface KeyedRequest {
  /** SHA-256 of the CA's DER, in hex, as the node has seen it. */
  readonly caFingerprint: string;
  /** SHA-256 of the node's own public key, in hex. */
  readonly keyFingerprint: string;
  readonly name: string;
  readonly kind: string;
  readonly region: string;
  /** More hosts for the joining node's certificate. */
  readonly hosts: readonly string[];
}

/**
 * A secret that all nodes of a cluster have in a file. With it they join without a token for each. It never leaves the
 * node: both sides send only proofs that they know it, which are void for any other cluster or node.
 */
export class JoinKey {
  readonly #key: Uint8Array;

  /** @throws StrongroomError `config.invalid` */
  constructor(text: string, file: string) {
    const key = text.trim();
    if (key.length < KEY_CHARS_MIN)
      throw new StrongroomError(
        'config.invalid',
        `Cannot use the join key in ${file}: it has fewer than ${KEY_CHARS_MIN} characters; create one with: openssl rand -hex 32`,
      );
    this.#key = utf8Bytes(key);
  }

  /** Returns the node's proof that it has the key, which it sends in place of a join token. */
  tokenFor(request: KeyedRequest): string {
    const proof = this.#proofOf('join', request);
    return (
      PREFIX + Buffer.from(concatBytes(fromHex(request.caFingerprint), proof)).toString('base64url')
    );
  }

  /** @returns an id of the request; undefined if it was not made with this key. */
  idOf(joinToken: string, request: Omit<KeyedRequest, 'caFingerprint'>): string | undefined {
    const { caFingerprint, proof } = readKeyedToken(joinToken);
    const expected = this.#proofOf('join', { ...request, caFingerprint });
    if (proof.length !== HASH_BYTES || !timingSafeEqual(proof, expected)) return undefined;
    return hex(sha256(proof)).slice(0, 32);
  }

  /** Returns the cluster's proof that it has the key, without which the node would trust anybody who answers. */
  answerTo(joinToken: string, certificate: string): string {
    return hex(this.#proof('admit', utf8Bytes(joinToken), utf8Bytes(certificate)));
  }

  /** Returns a member's proof that it has the key, with which it requests more hosts for its certificate. */
  proofOfHosts(member: NodeIdentity, hosts: readonly string[]): string {
    return hex(this.#proof('hosts', ...[nodeUri(member), ...hosts].map((text) => utf8Bytes(text))));
  }

  isProofOfHosts(proof: string, member: NodeIdentity, hosts: readonly string[]): boolean {
    const digestOf = (text: string) => sha256(utf8Bytes(text));
    return timingSafeEqual(digestOf(proof), digestOf(this.proofOfHosts(member, hosts)));
  }

  #proofOf(what: string, request: KeyedRequest) {
    const { caFingerprint, keyFingerprint, name, kind, region, hosts } = request;
    const texts = [caFingerprint, keyFingerprint, name, kind, region, ...hosts];
    return this.#proof(what, ...texts.map((text) => utf8Bytes(text)));
  }

  #proof(what: string, ...parts: readonly Uint8Array[]): Uint8Array {
    const message = lengthPrefixed(utf8Bytes(`strongroom join key ${what}`), ...parts);
    return createHmac('sha256', this.#key).update(message).digest();
  }
}

export const isKeyed = (joinToken: string): boolean => joinToken.startsWith(PREFIX);

/** @returns the CA that the node has seen, and its proof. Both are empty in a damaged token. */
export function readKeyedToken(joinToken: string): {
  readonly caFingerprint: string;
  readonly proof: Uint8Array;
} {
  const bytes = new Uint8Array(Buffer.from(joinToken.slice(PREFIX.length), 'base64url'));
  return { caFingerprint: hex(bytes.subarray(0, HASH_BYTES)), proof: bytes.subarray(HASH_BYTES) };
}
