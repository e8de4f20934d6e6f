import fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import {
  addEpoch,
  createBarrier,
  dropEpoch,
  type Location,
  loadSodium,
  newKeyring,
  removeNamespaceKey,
  sealedRange,
} from '../../src/barrier/index.ts';
import {
  compareBytes,
  equalBytes,
  hex,
  type Random,
  SeededRandom,
  utf8Bytes,
} from '../../src/lib/index.ts';
import {
  anyPlace,
  anySegment,
  barrierOf,
  codeOf,
  flipBit,
  keyringOf,
  locationOf,
  rootNamespace,
  tenant,
} from './fixture.ts';

beforeAll(loadSodium);

const within = (key: Uint8Array, range: { start: Uint8Array; end: Uint8Array }) =>
  compareBytes(range.start, key) <= 0 && compareBytes(key, range.end) < 0;
const placeText = (place: Location) =>
  JSON.stringify([hex(place.namespace), hex(place.mount), place.kind, place.path]);

describe('recalled values', () => {
  const place = locationOf('team', 'db');
  /** Counts decodings. */
  const decoding = () => {
    const made = {
      count: 0,
      decode: (bytes: Uint8Array) => ({ text: hex(bytes), at: ++made.count }),
    };
    return made;
  };

  test('are decoded once, until their location has another value', () => {
    using barrier = barrierOf(1);
    const { decode } = decoding();
    const first = barrier.sealValue(place, utf8Bytes('first'));
    const again = barrier.sealValue(place, utf8Bytes('first'));
    expect(barrier.recallValue(place, first, decode).at).toBe(1);
    expect(barrier.recallValue(locationOf('team', 'db'), first.slice(), decode).at).toBe(1);
    expect(barrier.recallValue(place, again, decode)).toEqual({
      text: hex(utf8Bytes('first')),
      at: 2,
    });
  });

  test('stay decoded while they are in use, however many other names pass the cache', () => {
    using barrier = barrierOf(1, 16);
    const { decode } = decoding();
    const sealed = barrier.sealValue(place, utf8Bytes('value'));
    for (let other = 0; other < 100; other++) {
      expect(barrier.recallValue(locationOf('team', 'db'), sealed, decode).at).toBe(1);
      barrier.sealLocation(locationOf('team', `other-${other}`));
    }
  });

  test('are still refused at another location, or under a removed key', () => {
    using barrier = barrierOf(2);
    const { decode } = decoding();
    const sealed = barrier.sealValue(place, utf8Bytes('value'));
    barrier.recallValue(place, sealed, decode);
    expect(codeOf(() => barrier.recallValue(locationOf('team', 'dc'), sealed, decode))).toBe(
      'barrier.tampered',
    );
    using keyring = keyringOf(2);
    using without = removeNamespaceKey(keyring, rootNamespace);
    barrier.useKeyring(without);
    expect(codeOf(() => barrier.recallValue(place, sealed, decode))).toBe(
      'barrier.no-namespace-key',
    );
    barrier[Symbol.dispose]();
    expect(codeOf(() => barrier.recallValue(place, sealed, decode))).toBe('barrier.sealed');
  });

  test('are cached when they are sealed, on request', () => {
    using barrier = barrierOf(4);
    const { decode } = decoding();
    const plaintext = utf8Bytes('value');
    const ciphertext = barrier.sealValue(place, plaintext);
    expect(barrier.recalledValue(place, ciphertext, decode)).toBeUndefined();
    barrier.rememberValue(place, { ciphertext, plaintext }, decode);
    const known = { text: hex(plaintext), at: 1 };
    expect(barrier.recalledValue(locationOf('team', 'db'), ciphertext, decode)).toEqual(known);
    expect(barrier.recallValue(place, ciphertext, decode)).toEqual(known);
    const again = barrier.sealValue(place, plaintext);
    expect(barrier.recalledValue(place, again, decode)).toBeUndefined();
  });

  test('that are long are decoded each time, so that they do not fill the memory', () => {
    using barrier = barrierOf(3);
    const { decode } = decoding();
    const sealed = barrier.sealValue(place, new Uint8Array(4096));
    barrier.recallValue(place, sealed, decode);
    expect(barrier.recallValue(place, sealed, decode).at).toBe(2);
  });
});

describe('sealed values', () => {
  test('open at their own location', () => {
    using barrier = barrierOf(1);
    fc.assert(
      fc.property(anyPlace, fc.uint8Array({ maxLength: 2000 }), (place, value) =>
        equalBytes(barrier.openValue(place, barrier.sealValue(place, value)), value),
      ),
    );
  });

  test('are refused if any single bit changes', () => {
    using barrier = barrierOf(2);
    const value = fc.uint8Array({ maxLength: 200 });
    fc.assert(
      fc.property(anyPlace, value, fc.nat(8 * 300 - 1), (place, plaintext, bit) => {
        const sealed = barrier.sealValue(place, plaintext);
        expect(codeOf(() => barrier.openValue(place, flipBit(sealed, bit)))).toBe(
          'barrier.tampered',
        );
      }),
    );
  });

  test('are refused if any bit of the header changes, or if they are truncated', () => {
    using barrier = barrierOf(3);
    const place = locationOf('a', 'b');
    const sealed = barrier.sealValue(place, utf8Bytes('value'));
    for (let bit = 0; bit < sealed.length * 8; bit++) {
      expect(codeOf(() => barrier.openValue(place, flipBit(sealed, bit)))).toBe('barrier.tampered');
    }
    for (let length = 0; length < sealed.length; length++) {
      expect(codeOf(() => barrier.openValue(place, sealed.subarray(0, length)))).toBe(
        'barrier.tampered',
      );
    }
    const longer = new Uint8Array([...sealed, 0]);
    expect(codeOf(() => barrier.openValue(place, longer))).toBe('barrier.tampered');
  });

  test('do not open at any other location', () => {
    using barrier = barrierOf(4);
    fc.assert(
      fc.property(anyPlace, anyPlace, (here, there) => {
        fc.pre(placeText(here) !== placeText(there));
        const sealed = barrier.sealValue(here, utf8Bytes('v'));
        expect(codeOf(() => barrier.openValue(there, sealed))).toBe('barrier.tampered');
      }),
    );
  });

  test('cannot be moved between neighbours, kinds, mounts, depths or tenants', () => {
    using barrier = barrierOf(5);
    const home = locationOf('app', 'db');
    const sealed = barrier.sealValue(home, utf8Bytes('v'));
    const others: readonly Location[] = [
      locationOf('app', 'dc'),
      locationOf('appdb'),
      locationOf('app', 'db', 'x'),
      locationOf('app/db'),
      locationOf('db', 'app'),
      { ...home, kind: 4 },
      { ...home, mount: new Uint8Array(16) },
      { ...home, namespace: tenant },
    ];
    for (const other of others) {
      expect(codeOf(() => barrier.openValue(other, sealed))).toBe('barrier.tampered');
    }
  });

  test('do not open in another cluster, which the commitment shows before the cipher is tried', () => {
    using barrier = barrierOf(6);
    using other = barrierOf(600);
    const sealed = barrier.sealValue(locationOf('a'), utf8Bytes('v'));
    expect(() => other.openValue(locationOf('a'), sealed)).toThrow(
      /another location or under another key/,
    );
  });

  test('differ each time, even for the same plaintext', () => {
    using barrier = barrierOf(7);
    const once = barrier.sealValue(locationOf('a'), utf8Bytes('v'));
    const twice = barrier.sealValue(locationOf('a'), utf8Bytes('v'));
    expect(hex(once)).not.toBe(hex(twice));
  });

  test('repeat a nonce on a cloned machine only for the same plaintext', () => {
    // Two barriers with the same keys and the same random state, like a cloned virtual machine.
    using original = barrierOf(8);
    using clone = barrierOf(8);
    const nonce = (sealed: Uint8Array) => hex(sealed.subarray(5, 29));
    const a = original.sealValue(locationOf('a'), utf8Bytes('one'));
    const b = clone.sealValue(locationOf('a'), utf8Bytes('two'));
    expect(nonce(a)).not.toBe(nonce(b));
  });

  test('do not repeat a nonce if the source of randomness is stuck', () => {
    using keyring = keyringOf(9);
    const stuck: Random = {
      bytes: (count) => new Uint8Array(count),
      fill: (target) => void target.fill(0),
      below: () => 0,
    };
    using barrier = createBarrier({ keyring, random: stuck });
    const nonces = new Set<string>();
    for (let i = 0; i < 100; i++) {
      nonces.add(hex(barrier.sealValue(locationOf('a'), utf8Bytes('v')).subarray(5, 29)));
    }
    expect(nonces.size).toBe(100);
  });
});

describe('epochs', () => {
  test('a new epoch seals new values while old ones still open', () => {
    using keyring = keyringOf(10);
    using barrier = createBarrier({ keyring, random: new SeededRandom(1) });
    const old = barrier.sealValue(locationOf('a'), utf8Bytes('old'));
    const place = barrier.sealLocation(locationOf('a'));
    using next = addEpoch(keyring, new SeededRandom(2));
    barrier.useKeyring(next);
    const fresh = barrier.sealValue(locationOf('a'), utf8Bytes('new'));
    expect([barrier.epochOf(old), barrier.epochOf(fresh), barrier.epoch]).toEqual([1, 2, 2]);
    expect(barrier.openValue(locationOf('a'), old)).toEqual(utf8Bytes('old'));
    expect(barrier.openValue(locationOf('a'), fresh)).toEqual(utf8Bytes('new'));
    expect(hex(barrier.sealLocation(locationOf('a'))), 'places stay where they were').toBe(
      hex(place),
    );
  });

  test('a value relabelled with another epoch does not open, nor one of a dropped epoch', () => {
    using keyring = keyringOf(11);
    using next = addEpoch(keyring, new SeededRandom(2));
    using before = createBarrier({ keyring, random: new SeededRandom(1) });
    using barrier = createBarrier({ keyring: next, random: new SeededRandom(1) });
    const old = before.sealValue(locationOf('a'), utf8Bytes('old'));
    const relabelled = Uint8Array.from(old);
    relabelled[4] = 2;
    expect(codeOf(() => barrier.openValue(locationOf('a'), relabelled))).toBe('barrier.tampered');
    using dropped = dropEpoch(next, 1);
    barrier.useKeyring(dropped);
    expect(() => barrier.openValue(locationOf('a'), old)).toThrow(/has no epoch 1/);
  });

  test('an older keyring is not taken back', () => {
    using keyring = keyringOf(12);
    using next = addEpoch(keyring, new SeededRandom(2));
    using barrier = createBarrier({ keyring: next, random: new SeededRandom(1) });
    expect(codeOf(() => barrier.useKeyring(keyring))).toBe('barrier.keyring-stale');
    expect(barrier.epoch).toBe(2);
  });
});

describe('sealed locations', () => {
  test('a returned key keeps its bytes, whatever is sealed and opened later', () => {
    using barrier = barrierOf(19, 8);
    const names = Array.from({ length: 40 }, (_, i) => locationOf('folder', `name-${i}`));
    const keys = names.map((place) => barrier.sealLocation(place));
    const before = keys.map(hex);
    for (const [i, place] of names.entries()) {
      const sealed = barrier.sealValue(place, utf8Bytes(`value ${i}`));
      expect(barrier.openValue(place, sealed)).toEqual(utf8Bytes(`value ${i}`));
      expect(barrier.openLocation(keys[i] ?? sealed).path).toEqual(place.path);
    }
    expect(keys.map(hex)).toEqual(before);
    expect(names.map((place) => hex(barrier.sealLocation(place)))).toEqual(before);
  });

  test('cached names do not retain the memory of names that were sealed between them', () => {
    using barrier = barrierOf(19, 1000);
    const used: Location[] = [];
    for (let i = 0; i < 40; i++) {
      used.push(locationOf(`used-${i}`));
      for (let once = 0; once < 250; once++) barrier.sealLocation(locationOf(`once-${i}-${once}`));
      for (const place of used) barrier.sealLocation(place);
    }
    const blocks = new Set(used.map((place) => barrier.sealLocation(place).buffer));
    expect(blocks.size).toBeLessThan(10);
  });

  test('a name that is sealed only once has the same key, and uses no space in the cache', () => {
    using barrier = barrierOf(19, 1000);
    const used = Array.from({ length: 400 }, (_, i) => locationOf('used', `name-${i}`));
    const keys = used.map((place) => barrier.sealLocation(place));
    for (let i = 0; i < 4000; i++) {
      const place = locationOf('used', `once-${i}`);
      const key = barrier.sealLocationOnce(place);
      expect(barrier.openLocation(key).path).toEqual(place.path);
    }
    expect(used.map((place) => hex(barrier.sealLocationOnce(place)))).toEqual(keys.map(hex));
    for (const [i, place] of used.entries()) {
      expect(barrier.sealLocation(place), 'still the same bytes in the same memory').toBe(keys[i]);
    }
    for (const place of [locationOf(), locationOf('used', 'once-1')]) {
      expect(hex(barrier.sealLocationOnce(place))).toBe(hex(barrier.sealLocation(place)));
    }
  });

  test('a secondary barrier seals and opens like the main one, and follows its keyring', () => {
    using keyring = keyringOf(23);
    using barrier = createBarrier({ keyring, random: new SeededRandom(1) });
    const aside = barrier.aside();
    const theirs = { ...locationOf('a', 'b'), namespace: tenant };
    const key = barrier.sealLocation(theirs);
    expect(hex(aside.sealLocation(theirs))).toBe(hex(key));
    expect(aside.openLocation(key).path).toEqual(theirs.path);
    expect(barrier.openValue(theirs, aside.sealValue(theirs, key))).toEqual(key);
    using without = removeNamespaceKey(keyring, tenant);
    barrier.useKeyring(without);
    expect(codeOf(() => aside.sealLocation(theirs))).toBe('barrier.no-namespace-key');
    expect(codeOf(() => aside.openLocation(key))).toBe('barrier.tampered');
    barrier[Symbol.dispose]();
    expect(codeOf(() => aside.sealLocation(locationOf('a')))).toBe('barrier.sealed');
  });

  test('an invalid location is refused even if a similar valid one is cached', () => {
    using barrier = barrierOf(18);
    barrier.sealLocation(locationOf('a', 'b'));
    const bad: readonly Location[] = [
      { ...locationOf('a', 'b'), kind: 3.5 },
      { ...locationOf('a', 'b'), namespace: rootNamespace.subarray(1) },
      { ...locationOf('a', 'b'), mount: new Uint8Array(17).fill(7) },
      locationOf('a', 'b', ''),
      locationOf('a', '', 'b'),
    ];
    for (const place of bad) {
      expect(codeOf(() => barrier.sealLocation(place))).toBe('request.invalid');
      expect(codeOf(() => barrier.sealLocationOnce(place))).toBe('request.invalid');
    }
  });

  test('any location opens to itself, with and without a cache', () => {
    using barrier = barrierOf(20);
    using forgetful = barrierOf(20, 1);
    fc.assert(
      fc.property(anyPlace, (place) => {
        const key = barrier.sealLocation(place);
        expect(hex(forgetful.sealLocation(place))).toBe(hex(key));
        expect(hex(forgetful.sealLocationOnce(place))).toBe(hex(key));
        expect(placeText(barrier.openLocation(key))).toBe(placeText(place));
        expect(placeText(forgetful.openLocation(key))).toBe(placeText(place));
      }),
    );
  });

  test('a name cannot be read from its store key', () => {
    using barrier = barrierOf(21);
    const key = Buffer.from(barrier.sealLocation(locationOf('payments', 'database-password')));
    for (const name of ['payments', 'pay', 'database', 'password']) {
      expect(key.includes(name)).toBe(false);
    }
  });

  test('one name in two folders looks unrelated', () => {
    using barrier = barrierOf(22);
    const tail = (...path: string[]) => hex(barrier.sealLocation(locationOf(...path)).slice(-40));
    expect(tail('a', 'same')).not.toBe(tail('b', 'same'));
    expect(tail('a', 'same')).toBe(tail('a', 'same'));
  });

  test('the keys below a folder are exactly its range', () => {
    using barrier = barrierOf(23);
    const path = fc.array(fc.constantFrom('a', 'b', 'ab', 'c'), { maxLength: 4 });
    fc.assert(
      fc.property(path, path, (folder, other) => {
        const isBelow =
          other.length > folder.length && folder.every((segment, i) => segment === other[i]);
        const range = barrier.rangeBelow(locationOf(...folder));
        expect(within(barrier.sealLocation(locationOf(...other)), range)).toBe(isBelow);
      }),
    );
  });

  test('the widest and narrowest names stay within the range of their folder', () => {
    using barrier = barrierOf(24);
    const range = barrier.rangeBelow(locationOf('f'));
    for (const name of ['x', 'x'.repeat(512), 'é'.repeat(256), '\u{10ffff}'.repeat(128)]) {
      const place = locationOf('f', name);
      expect(within(barrier.sealLocation(place), range)).toBe(true);
      expect(barrier.openLocation(barrier.sealLocation(place)).path).toEqual(['f', name]);
    }
  });

  test('a folder opens its direct child of any key below it', () => {
    using barrier = barrierOf(25);
    const folder = locationOf('top');
    fc.assert(
      fc.property(fc.array(anySegment, { minLength: 1, maxLength: 4 }), (below) => {
        const child = barrier.childOf(folder, barrier.sealLocation(locationOf('top', ...below)));
        expect(child.name).toBe(below[0]);
        expect(child.isDeeper).toBe(below.length > 1);
        expect(hex(child.key)).toBe(hex(barrier.sealLocation(locationOf('top', below[0] ?? ''))));
      }),
    );
    const elsewhere = barrier.sealLocation(locationOf('other', 'x'));
    expect(codeOf(() => barrier.childOf(folder, elsewhere))).toBe('barrier.tampered');
  });

  test('any changed bit of a sealed name or its head is found', () => {
    using barrier = barrierOf(26);
    const key = barrier.sealLocation(locationOf('alpha', 'beta'));
    barrier.openLocation(key);
    for (let bit = 0; bit < key.length * 8; bit++) {
      expect(codeOf(() => barrier.openLocation(flipBit(key, bit)))).toBe('barrier.tampered');
    }
    for (let length = 0; length < key.length; length++) {
      const cut = key.subarray(0, length);
      const isAncestor = [34, key.length - 42].includes(length);
      expect(codeOf(() => barrier.openLocation(cut))).toBe(
        isAncestor ? 'none' : 'barrier.tampered',
      );
    }
  });

  test('a sealed name moved into another folder does not open', () => {
    using barrier = barrierOf(27);
    const a = barrier.sealLocation(locationOf('a', 'x'));
    const b = barrier.sealLocation(locationOf('b'));
    const moved = new Uint8Array([...b, ...a.slice(b.length)]);
    expect(codeOf(() => barrier.openLocation(moved))).toBe('barrier.tampered');
  });

  test('invalid locations and colliding names are refused with the name of the rule', () => {
    using barrier = barrierOf(28);
    const bad: readonly Location[] = [
      locationOf('a', ''),
      locationOf('x'.repeat(513)),
      locationOf('é'.repeat(257)),
      locationOf('\ud800'),
      locationOf(...Array.from({ length: 65 }, () => 'a')),
      { ...locationOf('a'), kind: 256 },
      { ...locationOf('a'), kind: 1.5 },
      { ...locationOf('a'), mount: new Uint8Array(15) },
    ];
    for (const place of bad) {
      expect(codeOf(() => barrier.sealLocation(place))).toBe('request.invalid');
      expect(codeOf(() => barrier.sealValue(place, new Uint8Array(1)))).toBe('request.invalid');
    }
  });

  test('a path whose store key would be too long for the store is refused', () => {
    using barrier = barrierOf(28);
    const names = (count: number) => Array.from({ length: count }, () => 'x'.repeat(500));
    expect(barrier.sealLocation(locationOf(...names(15))).length).toBeLessThan(8 * 1024);
    expect(codeOf(() => barrier.sealLocation(locationOf(...names(16))))).toBe('request.invalid');
  });

  test('the range of a namespace, mount or kind holds only its own keys', () => {
    using barrier = barrierOf(29);
    const full = new Uint8Array(16).fill(255);
    const place: Location = { ...locationOf('a'), mount: full, kind: 255 };
    const key = barrier.sealLocation(place);
    expect(within(key, sealedRange(rootNamespace))).toBe(true);
    expect(within(key, sealedRange(rootNamespace, full))).toBe(true);
    expect(within(key, sealedRange(rootNamespace, full, 255))).toBe(true);
    expect(within(key, sealedRange(rootNamespace, full, 254))).toBe(false);
    expect(within(key, sealedRange(tenant))).toBe(false);
    expect(within(key, sealedRange(rootNamespace, new Uint8Array(16)))).toBe(false);
  });
});

describe('keys in memory', () => {
  test('a namespace whose key was removed is closed, and others are not', () => {
    using keyring = keyringOf(30);
    using barrier = createBarrier({ keyring, random: new SeededRandom(1) });
    const theirs: Location = { ...locationOf('a'), namespace: tenant };
    const sealed = barrier.sealValue(theirs, utf8Bytes('v'));
    const key = barrier.sealLocation(theirs);
    using without = removeNamespaceKey(keyring, tenant);
    barrier.useKeyring(without);
    expect(codeOf(() => barrier.openValue(theirs, sealed))).toBe('barrier.no-namespace-key');
    expect(codeOf(() => barrier.sealLocation(theirs))).toBe('barrier.no-namespace-key');
    expect(codeOf(() => barrier.sealLocationOnce(theirs))).toBe('barrier.no-namespace-key');
    expect(codeOf(() => barrier.openLocation(key))).toBe('barrier.tampered');
    expect(codeOf(() => barrier.sealLocation(locationOf('a')))).toBe('none');
  });

  test('nothing works after disposal', () => {
    const barrier = barrierOf(31);
    const key = barrier.sealLocation(locationOf('a'));
    const sealed = barrier.sealValue(locationOf('a'), utf8Bytes('v'));
    barrier.openLocation(key);
    barrier[Symbol.dispose]();
    const acts = [
      () => barrier.sealLocation(locationOf('a')),
      () => barrier.sealLocationOnce(locationOf('a')),
      () => barrier.openLocation(key),
      () => barrier.rangeBelow(locationOf('a')),
      () => barrier.sealValue(locationOf('a'), utf8Bytes('v')),
      () => barrier.openValue(locationOf('a'), sealed),
      () => barrier.deriveSecret('audit'),
      () => barrier.epoch,
    ];
    for (const act of acts) expect(codeOf(act)).toBe('barrier.sealed');
  });

  test('derived secrets differ by label and cluster, and outlive epochs', () => {
    using keyring = keyringOf(32);
    using barrier = createBarrier({ keyring, random: new SeededRandom(1) });
    using other = barrierOf(33);
    using audit = barrier.deriveSecret('audit');
    using tokens = barrier.deriveSecret('batch tokens');
    using foreign = other.deriveSecret('audit');
    using next = addEpoch(keyring, new SeededRandom(2));
    barrier.useKeyring(next);
    using later = barrier.deriveSecret('audit');
    expect(audit.equals(tokens)).toBe(false);
    expect(audit.equals(foreign)).toBe(false);
    expect(audit.equals(later)).toBe(true);
  });

  test("disposing a keyring overwrites its keys, but not the barrier's copies", () => {
    const keyring = newKeyring(new SeededRandom(34));
    const content = keyring.reveal();
    using barrier = createBarrier({ keyring, random: new SeededRandom(1) });
    keyring[Symbol.dispose]();
    const keys = [content.secretsKey, ...content.epochKeys.values()];
    expect(keys.every((key) => key.every((byte) => byte === 0))).toBe(true);
    using secret = barrier.deriveSecret('audit');
    using blank = createBarrier({ keyring, random: new SeededRandom(1) });
    using blankSecret = blank.deriveSecret('audit');
    expect(secret.equals(blankSecret)).toBe(false);
  });
});
