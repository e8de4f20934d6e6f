import { beforeAll, describe, expect, test } from 'vitest';
import { sealCommitted } from '../../src/barrier/committing-aead.ts';
import {
  addNamespaceKey,
  createBarrier,
  EPOCHS_MAX,
  loadSodium,
  NAMESPACES_MAX,
  newMountId,
  openKeyring,
} from '../../src/barrier/index.ts';
import {
  areaOfKey,
  checkLocationKey,
  firstFolderOf,
  folderOfKey,
  isInMount,
  LOCATION_KEY_BYTES_MAX,
} from '../../src/barrier/location-key.ts';
import { ByteSlab, SecretBytes, SeededRandom, utf8Bytes } from '../../src/lib/index.ts';
import { barrierOf, codeOf, keyringOf, locationOf, mount, uuid } from './fixture.ts';

beforeAll(loadSodium);

const deep = (length: number) => locationOf(...Array.from({ length }, () => 'a'));

describe('a location', () => {
  test('has at most 64 segments, also in a stored key', () => {
    using barrier = barrierOf(1);
    const key = barrier.sealLocation(deep(64)).slice();
    expect(barrier.openLocation(key)).toEqual(deep(64));
    expect(codeOf(() => barrier.sealLocation(deep(65)))).toBe('request.invalid');
  });

  test('has a kind from 0 to 255', () => {
    using barrier = barrierOf(1);
    const codes = [-1, 0, 0.5, 255, 256].map((kind) =>
      codeOf(() => barrier.sealLocation({ ...deep(1), kind })),
    );
    expect(codes).toEqual([
      'request.invalid',
      'none',
      'request.invalid',
      'none',
      'request.invalid',
    ]);
  });

  test('has a key of limited length', () => {
    const codeAt = (bytes: number) => codeOf(() => checkLocationKey(new Uint8Array(bytes)));
    expect([0, 1].map((more) => codeAt(LOCATION_KEY_BYTES_MAX + more))).toEqual([
      'none',
      'request.invalid',
    ]);
  });

  test('without names does not open in an unknown namespace', () => {
    using barrier = barrierOf(1);
    const key = barrier.sealLocation(locationOf()).slice();
    key.set(uuid(9), 1);
    expect(codeOf(() => barrier.openLocation(key))).toBe('barrier.tampered');
  });
});

test('the area and the folders of a key are known without the keyring', () => {
  using barrier = barrierOf(1);
  const keyOf = (length: number) => barrier.sealLocation(deep(length)).slice();
  const [area, one, two, three] = [keyOf(0), keyOf(1), keyOf(2), keyOf(3)];
  const [short, plain] = [area.slice(0, -1), three.with(0, 0)];
  expect([area, three, short, plain].map(areaOfKey)).toEqual([area, area, undefined, undefined]);
  expect([area, short, plain].map((key) => isInMount(key, mount))).toEqual([true, false, false]);
  expect([area, one, three].map(firstFolderOf)).toEqual([undefined, undefined, one]);
  expect([one, three, three.slice(0, -1)].map(folderOfKey)).toEqual([undefined, two, undefined]);
});

test('a barrier accepts its present keyring again, and only namespaces with whole ids', () => {
  using barrier = barrierOf(1);
  using keyring = keyringOf(1);
  expect(codeOf(() => barrier.useKeyring(keyring))).toBe('none');
  const added = () => addNamespaceKey(keyring, new Uint8Array(15), new SeededRandom(1));
  expect(codeOf(added)).toBe('request.invalid');
});

test('a written value is cached only if it is short and not seal-wrapped', () => {
  using keyring = keyringOf(1);
  const random = new SeededRandom(2);
  using barrier = createBarrier({ keyring, random, sealWrapKey: () => new Uint8Array(32) });
  const isDecodedOnWrite = (where: Uint8Array, bytes: number) => {
    const place = { ...deep(1), mount: where };
    const plaintext = new Uint8Array(bytes);
    let isDecoded = false;
    barrier.rememberValue(
      place,
      { plaintext, ciphertext: barrier.sealValue(place, plaintext) },
      () => {
        isDecoded = true;
      },
    );
    return isDecoded;
  };
  expect(isDecodedOnWrite(mount, 8)).toBe(true);
  expect(isDecodedOnWrite(mount, 1000)).toBe(false);
  expect(isDecodedOnWrite(newMountId(random, true), 8)).toBe(false);
});

test('an authentic keyring with the layout of another version is refused', () => {
  const root = SecretBytes.take(new Uint8Array(32).fill(3));
  const codeWith = ({ format = 1, epochs = 1, namespaces = 0, extraBytes = 0 }) => {
    const plaintext = Buffer.alloc(53 + epochs * 36 + namespaces * 48 + extraBytes);
    plaintext[0] = format;
    if (plaintext.length >= 53) {
      plaintext.writeUInt32BE(1, 9);
      plaintext.writeUInt32BE(epochs, 45);
      plaintext.writeUInt32BE(namespaces, 49);
      for (let at = 0; at < epochs; at++) plaintext.writeUInt32BE(at + 1, 53 + at * 36);
    }
    const blob = sealCommitted({
      head: Uint8Array.of(1),
      key: root.reveal(),
      nonce: new Uint8Array(24),
      aad(draft) {
        draft.part(utf8Bytes('strongroom/barrier/keyring/v1'));
        draft.part(new Uint8Array());
      },
      plaintext,
      slab: new ByteSlab(),
    });
    return codeOf(() => openKeyring(root, blob, new Uint8Array()));
  };
  expect(codeWith({ epochs: EPOCHS_MAX, namespaces: NAMESPACES_MAX })).toBe('none');
  for (const layout of [
    { format: 2 },
    { epochs: 0 },
    { epochs: 0, extraBytes: -1 },
    { epochs: EPOCHS_MAX + 1 },
    { namespaces: NAMESPACES_MAX + 1 },
    { extraBytes: 1 },
  ])
    expect(codeWith(layout)).toBe('barrier.tampered');
});
