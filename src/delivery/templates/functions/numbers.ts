import { type Functions, goFunction } from '../../../formats/go-template/index.ts';

const TRUE = ['1', 't', 'T', 'TRUE', 'true', 'True'];
const FALSE = ['', '0', 'f', 'F', 'FALSE', 'false', 'False'];

/** Functions that parse a text. An empty text means 0 or false. */
export const numberFunctions: Functions = {
  parseBool: goFunction(['text'], (text) => {
    if (!TRUE.includes(text) && !FALSE.includes(text))
      throw new TypeError('the text is neither true nor false');
    return TRUE.includes(text);
  }),
  parseInt: goFunction(['text'], (text) => wholeNumber(text, -(2n ** 63n), 2n ** 63n - 1n)),
  parseUint: goFunction(['text'], (text) => wholeNumber(text, 0n, 2n ** 64n - 1n)),
  parseFloat: goFunction(['text'], (text) => {
    const value = text === '' ? 0 : floatIn(text);
    if (value === undefined) throw new TypeError('the text is not a number');
    return value;
  }),
};

/** Reads a float as Go does; undefined if it is invalid or too large. */
export function floatIn(text: string): number | undefined {
  if (/^nan$/i.test(text)) return Number.NaN;
  if (/^[-+]?inf(?:inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  const plain = withoutUnderscores(text);
  const isDecimal = /^[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?$/.test(plain);
  return isDecimal && Number.isFinite(Number(plain)) ? Number(plain) : undefined;
}

/** Go allows an underscore between two digits. */
export function withoutUnderscores(text: string): string {
  return text.replace(/(?<=\d)_(?=\d)/g, '');
}

function wholeNumber(text: string, least: bigint, most: bigint): bigint {
  if (text === '') return 0n;
  const isWhole = least < 0n ? /^[-+]?\d{1,100}$/.test(text) : /^\d{1,100}$/.test(text);
  const value = isWhole ? BigInt(text.replace(/^\+/, '')) : undefined;
  if (value === undefined) throw new TypeError('the text is not a whole number');
  if (value < least || value > most) throw new RangeError('the number is too large');
  return value;
}
