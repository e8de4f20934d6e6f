/** Integers as Go parses them, except that a leading 0 doesn't mean octal. */
const GO_INTEGER = /^\+?(?:\d(?:_?\d){0,14}|0[box][\da-f]{1,53})$/i;

/** Reads a whole number that is not negative, as Vault's users write it. Undefined for other texts. */
export function integerIn(text: string): number | undefined {
  const number = GO_INTEGER.test(text) ? Number(text.replace(/[+_]/g, '')) : undefined;
  return Number.isSafeInteger(number) ? number : undefined;
}
