import { editDistance } from '../../../lib/index.ts';

/** The key of the custom metadata that lists the fields of one environment. */
export const ENVIRONMENT_FIELDS = 'environment_fields';
/** The key that lists the fields which other environments may lack. */
export const OPTIONAL_FIELDS = 'optional_fields';

/** Values are short, so further keys such as `environment_fields_2` continue the list. */
export function isMarksKey(key: string): boolean {
  return key.startsWith(ENVIRONMENT_FIELDS);
}

/** Whether a key resembles `environment_fields`, but marks nothing. */
export function isMisspeltMarksKey(key: string): boolean {
  if (isMarksKey(key)) return false;
  const name = key.toLowerCase().replace(/[-_]\d+$/, '');
  return /^env[a-z]*[-_ ]?fields?$/.test(name) || editDistance(name, ENVIRONMENT_FIELDS) <= 1;
}

export function environmentMarks(
  customMetadata: Readonly<Record<string, string>> = {},
): readonly string[] {
  return Object.entries(customMetadata).flatMap(([key, list]) =>
    isMarksKey(key) ? marksIn(list) : [],
  );
}

/** Splits a list of marks at its commas. */
export function marksIn(list = ''): readonly string[] {
  return list.split(',').flatMap((mark) => mark.trim() || []);
}

/** Returns whether any of the marks names a field. A final "*" matches any ending. */
export function matcherOf(marks: readonly string[]): (field: string) => boolean {
  const names = new Set(marks);
  const prefixes = marks.filter((mark) => mark.endsWith('*')).map((mark) => mark.slice(0, -1));
  return (field) => names.has(field) || prefixes.some((start) => field.startsWith(start));
}
