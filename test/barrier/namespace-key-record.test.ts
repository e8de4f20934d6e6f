import fc from 'fast-check';
import { beforeAll, expect, test } from 'vitest';
import {
  addWrappingKey,
  createBarrier,
  dropOlderWrappingKeys,
  type Keyring,
  loadSodium,
  moveKeysToRecords,
  namespaceKeyRecord,
  newNamespaceKeyRecord,
  openKeyring,
  rewrapNamespaceKeyRecord,
  sealKeyring,
} from '../../src/barrier/index.ts';
import { NAMESPACES_CACHED_MAX } from '../../src/barrier/key-cache.ts';
import { unwrapNamespaceKey } from '../../src/barrier/namespace-key-record.ts';
import { concatBytes, hex, SecretBytes, SeededRandom, utf8Bytes } from '../../src/lib/index.ts';
import { codeOf, flipBit, keyringOf, locationOf, tenant } from './fixture.ts';

beforeAll(loadSodium);

const anyUuid = fc.uint8Array({ minLength: 16, maxLength: 16 });
const anySeed = fc.nat(1000);
const value = utf8Bytes('value');
const inTenant = { ...locationOf('a', 'b'), namespace: tenant };

const wrappingKeyringOf = (seed: number): Keyring =>
  addWrappingKey(keyringOf(seed), new SeededRandom(seed + 1));

test('a key record holds the same key after any number of new wrapping keys, and never shows it', () => {
  fc.assert(
    fc.property(anyUuid, anySeed, fc.nat(5), (namespace, seed, rotations) => {
      const random = new SeededRandom(seed + 2);
      const root = SecretBytes.take(random.bytes(32));
      const context = utf8Bytes('cluster');
      let keyring = wrappingKeyringOf(seed);
      let record = newNamespaceKeyRecord(keyring, namespace, random);
      const key = hex(unwrapNamespaceKey(keyring, namespace, record));
      const stored = (one: Keyring) =>
        openKeyring(root, sealKeyring(root, one, context, random), context);
      for (let round = 0; round < rotations; round++) {
        const previous = { name: namespaceKeyRecord(namespace), value: record };
        const both = stored(addWrappingKey(keyring, random));
        record = rewrapNamespaceKeyRecord(both, previous, random);
        keyring = stored(dropOlderWrappingKeys(both));
        expect(codeOf(() => unwrapNamespaceKey(keyring, namespace, previous.value))).toBe(
          'barrier.tampered',
        );
      }
      expect(hex(unwrapNamespaceKey(keyring, namespace, record))).toBe(key);
      expect(key).toHaveLength(64);
      expect(record).toHaveLength(109);
      expect(hex(record)).not.toContain(key);
    }),
  );
});

test('a key record that was changed, cut, extended, moved or made by another cluster is refused', () => {
  fc.assert(
    fc.property(anyUuid, anySeed, fc.nat(109 * 8 - 1), (namespace, seed, bit) => {
      const keyring = wrappingKeyringOf(seed);
      const record = newNamespaceKeyRecord(keyring, namespace, new SeededRandom(seed + 2));
      const attempts = [
        [keyring, namespace, flipBit(record, bit)],
        [keyring, namespace, record.slice(0, bit % record.length)],
        [keyring, namespace, concatBytes(record, Uint8Array.of(0))],
        [keyring, flipBit(namespace, bit), record],
        [wrappingKeyringOf(seed + 7), namespace, record],
      ] as const;
      for (const [keys, uuid, bytes] of attempts)
        expect(codeOf(() => unwrapNamespaceKey(keys, uuid, bytes))).toBe('barrier.tampered');
    }),
    { numRuns: 300 },
  );
});

test('names and values stay readable when their key leaves the keyring, until its record is deleted', () => {
  const random = new SeededRandom(3);
  using keyring = keyringOf(1);
  using before = createBarrier({ keyring, random });
  const [key, sealed] = [before.sealLocation(inTenant), before.sealValue(inTenant, value)];
  const moved = moveKeysToRecords(keyring, [tenant], random);
  expect(moved.keyring.hasNamespace(tenant)).toBe(false);
  const records = new Map(moved.records);
  const readKeyRecord = (name: string) => records.get(name);
  using barrier = createBarrier({ keyring: moved.keyring, readKeyRecord, random });
  const aside = barrier.aside();
  for (const one of [barrier, aside]) {
    expect(one.sealLocation(inTenant)).toEqual(key);
    expect(one.openLocation(key)).toEqual(inTenant);
    expect(one.recallValue(inTenant, sealed, hex)).toBe(hex(value));
  }

  records.clear();
  barrier.forgetNamespaceKeys();
  for (const one of [barrier, aside]) {
    expect(codeOf(() => one.recallValue(inTenant, sealed, hex))).toBe('barrier.no-namespace-key');
    expect(codeOf(() => one.sealLocation(inTenant))).toBe('barrier.no-namespace-key');
    expect(codeOf(() => one.openLocation(key))).toBe('barrier.tampered');
  }
});

test('a key is loaded on first use, and again only after many other namespaces were used', () => {
  const random = new SeededRandom(3);
  using keyring = wrappingKeyringOf(1);
  const places = Array.from({ length: NAMESPACES_CACHED_MAX + 1 }, () => ({
    ...inTenant,
    namespace: random.bytes(16),
  }));
  const records = new Map(
    places.map(({ namespace }) => [
      namespaceKeyRecord(namespace),
      newNamespaceKeyRecord(keyring, namespace, random),
    ]),
  );
  let reads = 0;
  const readKeyRecord = (name: string) => {
    reads++;
    return records.get(name);
  };
  using barrier = createBarrier({ keyring, readKeyRecord, random });
  expect(reads).toBe(0);
  const stored = places.map((place) => [place, barrier.sealValue(place, value)] as const);
  for (const [place, sealed] of stored.slice(1)) barrier.openValue(place, sealed);
  expect(reads).toBe(places.length);
  for (const [place, sealed] of stored.slice(0, 1))
    expect(barrier.openValue(place, sealed)).toEqual(value);
  expect(reads).toBe(places.length + 1);
});
