import { createHmac } from 'node:crypto';
import { type Clock, equalBytes, type Random, type SecretBytes, utf8Bytes } from '../lib/index.ts';
import { derive } from './envelope.ts';

const PROOF_INFO = utf8Bytes('strongroom/root-proof/v1');
const CHALLENGE_INFO = utf8Bytes('strongroom/root-challenge/v1');
const KEY_BYTES = 32;
const CHANCE_BYTES = 16;
const TIME_BYTES = 8;
/** How long a challenge is valid: enough for a slow connection and two clocks that differ slightly. */
const VALID_MS = 60_000;

/** The response to `challenge` that proves possession of the root key without revealing it. */
export function proveRoot(root: SecretBytes, challenge: Uint8Array): Uint8Array {
  return tag(root, PROOF_INFO, challenge);
}

/**
 * A challenge for `proveRoot`. A new leader recognizes it, too, because it contains its time and a tag that only nodes
 * with the root can compute.
 */
export function rootChallenge(root: SecretBytes, clock: Clock, random: Random): Uint8Array {
  const time = Buffer.alloc(TIME_BYTES);
  time.writeBigUInt64BE(BigInt(clock.wallMs()));
  const body = Buffer.concat([time, random.bytes(CHANCE_BYTES)]);
  return new Uint8Array(Buffer.concat([body, tag(root, CHALLENGE_INFO, body)]));
}

export type ProofOutcome = 'proved' | 'wrong' | 'too-late';

export function checkRootProof(
  root: SecretBytes,
  { challenge, proof }: { readonly challenge: Uint8Array; readonly proof: Uint8Array },
  clock: Clock,
): ProofOutcome {
  const body = challenge.subarray(0, TIME_BYTES + CHANCE_BYTES);
  const isOurs = equalBytes(challenge.subarray(body.length), tag(root, CHALLENGE_INFO, body));
  if (!isOurs || !equalBytes(proof, proveRoot(root, challenge))) return 'wrong';
  const madeMs = Number(Buffer.from(body).readBigUInt64BE());
  return Math.abs(clock.wallMs() - madeMs) <= VALID_MS ? 'proved' : 'too-late';
}

function tag(root: SecretBytes, info: Uint8Array, bytes: Uint8Array): Uint8Array {
  const key = derive(root.reveal(), new Uint8Array(0), info, KEY_BYTES);
  const mac = createHmac('sha256', key).update(bytes).digest();
  key.fill(0);
  return new Uint8Array(mac);
}
