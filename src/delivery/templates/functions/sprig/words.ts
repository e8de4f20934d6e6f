import { bytesOfText, textOfBytes } from '../../../../formats/go-template/index.ts';
import { isBlank, lower, upper } from '../letters.ts';

/** Shortens a text, and marks the gaps with dots. */
export function abbreviated(text: string, from: number, width: number): string {
  const bytes = bytesOfText(text);
  const piece = (start: number, end?: number) => textOfBytes(bytes.subarray(start, end));
  const all = bytes.length;
  if (width < 4 || all <= width) return text;
  const start = Math.min(from, all, all - (width - 3));
  if (Math.min(from, all) <= 4 || start <= 4) return `${piece(0, width - 3)}...`;
  if (start + width - 3 < all) return `...${abbreviated(piece(start), 0, width - 3)}`;
  return `...${piece(all - (width - 3))}`;
}

/** Breaks a text at blanks, so that no line is longer than necessary. */
export function wrapped(text: string, width: number, end: string, breaksWords: boolean): string {
  const most = Math.max(width, 1);
  const lines: string[] = [];
  let at = 0;
  while (text.length - at > most) {
    if (text[at] === ' ') {
      at++;
      continue;
    }
    const blank = text.lastIndexOf(' ', at + most);
    const next = blank >= at ? blank : breaksWords ? -1 : text.indexOf(' ', at + most);
    if (next >= 0) {
      lines.push(text.slice(at, next));
      at = next + 1;
    } else {
      const to = breaksWords ? at + most : text.length;
      if (to === text.length && !breaksWords) break;
      lines.push(text.slice(at, to));
      at = to;
    }
  }
  lines.push(text.slice(at));
  return lines.join(end);
}

export function swapped(text: string): string {
  return Array.from(text, (letter) =>
    lower(letter) === letter ? upper(letter) : lower(letter),
  ).join('');
}

/** `http_server` and `HTTP_SERVER` become `HttpServer`. */
export function camel(text: string): string {
  const capitals = /(?<=(?:^|[-_\p{White_Space}])\p{Lu})\p{Lu}+/gu;
  const letters = Array.from(text.replace(capitals, lower));
  const isGap = (letter: string | undefined) =>
    letter !== undefined && (letter === '-' || letter === '_' || isBlank(letter));
  const first = letters.findIndex((letter) => !isGap(letter));
  if (first < 0) return text + text.slice(-1);
  const start = letters.slice(0, first).join('');
  const rest = letters.slice(first).map((letter, at, all) => {
    const before = all[at - 1];
    if (isGap(letter)) return isGap(all[at + 1]) || at === all.length - 1 ? letter : '';
    return at === 0 || isGap(before) ? upper(letter) : letter;
  });
  return start + rest.join('');
}

const GAP = String.raw`[-_\p{White_Space}]`;
/** Letters that are not capitals. Chinese ones count as signs. */
const SMALL = String.raw`(?:(?![\p{Lu}\p{Script=Han}])\p{L})`;
const SIGN = String.raw`(?:[^\p{L}\p{N}\p{P}\p{White_Space}]|\p{Script=Han})`;
const WORD = String.raw`(?:\p{Lu}${SMALL}+|\p{Lu}+(?!${SMALL})|${SMALL}+|${SIGN}+)`;
/** A number belongs to the small letters after it, or else to the word before it. */
const PART = new RegExp(
  String.raw`(${GAP}+|\p{P}+)|\p{N}(?:\p{N}|${SMALL})*|${WORD}(?:\p{N}+(?!\p{N}|${SMALL}))?`,
  'gu',
);

/** `HTTPServer` becomes `http_server`. */
export function separated(text: string, mark: string): string {
  let isAfterWord = false;
  return text.replace(PART, (part, gap?: string) => {
    const start = isAfterWord && gap === undefined ? mark : '';
    isAfterWord = gap === undefined;
    return start + lower(new RegExp(`^${GAP}`, 'u').test(part) ? mark.repeat(part.length) : part);
  });
}
