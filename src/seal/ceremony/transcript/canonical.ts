import { createHash } from 'node:crypto';
import { JSON_STRING } from '../../../lib/index.ts';

export type CanonicalJson =
  | null
  | boolean
  | number
  | string
  | readonly CanonicalJson[]
  | { readonly [name: string]: CanonicalJson };

/**
 * Returns the same text for equal values: sorted names and no spaces (RFC 8785, without fractions). Hashes and
 * signatures are over this text, whatever the file looks like.
 */
export function canonical(value: CanonicalJson): string {
  if (typeof value === 'number' && !Number.isSafeInteger(value)) {
    throw new RangeError('Only integers have a canonical form');
  }
  if (value === null || typeof value !== 'object') return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  const fields = value as { readonly [name: string]: CanonicalJson };
  const names = Object.keys(fields).sort();
  return `{${names.map((name) => `${JSON.stringify(name)}:${canonical(fields[name] ?? null)}`).join(',')}}`;
}

export function sha256Hex(text: string | Uint8Array): string {
  return createHash('sha256').update(text).digest('hex');
}

const STRINGS = new RegExp(JSON_STRING, 'g');

/**
 * Whether an object in a JSON text has a name twice, so that people may read another value than the one that is
 * checked (RFC 7493 2.3). Parsing drops the earlier name, and nothing else reduces the number of strings.
 */
export function hasDuplicateName(text: string, parsed: unknown): boolean {
  return text.match(STRINGS)?.length !== JSON.stringify(parsed).match(STRINGS)?.length;
}
