import fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import {
  type Barrier,
  createBarrier,
  isSealWrapped,
  type Location,
  loadSodium,
  newMountId,
} from '../../src/barrier/index.ts';
import {
  equalBytes,
  fromHex,
  hex,
  SeededRandom,
  StrongroomError,
  utf8Bytes,
} from '../../src/lib/index.ts';
import { anyPlace, codeOf, flipBit, keyringOf, rootNamespace } from './fixture.ts';

beforeAll(loadSodium);

const wrapped = newMountId(new SeededRandom(1), true);
const placeIn = (mount: Uint8Array): Location => ({
  namespace: rootNamespace,
  mount,
  kind: 3,
  path: ['team', 'db'],
});
const place = placeIn(wrapped);

/**
 * Barriers with the same keyring.
 * @param key returns the HSM's key; undefined if the HSM is unavailable.
 */
function barrierWith(key: () => Uint8Array | undefined, seed = 1): Barrier {
  using keyring = keyringOf(seed);
  return createBarrier({
    keyring,
    random: new SeededRandom(seed + 1),
    sealWrapKey() {
      const given = key();
      if (given !== undefined) return given;
      throw new StrongroomError('seal.wrap-unavailable', 'No HSM gives the key');
    },
  });
}
const keyOf = (fill: number) => new Uint8Array(32).fill(fill);

describe('a seal-wrapped mount', () => {
  test('is recognised by its id, which other mounts can have only by chance', () => {
    const random = new SeededRandom(9);
    for (let i = 0; i < 1000; i++) expect(isSealWrapped(newMountId(random, false))).toBe(false);
    const [one, other] = [newMountId(random, true), newMountId(random, true)];
    expect([isSealWrapped(one), isSealWrapped(other)]).toEqual([true, true]);
    expect(one).toHaveLength(16);
    expect(equalBytes(one, other)).toBe(false);
  });

  test('opens its values only with the keyring and the key of the HSM', () => {
    using barrier = barrierWith(() => keyOf(1));
    using elsewhere = barrierWith(() => keyOf(2));
    fc.assert(
      fc.property(anyPlace, fc.uint8Array({ maxLength: 2000 }), (any, value) => {
        const at = { ...any, mount: wrapped };
        const sealed = barrier.sealValue(at, value);
        expect(barrier.openValue(at, sealed)).toEqual(value);
        expect(codeOf(() => elsewhere.openValue(at, sealed))).toBe('barrier.tampered');
      }),
      { numRuns: 50 },
    );
  });

  test('neither opens nor seals values without the HSM, while other mounts still work', () => {
    let key: Uint8Array | undefined = keyOf(1);
    using barrier = barrierWith(() => key);
    const sealed = barrier.sealValue(place, utf8Bytes('value'));
    const decode = (bytes: Uint8Array) => hex(bytes);
    expect(barrier.recallValue(place, sealed, decode)).toBe(hex(utf8Bytes('value')));
    key = undefined;
    for (const act of [
      () => barrier.openValue(place, sealed),
      () => barrier.recallValue(place, sealed, decode),
      () => barrier.sealValue(place, utf8Bytes('other')),
      () => barrier.aside().openValue(place, sealed),
    ]) {
      expect(codeOf(act)).toBe('seal.wrap-unavailable');
    }
    const plain = placeIn(keyOf(7).slice(16));
    expect(barrier.openValue(plain, barrier.sealValue(plain, utf8Bytes('on')))).toEqual(
      utf8Bytes('on'),
    );
  });

  test('refuses a value that was sealed with the keyring alone', () => {
    using barrier = barrierWith(() => keyOf(1));
    const plain = barrier.sealValue(placeIn(keyOf(7).slice(16)), utf8Bytes('planted'));
    expect(codeOf(() => barrier.openValue(place, plain))).toBe('barrier.tampered');
    const sealed = barrier.sealValue(place, utf8Bytes('value'));
    for (let bit = 0; bit < sealed.length * 8; bit++) {
      expect(codeOf(() => barrier.openValue(place, flipBit(sealed, bit)))).toBe('barrier.tampered');
    }
  });

  test('keeps its format, so these bytes open in every release', () => {
    using barrier = barrierWith(() => keyOf(5), 77);
    expect(hex(barrier.sealValue(place, utf8Bytes('value')))).toBe(VECTOR);
    expect(barrier.openValue(place, fromHex(VECTOR))).toEqual(utf8Bytes('value'));
  });
});

const VECTOR =
  '0200000001a8cf12988e1038e71c2b208e919633f28f07eae009c70a40c978c30cf1bcff0d0f429727cd4d3881e6ef2eba4b481b92518b78aa41ae6ac6b69cc950b5febc011c60eee482749412fd83000787';
