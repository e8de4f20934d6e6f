import { createCipheriv } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { MixedRandom } from '../../src/hsm/index.ts';
import { SystemRandom } from '../../src/lib/index.ts';

test('random bytes of an HSM are mixed into all later bytes, and replace none', () => {
  // The system only returns zeros, so the rest comes from the HSM.
  using _ = vi.spyOn(SystemRandom.prototype, 'fill').mockImplementation((target) => {
    target.fill(0);
  });
  const random = new MixedRandom();
  expect(random.bytes(4)).toEqual(new Uint8Array(4));
  const drawn = new Uint8Array(MixedRandom.keyBytes).fill(7);
  const stream = createCipheriv('aes-256-ctr', drawn, new Uint8Array(16)).update(Buffer.alloc(48));
  random.mixIn(drawn);
  expect(Buffer.concat([random.bytes(16), random.bytes(32)])).toEqual(stream);
  expect(drawn).toEqual(new Uint8Array(MixedRandom.keyBytes));
});

test('an HSM that always returns the same bytes does not make two nodes alike', () => {
  const [one, other] = [new MixedRandom(), new MixedRandom()];
  for (const random of [one, other]) random.mixIn(new Uint8Array(MixedRandom.keyBytes));
  expect(one.bytes(32)).not.toEqual(other.bytes(32));
});
