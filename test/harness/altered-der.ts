import fc from 'fast-check';
import { der } from '../../src/formats/x509/index.ts';
import { type DerValue, derValues } from '../../src/lib/index.ts';

/** Returns the bytes that replace a value. `number` is random, and selects a position, a byte or a tag. */
type DerEdit = (value: DerValue, number: number) => Uint8Array;

const TAGS = [
  0x00, 0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x0c, 0x13, 0x17, 0x18, 0x1e, 0x1f, 0x24, 0x30, 0x31,
  0x80, 0x82, 0x87, 0xa0, 0xa1, 0xa3, 0xa4,
];

const smallEdits: readonly DerEdit[] = [
  () => Buffer.alloc(0),
  ({ whole }) => Buffer.concat([whole, whole]),
  ({ content }) => content,
  ({ tag }) => der(tag),
  ({ tag, whole }) => der(tag | 0x20, whole),
  ({ content }, number) => der(TAGS[number % TAGS.length] ?? 0, content),
  ({ tag, content }, number) => der(tag, content.subarray(0, number % (content.length + 1))),
  ({ tag, content }, number) => der(tag, content, Buffer.of(number & 0xff)),
  ({ tag, content }, number) => der(tag, Buffer.of(number % 2 === 0 ? 0 : 0x80), content),
  ({ tag, content }, number) => der(tag, flipped(content, number)),
  ({ whole }, number) => flipped(whole, number),
  ({ tag, content }) => Buffer.concat([Buffer.of(tag, 0x80), content, Buffer.alloc(2)]),
  ({ tag, content }) =>
    Buffer.concat([Buffer.of(tag, 0x82, content.length >> 8, content.length), content]),
];

/** Edits that fill about `bytes`, with many values, one long value, or deep nesting. */
export const largeEdits = (bytes: number): readonly DerEdit[] => [
  ({ whole }) => Buffer.alloc(bytes - (bytes % whole.length), whole),
  ({ tag }) => Buffer.alloc(bytes, der(tag)),
  ({ tag }) => Buffer.concat([Buffer.of(tag, 0x80), Buffer.alloc(bytes, der(4)), Buffer.alloc(2)]),
  ({ tag }, number) => der(tag, Buffer.alloc(bytes, number & 0xff)),
  ({ tag }) => Buffer.alloc(bytes, Buffer.of(tag | 0x20, 0x80)),
];

/** A copy with one other bit. */
export function flipped(bytes: Uint8Array, number: number): Buffer {
  const copy = Buffer.from(bytes);
  const at = (number >> 3) % (copy.length || 1);
  copy[at] = (copy[at] ?? 0) ^ (1 << (number & 7));
  return copy;
}

/** The samples with one edit each. The lengths around the edited value are corrected, so that a parser reaches it. */
export function alteredDer(
  samples: fc.Arbitrary<Uint8Array>,
  edits = smallEdits,
): fc.Arbitrary<Uint8Array> {
  const number = fc.nat(1_000_000);
  return fc
    .noBias(fc.tuple(samples, fc.constantFrom(...edits), number, number))
    .map(([sample, edit, position, choice]) => {
      const all = pathsIn(sample);
      const path = all[position % all.length];
      return path === undefined ? sample : replaced(sample, path, (value) => edit(value, choice));
    });
}

/** The positions of all values, also of those that are encoded inside an octet string. */
function pathsIn(bytes: Uint8Array): readonly (readonly number[])[] {
  let values: readonly DerValue[];
  try {
    values = derValues(bytes);
  } catch {
    return [];
  }
  return values.flatMap(({ tag, content }, at) => {
    const inner = (tag & 0x20) !== 0 || tag === 0x04 ? pathsIn(content) : [];
    return [[at], ...inner.map((path) => [at, ...path])];
  });
}

function replaced(
  bytes: Uint8Array,
  [position, ...below]: readonly number[],
  edit: (value: DerValue) => Uint8Array,
): Buffer {
  return Buffer.concat(
    derValues(bytes).map((value, at) => {
      if (at !== position) return value.whole;
      return below.length === 0
        ? edit(value)
        : der(value.tag, replaced(value.content, below, edit));
    }),
  );
}
