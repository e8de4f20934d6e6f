import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import {
  createBarrier,
  type Location,
  loadSodium,
  openKeyring,
  sealKeyring,
} from '../../src/barrier/index.ts';
import { keyedHash } from '../../src/barrier/message-buffer.ts';
import type { SecretLabel } from '../../src/barrier/own-keys.ts';
import { fromHex, hex, SecretBytes, SeededRandom, utf8Bytes } from '../../src/lib/index.ts';
import { keyringOf } from './fixture.ts';

/**
 * Stored bytes that every later version must be able to open. If one of these tests fails, the format has
 * changed. Then add a format number and continue to open the old format, but don't write new vectors.
 */
const vectors = z
  .object({
    root: z.string(),
    context: z.string(),
    keyringSeed: z.number(),
    keyring: z.string(),
    withKeyRecords: z.object({ keyring: z.string(), records: z.record(z.string(), z.string()) }),
    withCustodians: z.object({ keyring: z.string(), custodians: z.string() }),
    secrets: z.array(z.object({ label: z.string(), secret: z.string() })),
    places: z.array(
      z.object({
        namespace: z.string(),
        mount: z.string(),
        kind: z.number(),
        path: z.array(z.string()),
        key: z.string(),
        plaintext: z.string(),
        sealed: z.string(),
      }),
    ),
  })
  .parse(JSON.parse(readFileSync(new URL('vectors.json', import.meta.url), 'utf8')));

beforeAll(loadSodium);

describe('stored formats', () => {
  test('the keyring of the vectors opens, and sealing it again gives the same bytes', () => {
    using root = SecretBytes.take(fromHex(vectors.root));
    const context = utf8Bytes(vectors.context);
    using opened = openKeyring(root, fromHex(vectors.keyring), context);
    using made = keyringOf(vectors.keyringSeed);
    expect(opened.reveal()).toEqual(made.reveal());
    const again = sealKeyring(root, made, context, new SeededRandom(5));
    expect(hex(again)).toBe(vectors.keyring);
  });

  test('locations, values and derived secrets of the vectors open, and seal to the same bytes', () => {
    using keyring = keyringOf(vectors.keyringSeed);
    using barrier = createBarrier({ keyring, random: new SeededRandom(6) });
    for (const vector of vectors.places) {
      const place: Location = {
        namespace: fromHex(vector.namespace),
        mount: fromHex(vector.mount),
        kind: vector.kind,
        path: vector.path,
      };
      expect(hex(barrier.sealLocation(place))).toBe(vector.key);
      expect(barrier.openLocation(fromHex(vector.key))).toEqual(place);
      expect(hex(barrier.openValue(place, fromHex(vector.sealed)))).toBe(vector.plaintext);
      expect(hex(barrier.sealValue(place, fromHex(vector.plaintext)))).toBe(vector.sealed);
    }
    for (const { label, secret } of vectors.secrets) {
      using derived = barrier.deriveSecret(label as SecretLabel);
      expect(hex(derived.reveal())).toBe(secret);
    }
    expect(vectors.places.length).toBeGreaterThan(3);
  });

  test('the same values open with the keyring and the key records of data format 4', () => {
    using root = SecretBytes.take(fromHex(vectors.root));
    const { keyring: blob, records } = vectors.withKeyRecords;
    using keyring = openKeyring(root, fromHex(blob), utf8Bytes(vectors.context));
    expect(keyring.namespaces).toEqual([]);
    const readKeyRecord = (name: string) => fromHex(records[name] ?? '');
    using barrier = createBarrier({ keyring, readKeyRecord, random: new SeededRandom(6) });
    for (const { key, sealed, plaintext } of vectors.places) {
      const place = barrier.openLocation(fromHex(key));
      expect(hex(barrier.openValue(place, fromHex(sealed)))).toBe(plaintext);
    }
  });

  test('the keyring of dual control has the same keys, and its custodians', () => {
    using root = SecretBytes.take(fromHex(vectors.root));
    const context = utf8Bytes(vectors.context);
    const { keyring: blob, custodians } = vectors.withCustodians;
    using before = openKeyring(root, fromHex(vectors.withKeyRecords.keyring), context);
    using opened = openKeyring(root, fromHex(blob), context);
    expect(opened.reveal()).toEqual({
      ...before.reveal(),
      generation: before.generation + 1,
      custodians: fromHex(custodians),
    });
    expect(hex(sealKeyring(root, opened, context, new SeededRandom(7)))).toBe(blob);
  });

  test('the underlying hash is keyed BLAKE2b as in the reference', () => {
    // BLAKE2 reference, blake2b-kat: key 00 to 3f, input 00.
    const key = Uint8Array.from({ length: 64 }, (_, i) => i);
    expect(hex(keyedHash(64, key, Uint8Array.of(0)))).toBe(
      '961f6dd1e4dd30f63901690c512e78e4b45e4742ed197c3c5e45c549fd25f2e4187b0bc9fe30492b16b0d0bc4ef9b0f34c7003fac09a5ef1532e69430234cebd',
    );
  });
});
