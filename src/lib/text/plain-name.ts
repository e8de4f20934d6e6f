const CHARS_MAX = 64;
const PLAIN = /^[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?$/;

/**
 * Why the name of a node, a region or another part is invalid; undefined if it is valid. Such names are metric labels,
 * file names and certificate subjects, so they stay plain.
 */
export function faultOfName(text: string): string | undefined {
  if (text.length > CHARS_MAX) return `has over ${CHARS_MAX} characters`;
  return PLAIN.test(text) ? undefined : 'must be lower-case letters, digits, ".", "_" and "-"';
}
