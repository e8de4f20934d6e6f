import { stringifyExactly } from '../../../lib/index.ts';

/** A text that is the same for equal values, whatever their spacing, their escapes and the order of their keys. */
export function comparableText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return stringifyExactly(value);
  if (Array.isArray(value)) return `[${value.map(comparableText).join()}]`;
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, inner]) => `${JSON.stringify(name)}:${comparableText(inner)}`).join()}}`;
}
