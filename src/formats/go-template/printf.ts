import { formattedFloat, isNegative, notFinite } from './floats.ts';
import { printed, requireBounded } from './printed.ts';
import { quotedChar, quotedText } from './quoted.ts';
import { bytesOfText } from './text-bytes.ts';
import { GoMap, GoStruct, GoTime, isList, Numeral, type Value } from './value.ts';

const COLUMNS_MAX = 10_000;
const LETTERS_MAX = 32 * 1024 * 1024;
const FORM = /%([-+# 0]*)(\[\d+\])?(\*|\d+)?(?:(\.)(\[\d+\])?(\*|\d+)?)?(\[\d+\])?([^])?/gu;

interface Form {
  readonly verb: string;
  readonly flags: string;
  /** The minimum width; -1 if not set, like the precision. */
  readonly width: number;
  readonly precision: number;
}

/**
 * Go's `Sprintf`. A value that does not fit its verb is reported in the output, as in Go.
 * @throws RangeError for an extremely large width.
 */
export function formatted(format: string, values: readonly Value[]): string {
  let next = 0;
  let isReordered = false;
  let length = 0;
  const pick = (index: string | undefined): boolean => {
    if (index === undefined) return true;
    isReordered = true;
    const at = Number(index.slice(1, -1)) - 1;
    if (at < 0 || at >= values.length) return false;
    next = at;
    return true;
  };
  const text = format.replace(FORM, (_, ...found: (string | undefined)[]) => {
    const [flags = '', index, wide, point, pointIndex, precise, lastIndex, verb] = found;
    let isGood = pick(index);
    let fault = '';
    const size = (input: string | undefined, none: number, name: string): number => {
      if (input !== '*') return input === undefined ? none : Number(input);
      const value = values[next++];
      if (typeof value === 'bigint' && value >= -1_000_000n && value <= 1_000_000n)
        return Number(value);
      fault += `%!(BAD${name})`;
      return none;
    };
    const width = size(wide, -1, 'WIDTH');
    if (point !== undefined) isGood = pick(pointIndex) && isGood;
    const precision = point === undefined ? -1 : size(precise, 0, 'PREC');
    isGood = pick(lastIndex) && isGood;
    if (verb === undefined) return `${fault}%!(NOVERB)`;
    if (verb === '%') return `${fault}%`;
    if (!isGood) return `${fault}%!${verb}(BADINDEX)`;
    if (next >= values.length) return `${fault}%!${verb}(MISSING)`;
    if (Math.abs(width) > COLUMNS_MAX || precision > COLUMNS_MAX)
      throw new RangeError(`it writes at most ${COLUMNS_MAX} columns`);
    const form = {
      verb,
      flags: width < -1 ? `${flags}-` : flags,
      width: width < -1 ? -width : width,
      precision,
    };
    const written = fault + formOf(values[next++], form);
    length += written.length;
    if (length > LETTERS_MAX) throw new RangeError('the result is too long');
    return written;
  });
  if (isReordered || next >= values.length) return text;
  const extra = values.slice(next).map((value) => {
    return value === undefined ? '<nil>' : `${typeName(value)}=${printed(value)}`;
  });
  return `${text}%!(EXTRA ${extra.join(', ')})`;
}

function formOf(value: Value, form: Form): string {
  const { verb, flags } = form;
  if (verb === 'T' && value === undefined) return padded('<nil>', form);
  if (verb === 'T') return formOfText(typeName(value), { ...form, verb: 's' });
  if (verb !== 'v') return formOfValue(value, form);
  // With "v", these flags choose a notation instead of a sign or a prefix.
  const plain = { ...form, flags: flags.replace(/[+#]/g, '') };
  const isSource = flags.includes('#') && value !== undefined;
  return isSource ? sourceOf(value, plain) : formOfValue(value, plain);
}

function formOfValue(value: Value, form: Form): string {
  const { verb } = form;
  switch (typeof value) {
    case 'undefined':
      return verb === 'v' ? padded('<nil>', form) : `%!${verb}(<nil>)`;
    case 'boolean':
      return 'tv'.includes(verb) ? padded(String(value), form) : unfit(value, form);
    case 'bigint':
      return formOfInt(value, form);
    case 'number':
      return formOfFloat(value, form);
    case 'string':
      return formOfText(value, form);
    default:
      return formOfObject(value, form);
  }
}

function formOfObject(value: Value & object, form: Form): string {
  if (value instanceof Numeral) return formOfText(value.text, form, value);
  if (value instanceof GoTime) return formOfText(printed(value), form);
  requireBounded(value);
  const inside = (item: Value) => (item === undefined ? '<nil>' : formOf(item, form));
  if (isList(value)) return `[${value.map(inside).join(' ')}]`;
  if (value instanceof GoStruct) return `&{${[...value.fields.values()].map(inside).join(' ')}}`;
  const entries = value.sorted().map(([name, one]) => `${formOf(name, form)}:${inside(one)}`);
  return `map[${entries.join(' ')}]`;
}

function formOfText(value: string, form: Form, original: Value = value): string {
  const { verb, flags, precision } = form;
  const cut = precision < 0 ? value : Array.from(value).slice(0, precision).join('');
  switch (verb) {
    case 'v':
    case 's':
      return padded(cut, form);
    case 'q': {
      const isRaw = flags.includes('#') && !/[`\p{Cc}\ufeff]/u.test(cut.replaceAll('\t', ''));
      return padded(isRaw ? `\`${cut}\`` : quotedText(cut, flags.includes('+')), form);
    }
    case 'x':
    case 'X': {
      const bytes = bytesOfText(value);
      const cut = precision < 0 ? bytes : bytes.subarray(0, precision);
      const pairs = Array.from(cut, (byte) => byte.toString(16).padStart(2, '0'));
      const prefix = flags.includes('#') && pairs.length > 0 ? '0x' : '';
      const text = flags.includes(' ')
        ? pairs.map((pair) => prefix + pair).join(' ')
        : prefix + pairs.join('');
      return padded(verb === 'X' ? text.toUpperCase() : text, form);
    }
    default:
      return unfit(original, form);
  }
}

const BASES: Readonly<Record<string, readonly [base: number, prefix: string]>> = {
  v: [10, ''],
  d: [10, ''],
  b: [2, '0b'],
  o: [8, '0'],
  O: [8, ''],
  x: [16, '0x'],
  X: [16, '0X'],
};

function formOfInt(value: bigint, form: Form): string {
  const { verb, flags, width, precision } = form;
  if (verb === 'c' || verb === 'q' || verb === 'U') return formOfCharacter(value, form);
  const based = BASES[verb];
  if (based === undefined) return unfit(value, form);
  const [base, prefix] = based;
  const size = value < 0n ? -value : value;
  let digits = size.toString(base);
  if (verb === 'X') digits = digits.toUpperCase();
  if (precision === 0 && value === 0n) return padded('', { ...form, flags: '' });
  const sign = value < 0n ? '-' : flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : '';
  const isFilled = flags.includes('0') && !flags.includes('-') && width > 0 && precision < 0;
  digits = digits.padStart(isFilled ? width - sign.length : precision, '0');
  // An octal number that begins with 0 needs no prefix.
  const needsPrefix = flags.includes('#') && !(verb === 'o' && digits.startsWith('0'));
  const text = sign + (verb === 'O' ? '0o' : needsPrefix ? prefix : '') + digits;
  return padded(text, { ...form, flags: flags.replaceAll('0', '') });
}

function formOfCharacter(value: bigint, form: Form): string {
  const { verb, flags } = form;
  const isCharacter = value >= 0n && value <= 0x10ffffn && (value < 0xd800n || value > 0xdfffn);
  const character = isCharacter ? String.fromCodePoint(Number(value)) : '\ufffd';
  const flat = { ...form, flags: flags.replaceAll('0', '') };
  if (verb === 'c') return padded(character, form);
  if (verb === 'q') return padded(quotedChar(character, flags.includes('+')), form);
  const code = value.toString(16).toUpperCase().padStart(Math.max(form.precision, 4), '0');
  const isShown = flags.includes('#') && isCharacter && !/(?! )[\p{C}\p{Z}]/u.test(character);
  return padded(`U+${code}${isShown ? ` '${character}'` : ''}`, flat);
}

function formOfFloat(value: number, form: Form): string {
  const { verb, flags, width, precision } = form;
  const kind = verb === 'v' ? 'g' : verb.toLowerCase();
  if (kind === 'b' || kind === 'x')
    throw new TypeError(`%${verb} takes no fractions: convert the number`);
  if (kind !== 'f' && kind !== 'e' && kind !== 'g') return unfit(value, form);
  const sign = isNegative(value) ? '-' : flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : '';
  if (!Number.isFinite(value)) {
    const text = notFinite(value).replace(/^[-+]/, '');
    const signed = Number.isNaN(value) && !flags.includes('+') ? text : (sign || '+') + text;
    return padded(signed, { ...form, flags: flags.replaceAll('0', '') });
  }
  const usual = kind === 'g' ? -1 : 6;
  const short = formattedFloat(Math.abs(value), kind, precision < 0 ? usual : precision);
  const significant = kind !== 'g' ? 0 : precision < 0 ? 6 : precision;
  const digits = flags.includes('#') ? withPoint(short, significant) : short;
  const isFilled = flags.includes('0') && !flags.includes('-');
  const text = sign + digits.padStart(isFilled ? width - sign.length : 0, '0');
  return padded(verb === 'E' || verb === 'G' ? text.toUpperCase() : text, form);
}

/** Adds the decimal point and the trailing zeros that "#" asks for. */
function withPoint(text: string, significant: number): string {
  const [mantissa = '', exponent = ''] = text.split(/(?=e)/);
  const count = mantissa === '0' ? 1 : mantissa.replace('.', '').replace(/^0+/, '').length;
  const zeros = '0'.repeat(Math.max(0, significant - count));
  return mantissa + (mantissa.includes('.') ? '' : '.') + zeros + exponent;
}

function padded(text: string, { flags, width }: Form): string {
  const missing = width - Array.from(text).length;
  if (missing <= 0) return text;
  if (flags.includes('-')) return text + ' '.repeat(missing);
  return (flags.includes('0') ? '0' : ' ').repeat(missing) + text;
}

function unfit(value: Value, form: Form): string {
  const text = formOfValue(value, { ...form, verb: 'v' });
  return `%!${form.verb}(${typeName(value)}=${text})`;
}

export function typeName(value: Value): string {
  switch (typeof value) {
    case 'undefined':
      return '<nil>';
    case 'boolean':
      return 'bool';
    case 'bigint':
      return 'int';
    case 'number':
      return 'float64';
    case 'string':
      return 'string';
    default:
      return objectName(value);
  }
}

function objectName(value: Value & object): string {
  if (value instanceof Numeral) return 'json.Number';
  if (value instanceof GoTime) return 'time.Time';
  if (value instanceof GoStruct) return '*dependency.Secret';
  return isList(value) ? '[]interface {}' : 'map[string]interface {}';
}

/** `%#v`: formats a value as Go source code. */
function sourceOf(value: Value, form: Form): string {
  const inside = (item: Value) => sourceOf(item, form);
  if (value === undefined) return 'interface {}(nil)';
  if (typeof value === 'string' || value instanceof Numeral)
    return formOfValue(value, { ...form, verb: 'q' });
  if (isList(value)) return `[]interface {}{${value.map(inside).join(', ')}}`;
  if (!(value instanceof GoMap)) return formOfValue(value, form);
  const entries = value.sorted().map(([name, one]) => `${inside(name)}:${inside(one)}`);
  return `map[string]interface {}{${entries.join(', ')}}`;
}
