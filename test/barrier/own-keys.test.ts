import { readFileSync } from 'node:fs';
import { beforeAll, expect, it } from 'vitest';
import {
  addEpoch,
  addNamespaceKey,
  createBarrier,
  EPOCHS_MAX,
  hasCustodians,
  type Keyring,
  loadSodium,
  newKeyring,
  OWN_KEYS,
  openKeyring,
  replaceLeakedKeys,
  restoredKeyring,
  sealKeyring,
  withAuthenticationKey,
  withCustodians,
} from '../../src/barrier/index.ts';
import { hex, SecretBytes, SystemRandom } from '../../src/lib/index.ts';

const random = new SystemRandom();
const uuid = new Uint8Array(16);
const place = { namespace: uuid, mount: uuid, kind: 1, path: ['a'] };
const labels = Object.values(OWN_KEYS).flatMap((key) => ('labels' in key ? [...key.labels] : []));
const barrierOf = (keyring: Keyring) => createBarrier({ keyring, random });
const earlier = () => addNamespaceKey(newKeyring(random), uuid, random);
const newestKey = (keyring: Keyring) => keyring.reveal().epochKeys.get(keyring.epoch);

/** The labels whose secrets two keyrings share. */
function shared(...both: readonly [Keyring, Keyring]) {
  return labels.filter(
    (label) =>
      new Set(both.map((one) => hex(barrierOf(one).deriveSecret(label).reveal()))).size === 1,
  );
}

beforeAll(loadSodium);

it('an upgrade and a rotation keep every derived secret, and a compromise only that of audit hashes', () => {
  const old = earlier();
  const upgraded = addEpoch(withAuthenticationKey(old), random);
  expect(shared(old, upgraded)).toEqual(labels);
  expect(shared(old, replaceLeakedKeys(upgraded, random))).toEqual(['audit']);
});

it('a restore encrypts with a key that the snapshot lacks, the same one if it is repeated, and revives no secret', () => {
  const saved = earlier();
  const present = replaceLeakedKeys(saved, random);
  const restored = restoredKeyring(saved, present, random);
  expect(restored.epochs).toEqual([1, 3]);
  expect(newestKey(restored)).toEqual(newestKey(restoredKeyring(saved, present, random)));
  expect(newestKey(restored)).not.toEqual(newestKey(restoredKeyring(saved, saved, random)));
  expect(shared(restored, present)).toEqual(labels);
  const afterSecondLeak = replaceLeakedKeys(present, random);
  expect(shared(restoredKeyring(afterSecondLeak, present, random), present)).toEqual(['audit']);
});

it("a new cluster takes over a snapshot's secrets, and an unfinished upgrade keeps the earlier format", () => {
  for (const saved of [earlier(), replaceLeakedKeys(earlier(), random)])
    expect(shared(restoredKeyring(saved, withAuthenticationKey(earlier()), random), saved)).toEqual(
      labels,
    );
  expect(restoredKeyring(earlier(), earlier(), random).reveal().authentication).toBeUndefined();
});

it.each([undefined, Uint8Array.of(7)])(
  'a full keyring still ends a compromise, and is stored whole (%#)',
  (custodians) => {
    let full = withCustodians(earlier(), custodians);
    while (full.epochs.length < EPOCHS_MAX) full = addEpoch(full, random);
    const keyring = replaceLeakedKeys(full, random);
    using root = SecretBytes.take(random.bytes(32));
    const blob = sealKeyring(root, keyring, uuid, random);
    expect(hasCustodians(blob)).toBe(custodians !== undefined);
    expect(sealKeyring(root, full, uuid, random)[0]).toBeLessThan(4);
    expect(shared(openKeyring(root, blob, uuid), keyring)).toEqual(labels);
    expect(openKeyring(root, blob, uuid)).toMatchObject({ replacedAt: EPOCHS_MAX + 1, custodians });
    for (const format of [1, 2, 3, 4, 5].filter((one) => one !== blob[0]))
      expect(() => openKeyring(root, Uint8Array.of(format, ...blob.subarray(1)), uuid)).toThrow(
        'keyring',
      );
  },
);

it('a barrier whose keys have leaked encrypts nothing until it has the new ones', () => {
  const old = earlier();
  using barrier = barrierOf(old);
  barrier.markLeaked();
  expect(() => barrier.aside().sealValue(place, uuid)).toThrow('compromise');
  expect(() => barrier.secretsVersion()).toThrow('compromise');
  barrier.useKeyring(replaceLeakedKeys(old, random));
  expect(barrier.epochOf(barrier.sealValue(place, uuid))).toBe(2);
});

it('a value does not open with the format byte of a seal-wrapped one', () => {
  using barrier = barrierOf(earlier());
  const sealed = barrier.sealValue(place, uuid);
  sealed[0] = 2;
  expect(() => barrier.openValue(place, sealed)).toThrow('no valid header');
});

it('the manual names every key of the table', () => {
  const page = readFileSync('docs/guides/problems/compromise.md', 'utf8');
  expect(Object.keys(OWN_KEYS).filter((name) => !page.includes(name))).toEqual([]);
});
