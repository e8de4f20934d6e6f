/** Escapes a text within a filter (RFC 4515 3), so that it cannot change the filter. */
export function inFilter(text: string): string {
  return text.replace(
    /[\\*()\0]/g,
    (character) => `\\${character.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
}
