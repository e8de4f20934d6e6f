import fc from 'fast-check';

/** Pieces of names that a careless reader confuses, by kind. */
const SIMILAR: readonly (readonly string[])[] = [
  ['k', 'K', '\u212a', 'ｋ', 'к'],
  ['i', 'I', 'ı', 'İ'],
  ['ss', 'ß', 'SS', 'ſs'],
  ['é', 'É', 'e\u0301', 'e'],
  ['\ud800', '\udc00', '\ufffd', '?'],
  ['', ' ', '  ', '\u00a0', '\t', '\n', '\u200b', '\ufeff', '\0'],
  [',', '\\,', '\\2C', '%2C', '\\', '"'],
  ['+', '=', '#', ';', ',CN=', '*', '('],
  ['/', ':', '-', '.', '_', '@'],
  ['7310000000000000101', '7310000000000000102', '7310000000000000000', '07310000000000000101'],
  ['a'.repeat(40), `${'a'.repeat(40)}b`],
];

const pieces = fc.constantFrom(...SIMILAR.flat());

/** A name with escapes, separators and letters of several alphabets. */
export const oddName = fc.array(pieces, { minLength: 1, maxLength: 4 }).map((all) => all.join(''));

/** An odd name that UTF-8 can hold. */
export const oddText = oddName.filter((name) => !/\p{Surrogate}/u.test(name));

/** For each kind of confusion, names that differ only in it: alone, and between letters that the seed chooses. */
export function similarNames(seed: number): readonly string[] {
  const around = fc.constantFrom('a', 'Ab', 'x1');
  const places = fc.sample(fc.tuple(around, around), { seed, numRuns: SIMILAR.length });
  return SIMILAR.flatMap((kind, at) => {
    const [before = '', behind = ''] = places[at] ?? [];
    return kind.flatMap((piece) => [piece, before + piece + behind]);
  });
}
