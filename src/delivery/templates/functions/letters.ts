/** White space in Go, which is not quite the same as in JavaScript. */
const BLANK = /[\t-\r \u0085\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000]/;

export function isBlank(letter: string): boolean {
  return BLANK.test(letter);
}

/** Removes the letters at the ends for which `isCut` is true. Checks each letter at most once. */
export function trimmed(
  text: string,
  isCut: (letter: string) => boolean,
  ends: 'both' | 'start' | 'end' = 'both',
): string {
  const letters = Array.from(text);
  let [from, to] = [0, letters.length];
  if (ends !== 'end') while (from < to && isCut(letters[from] ?? '')) from++;
  if (ends !== 'start') while (to > from && isCut(letters[to - 1] ?? '')) to--;
  return letters.slice(from, to).join('');
}

/** Converts each letter by itself, as Go does: "ß" stays, and a sigma at the end of a word is not special. */
export function upper(text: string): string {
  return changed(text, (letter) => letter.toUpperCase());
}

export function lower(text: string): string {
  return changed(text, (letter) => (letter === 'İ' ? 'i' : letter.toLowerCase()));
}

function changed(text: string, change: (letter: string) => string): string {
  return Array.from(text.replace(/\p{Surrogate}/gu, '\ufffd'), (letter) => {
    const found = change(letter);
    return found.length === letter.length ? found : letter;
  }).join('');
}

/** Capitalizes the first letter of each word, and leaves the others as they are. */
export function titled(text: string): string {
  return text.replace(/[\p{L}\p{M}\p{N}_'’]+/gu, (word) => word.replace(/\p{L}/u, capital));
}

/** The form of a letter at the start of a word. That of a digraph is not its upper case. */
export function capital(letter: string): string {
  return Array.from('ǅǈǋǲ').find((digraph) => lower(digraph) === lower(letter)) ?? upper(letter);
}

const LETTERS_MAX = 16 * 1024 * 1024;

/** Called before a text is built that would be too long. @throws RangeError */
export function requireLength(letters: number): void {
  if (letters > LETTERS_MAX) throw new RangeError('the result is too long');
}

/** Joins pieces, but fails before the result gets too long. */
export function joined(pieces: readonly string[], separator = ''): string {
  const own = pieces.reduce((sum, piece) => sum + piece.length, 0);
  requireLength(own + separator.length * pieces.length);
  return pieces.join(separator);
}
