import { byteLength } from './text-bytes.ts';
import { type Callable, GoMap, GoTime, isList, Numeral, type Value } from './value.ts';

/** The types of parameters, and how they are represented here. */
interface Kinds {
  text: string;
  /** An integer that is small enough for a JavaScript number. */
  count: number;
  int: bigint;
  float: number;
  bool: boolean;
  list: readonly Value[];
  texts: readonly string[];
  map: GoMap;
  value: Value;
}
type Kind = keyof Kinds;
/** `text?` is optional, and `text...` accepts any number of values. Both are allowed only at the end. */
type Parameter = Kind | `${Kind}?` | `${Kind}...`;

type ArgumentsOf<Takes extends readonly Parameter[]> = Takes extends readonly [
  infer First,
  ...infer Others extends readonly Parameter[],
]
  ? First extends `${infer K extends Kind}...`
    ? Kinds[K][]
    : First extends `${infer K extends Kind}?`
      ? [value?: Kinds[K], ...ArgumentsOf<Others>]
      : First extends Kind
        ? [value: Kinds[First], ...ArgumentsOf<Others>]
        : never
  : [];

/** A function that a template can call. It checks the number and types of its arguments first. */
export class GoFunction implements Callable {
  readonly takes: readonly { readonly kind: Kind; readonly mark: '' | '?' | '...' }[];
  readonly #run: (...values: never[]) => Value;

  constructor(takes: readonly Parameter[], run: (...values: never[]) => Value) {
    this.takes = takes.map((parameter) => {
      const [, kind, mark] = /^(\w+)(\?|\.\.\.)?$/.exec(parameter) ?? [];
      return { kind: kind as Kind, mark: (mark ?? '') as '' | '?' | '...' };
    });
    this.#run = run;
  }

  /** @throws TypeError, RangeError with a message that contains no values. */
  call(values: readonly Value[]): Value {
    const { takes } = this;
    const last = takes.at(-1);
    const least = takes.filter(({ mark }) => mark === '').length;
    const most = last?.mark === '...' ? Number.POSITIVE_INFINITY : takes.length;
    if (values.length < least || values.length > most)
      throw new TypeError(
        `it takes ${least === most ? least : most === Number.POSITIVE_INFINITY ? `${least} or more` : `${least} to ${most}`} ${most === 1 ? 'value' : 'values'}, and got ${values.length}`,
      );
    const taken = values.map((value, at) => {
      const { kind } = takes[Math.min(at, takes.length - 1)] ?? { kind: 'value' };
      const found = TAKERS[kind](value);
      if (found === undefined && kind !== 'value')
        throw new TypeError(`value ${at + 1} must be ${NAMES[kind]}, and is ${kindOf(value)}`);
      return found;
    });
    return this.#run(...(taken as never[]));
  }
}

export function goFunction<const Takes extends readonly Parameter[]>(
  takes: Takes,
  run: (...values: ArgumentsOf<Takes>) => Value,
): GoFunction {
  return new GoFunction(takes, run as (...values: never[]) => Value);
}

const NAMES: Readonly<Record<Kind, string>> = {
  text: 'text',
  count: 'a whole number',
  int: 'a whole number',
  float: 'a number',
  bool: 'true or false',
  list: 'a list',
  texts: 'a list of strings',
  map: 'a map',
  value: 'a value',
};

/** Converters for each type of parameter. Numbers from secrets are text in Go, and accepted here as both. */
const TAKERS: { readonly [K in Kind]: (value: Value) => Kinds[K] | undefined } = {
  text(value) {
    if (value instanceof Numeral) return value.text;
    return typeof value === 'string' ? value : undefined;
  },
  count(value) {
    const found = intOf(value);
    return found === undefined || !Number.isSafeInteger(Number(found)) ? undefined : Number(found);
  },
  int: intOf,
  float(value) {
    if (typeof value === 'bigint') return Number(value);
    if (value instanceof Numeral) return Number(value.text);
    return typeof value === 'number' ? value : undefined;
  },
  bool: (value) => (typeof value === 'boolean' ? value : undefined),
  list: (value) => (isList(value) ? value : undefined),
  texts(value) {
    if (!isList(value)) return undefined;
    const texts = value.map((item) => TAKERS.text(item));
    return texts.every((text) => text !== undefined) ? texts : undefined;
  },
  map: (value) => (value instanceof GoMap ? value : undefined),
  value: (value) => value,
};

function intOf(value: Value): bigint | undefined {
  if (typeof value === 'bigint') return value;
  if (typeof value === 'number') return Number.isInteger(value) ? BigInt(value) : undefined;
  return value instanceof Numeral && /^-?\d{1,100}$/.test(value.text)
    ? BigInt(value.text)
    : undefined;
}

/** Describes the type for people: "text", "a list". */
export function kindOf(value: Value): string {
  if (value === undefined) return 'nothing';
  if (typeof value === 'string') return byteLength(value) === 0 ? 'empty' : 'text';
  if (typeof value === 'boolean') return 'true or false';
  if (typeof value === 'object' && !(value instanceof Numeral)) {
    if (isList(value)) return 'a list';
    return value instanceof GoMap ? 'a map' : value instanceof GoTime ? 'a time' : 'a response';
  }
  return 'a number';
}
