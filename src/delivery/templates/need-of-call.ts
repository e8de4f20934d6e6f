import { isList, kindOf, Numeral, type Value } from '../../formats/go-template/index.ts';
import type { Need } from './need.ts';

/** The functions of templates that read data. */
const READERS = ['secret', 'secrets', 'pkiCert', 'file'] as const;
export type Reader = (typeof READERS)[number];

export function isReader(name: string): name is Reader {
  return (READERS as readonly string[]).includes(name);
}

/**
 * The need of a function call. Undefined if the call has no path, because its result is then empty.
 * @throws TypeError
 */
export function needOfCall(reader: Reader, values: readonly Value[]): Need | undefined {
  const [path = '', ...pairs] = values.flatMap(textsOf);
  if (path === '') return undefined;
  if (reader === 'file' || reader === 'secrets') {
    if (pairs.length > 0) throw new TypeError('it takes a path, and nothing else');
    if (reader === 'file') return { kind: 'file', path: trimmed(path, /\s/) };
    return { kind: 'list', path: pathOf(path) };
  }
  const input = pairs.filter((pair) => pair !== '').map(pairOf);
  const written = Object.fromEntries(input);
  // Otherwise each retry would issue another certificate that can't be used.
  if (reader === 'pkiCert' && written['format'] === 'der')
    throw new TypeError('it needs PEM: use secret for the format der');
  if (reader === 'pkiCert') return { kind: 'certificate', path: pathOf(path), written };
  // Arguments mean a write, even if they are empty.
  return { kind: 'secret', path: pathOf(path), ...(pairs.length > 0 ? { written } : {}) };
}

function textsOf(value: Value): readonly string[] {
  if (typeof value === 'string') return [value];
  if (value instanceof Numeral) return [value.text];
  if (isList(value)) throw new TypeError('expected strings, got a list');
  throw new TypeError(`expected strings, got ${kindOf(value)}`);
}

function pairOf(pair: string): readonly [string, string] {
  const at = pair.indexOf('=');
  if (at < 0) throw new TypeError('what follows the path must be "name=value"');
  return [trimmed(pair.slice(0, at), /\s/), trimmed(pair.slice(at + 1), /\s/)];
}

function pathOf(text: string): string {
  const path = trimmed(trimmed(text, /\s/), /\//);
  if (path === '') throw new TypeError('it needs a path');
  return path;
}

function trimmed(text: string, letters: RegExp): string {
  let [from, to] = [0, text.length];
  while (from < to && letters.test(text.charAt(from))) from++;
  while (to > from && letters.test(text.charAt(to - 1))) to--;
  return text.slice(from, to);
}
