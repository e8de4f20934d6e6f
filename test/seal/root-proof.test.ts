import fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Clock, SecretBytes, SystemRandom, systemClock } from '../../src/lib/index.ts';
import { checkRootProof, proveRoot, rootChallenge } from '../../src/seal/index.ts';

const random = new SystemRandom();
const at = (wallMs: number): Clock => ({ ...systemClock, wallMs: () => wallMs });
const rootOf = (seed: number) => SecretBytes.take(new Uint8Array(32).fill(seed));

test('only a holder of the root can answer the challenge of an unsealed node, and only in time', () => {
  fc.assert(
    fc.property(fc.nat(255), fc.nat(255), fc.integer({ min: -90, max: 90 }), (one, other, late) => {
      const root = rootOf(one);
      const challenge = rootChallenge(root, at(1_000_000_000), random);
      const proof = proveRoot(rootOf(other), challenge);
      const outcome = checkRootProof(root, { challenge, proof }, at(1_000_000_000 + late * 1_000));
      expect(outcome).toBe(one !== other ? 'wrong' : Math.abs(late) > 60 ? 'too-late' : 'proved');
    }),
  );
});

test('a challenge that was changed, truncated or forged proves nothing', () => {
  const root = rootOf(1);
  const challenge = rootChallenge(root, systemClock, random);
  const changed = challenge.map((byte, index) => (index === 3 ? byte ^ 1 : byte));
  const strange = rootChallenge(rootOf(2), systemClock, random);
  for (const one of [changed, strange, challenge.subarray(1), new Uint8Array(0)]) {
    const answer = { challenge: one, proof: proveRoot(root, one) };
    expect(checkRootProof(root, answer, systemClock)).toBe('wrong');
  }
});

test('a challenge is good for exactly one minute', () => {
  const root = rootOf(1);
  const challenge = rootChallenge(root, at(0), random);
  const outcomeAt = (ms: number) =>
    checkRootProof(root, { challenge, proof: proveRoot(root, challenge) }, at(ms));
  expect([60_000, 60_001].map(outcomeAt)).toEqual(['proved', 'too-late']);
});
