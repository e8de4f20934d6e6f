import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { fromHex, hex } from '../../../../src/lib/index.ts';
import {
  decodeSecret,
  encodeSecret,
  type SecretRecord,
  type StoredVersion,
} from '../../../../src/plugins/engines/kv/secret-record.ts';
import { withWriter, writerOf } from '../../../../src/plugins/engines/kv/writers.ts';
import { codeOf } from '../../../barrier/fixture.ts';

const time = fc.maxSafeNat();
const number = fc.integer({ min: 0, max: 2 ** 32 - 1 });
/** Most versions are stored under their own number. */
const version: fc.Arbitrary<StoredVersion> = fc
  .record({
    version: number,
    createdAtMs: time,
    deletedAtMs: time,
    destroyed: fc.boolean(),
    place: fc.option(number, { nil: undefined, freq: 2 }),
    writtenAs: fc.oneof({ arbitrary: fc.constant(0), weight: 12 }, number),
  })
  .map(({ writtenAs, ...one }) => ({
    ...one,
    place: one.place ?? one.version,
    ...(writtenAs === 0 ? {} : { writtenAs }),
  }));
const record: fc.Arbitrary<SecretRecord> = fc.record({
  createdAtMs: time,
  updatedAtMs: time,
  currentVersion: number,
  versions: fc.array(version, { maxLength: 12 }),
  maxVersions: number,
  casRequired: fc.boolean(),
  deleteVersionAfterMs: time,
  offlineTtlMs: fc.option(time, { nil: undefined }),
  customMetadata: fc
    .array(fc.tuple(fc.string({ unit: 'grapheme', maxLength: 40 }), fc.string()), { maxLength: 8 })
    .map((entries) => Object.fromEntries([['__proto__', 'own'], ...entries])),
  writers: fc.option(fc.string({ unit: 'grapheme' }), { nil: undefined }),
  isChanging: fc.boolean(),
  change: fc.constantFrom('put', 'delete', 'undelete', 'destroy', 'metadata'),
  changedVersions: fc.array(number, { maxLength: 12 }),
});

describe('the stored record of a secret', () => {
  test('is read as it was written, wherever in memory it lies', () => {
    fc.assert(
      fc.property(record, (written) => {
        const bytes = encodeSecret(written);
        const shifted = new Uint8Array([9, 9, 9, ...bytes, 9]).subarray(3, 3 + bytes.length);
        expect(decodeSecret(shifted)).toEqual(written);
        expect(Object.entries(decodeSecret(bytes).customMetadata)).toEqual(
          Object.entries(written.customMetadata),
        );
      }),
    );
  });

  test('keeps its format, so old bytes are read and written back unchanged', () => {
    const once = [
      '010101',
      '000000010000000200000002',
      '0000000700000005',
      '42794a2e9830000042794a2e983070004194997000000000',
      '0000000742794a2e9830000042794a2e9830400001',
      '0000000700000003',
      '00036b65790004c3bc6265',
    ].join('');
    const shown = decodeSecret(fromHex(once));
    expect(shown.versions).toEqual([
      {
        version: 7,
        place: 7,
        createdAtMs: 1_737_900_000_000,
        deletedAtMs: 1_737_900_000_004,
        destroyed: true,
      },
    ]);
    expect(shown).toMatchObject({
      maxVersions: 5,
      change: 'delete',
      casRequired: true,
      currentVersion: 7,
    });
    expect(shown).toMatchObject({
      updatedAtMs: 1_737_900_000_007,
      deleteVersionAfterMs: 86_400_000,
    });
    expect(shown.changedVersions).toEqual([7, 3]);
    expect(shown.customMetadata).toEqual({ key: 'übe' });
    expect(hex(encodeSecret(shown))).toBe(once);
    const [only] = shown.versions;
    const placed = encodeSecret({ ...shown, versions: [{ ...only, place: 3 } as StoredVersion] });
    const own = '0000000742794a2e9830000042794a2e9830400001';
    expect(hex(placed)).toBe(once.replace('010101', '020101').replace(own, `${own}00000003`));
  });

  test('names the author of each retained version', () => {
    let known: Pick<SecretRecord, 'writers'> = {};
    const write = (version: number, name: string, oldest: number) => {
      known = { writers: withWriter(known, { version, name }, oldest) };
    };
    for (const [at, name] of ['', 'ana', 'ana', 'ben', '', 'ana'].entries())
      write(at + 1, name, Math.max(1, at - 2));
    expect([3, 4, 5, 6].map((version) => writerOf(known, version))).toEqual([
      'ana',
      'ben',
      '',
      'ana',
    ]);
    expect(known.writers).toBe('2 ana\n4 ben\n5 \n6 ana');
    write(7, 'ana', 6);
    expect(known.writers).toBe('6 ana');
  });

  test('is refused if a later release wrote it', () => {
    const bytes = encodeSecret(decodeSecret(encodeSecret(empty)));
    for (const [at, value] of [
      [0, 4],
      [1, 5],
    ] as const) {
      const later = Uint8Array.from(bytes);
      later[at] = value;
      expect(codeOf(() => decodeSecret(later))).toBe('barrier.tampered');
    }
  });
});

const empty: SecretRecord = {
  createdAtMs: 1,
  updatedAtMs: 1,
  currentVersion: 0,
  versions: [],
  maxVersions: 0,
  casRequired: false,
  deleteVersionAfterMs: 0,
  customMetadata: {},
  isChanging: false,
  change: 'metadata',
  changedVersions: [],
};
