import fc from 'fast-check';
import { expect, it } from 'vitest';
import { entryFields } from '../../../../src/cli/migration/snapshot/reader/entry-fields.ts';
import { StateFile } from '../../../../src/cli/migration/snapshot/reader/state-file.ts';
import { hasCode } from '../../../../src/lib/index.ts';
import { proto } from '../../../harness/written-snapshot.ts';

/** A record is a field of bytes without its tag. */
const record = (path: string, value: Uint8Array) =>
  proto([1, proto([1, path], [2, value])]).subarray(1);
const path = fc.string({ unit: fc.constantFrom('a', 'b', '/', 'é', '\uffff', '😀'), minLength: 1 });

it('finds each entry of a state, and those below each prefix', async () => {
  const entries = fc.uniqueArray(fc.tuple(path, fc.nat(9000)), { selector: ([name]) => name });
  await fc.assert(
    fc.asyncProperty(entries, path, async (all, other) => {
      all.sort(([a], [b]) => Buffer.from(a).compare(Buffer.from(b)));
      using state = new StateFile();
      for (const [name, size] of all) state.append(record(name, Buffer.alloc(size, size)));
      await state.index();
      for (const [name, size] of all)
        expect(state.get(name)?.equals(Buffer.alloc(size, size))).toBe(true);
      const names = all.map(([name]) => name);
      expect(state.get(other) !== undefined).toBe(names.includes(other));
      for (const prefix of ['', Array.from(other)[0] ?? '', other])
        expect([...state.below(prefix)].map((entry) => entry.path)).toEqual(
          names.filter((name) => name.startsWith(prefix)),
        );
    }),
  );
});

it.each([
  ['is not sorted', [record('b', Buffer.of(1)), record('a', Buffer.of(1))]],
  ['ends inside a record', [record('a', Buffer.alloc(9)).subarray(0, -1)]],
])('refuses a state that %s', async (_, records) => {
  using state = new StateFile();
  for (const bytes of records) state.append(bytes);
  await expect(state.index()).rejects.toMatchObject({ code: 'cli.invalid-file' });
});

it('reads any bytes as protobuf, or refuses them', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 30 }), (bytes) => {
      try {
        entryFields(Buffer.from(bytes)).ms(1);
      } catch (error) {
        return hasCode(error, 'cli.invalid-file');
      }
      return true;
    }),
  );
});
