/** Reads a flag as Vault's users write it: "1", "t" or "true", and "0", "f" or "false", in any case. Undefined for other texts. */
export function booleanIn(text: string | undefined = ''): boolean | undefined {
  if (/^(?:1|t|true)$/i.test(text)) return true;
  return /^(?:0|f|false)$/i.test(text) ? false : undefined;
}

/** Whether a flag is set and true. Any other text counts as false. */
export function isTrue(text: string | undefined): boolean {
  return booleanIn(text) === true;
}
