import { createHash } from 'node:crypto';
import { base32, fromBase32 } from '../../../formats/base32/index.ts';
import { concatBytes, plainLines, utf8Bytes } from '../../../lib/index.ts';

/** The bytes in one line. With its checksum, a line has 32 characters in eight groups of four. */
const LINE_BYTES = 18;
const CHECK_BYTES = 2;
const LENGTH_BYTES = 2;
/** Separators that people type, or that programs insert when they wrap text. */
const BETWEEN = /[\s.·_-]+/g;

/**
 * Encodes bytes as lines that people can type into another machine. Each line has a checksum over everything up to its
 * end, so that a typo is found in its line, and a line of another text is rejected.
 *
 * @param bytes at least one line long.
 */
export function codeLines(bytes: Uint8Array): readonly string[] {
  const length = Uint8Array.of(bytes.length >>> 8, bytes.length & 255);
  const whole = concatBytes(length, bytes);
  const lines: string[] = [];
  for (let at = 0; at < whole.length; at += LINE_BYTES) {
    const until = whole.subarray(0, at + LINE_BYTES);
    const line = base32(concatBytes(until.subarray(at), checkOf(until)));
    lines.push(line.match(/.{1,4}/g)?.join(' ') ?? '');
  }
  return lines;
}

export type Taken =
  | { readonly kind: 'whole'; readonly bytes: Uint8Array }
  /** The lines so far are correct, and this one is next. */
  | { readonly kind: 'more'; readonly line: number }
  /** This line is invalid. It is ignored, and the earlier ones stay. */
  | { readonly kind: 'slip'; readonly line: number };

/** Reads the lines of `codeLines`, one by one or several at once. */
export class CodeReader {
  #until: Uint8Array = new Uint8Array(0);

  take(text: string): Taken {
    let rest = text.toLowerCase().replace(BETWEEN, '');
    while (rest !== '') {
      const width = charactersOf(this.#bytesNext);
      const bytes = fromBase32(rest.slice(0, width));
      const until = concatBytes(this.#until, bytes?.subarray(0, -CHECK_BYTES) ?? new Uint8Array(0));
      const isWhole = bytes !== undefined && bytes.length === this.#bytesNext + CHECK_BYTES;
      if (!isWhole || Buffer.compare(checkOf(until), bytes.subarray(-CHECK_BYTES)) !== 0) {
        return { kind: 'slip', line: this.#line };
      }
      this.#until = until;
      if (this.#bytesNext === 0) return { kind: 'whole', bytes: until.slice(LENGTH_BYTES) };
      rest = rest.slice(width);
    }
    return { kind: 'more', line: this.#line };
  }

  get #line(): number {
    return this.#until.length / LINE_BYTES + 1;
  }

  /** The number of bytes in the next line. */
  get #bytesNext(): number {
    const [high = 0, low = 0] = this.#until;
    if (this.#until.length === 0) return LINE_BYTES;
    return Math.min(LINE_BYTES, LENGTH_BYTES + high * 256 + low - this.#until.length);
  }
}

/** Reads the lines of a file. Lines that begin with `#` are for people, and lines that begin with `{` are records. */
export function takeWhole(text: string): Taken {
  const lines = plainLines(text).split('\n');
  return new CodeReader().take(lines.filter((line) => !/^\s*[#{]/.test(line)).join('\n'));
}

const charactersOf = (bytes: number) => Math.ceil(((bytes + CHECK_BYTES) * 8) / 5);

function checkOf(until: Uint8Array): Uint8Array {
  const hash = createHash('sha256').update(utf8Bytes('strongroom/code-line/v1')).update(until);
  return hash.digest().subarray(0, CHECK_BYTES);
}
