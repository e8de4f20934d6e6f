import { expect, it } from 'vitest';
import { derValues } from '../../src/lib/index.ts';
import {
  authorityIn,
  der,
  explicit,
  extensionIds,
  extensions,
  integer,
  objectId,
  orderedName,
  readAttributes,
  readExtensions,
  sequence,
  set,
  TRUE,
} from '../../src/x509/index.ts';

const TELETEX = 0x14;
const attribute = (value: Uint8Array) => set(sequence(objectId('2.5.4.10'), value));

it('a name is read in the order in which it was written', () => {
  const name = orderedName(['commonName', 'node-7'], ['ou', 'voter']);
  expect(readAttributes(name)).toEqual([
    [{ id: '2.5.4.3', text: 'node-7' }],
    [{ id: '2.5.4.11', text: 'voter' }],
  ]);
});

it('a name of an older program is read as Latin-1, and a value that is not text as hex', () => {
  const latin = der(TELETEX, Buffer.from('Müller', 'latin1'));
  const name = sequence(attribute(latin), attribute(integer(5)), attribute(explicit(0)));
  const texts = readAttributes(name).flat();
  expect(texts.map(({ text }) => text)).toEqual(['Müller', '#020105', '#a000']);
});

it('an authority with a negative or empty path length is refused', () => {
  const withLength = (length: Uint8Array) => {
    const value = sequence(TRUE, der(0x02, length));
    return readExtensions(derValues(extensions.extension(extensionIds.basicConstraints, value)));
  };
  expect(authorityIn(withLength(Buffer.of(1)))).toEqual({ pathLength: 1 });
  for (const wrong of [Buffer.of(0xff), Buffer.alloc(0)])
    expect(() => authorityIn(withLength(wrong))).toThrow(RangeError);
});
