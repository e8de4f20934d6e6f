/** Decodes a key share that is in hex or base64, as `sys/init` returns it. Any other text stays as it is. */
export function shareIn(input = ''): string {
  for (const coding of ['hex', 'base64'] as const) {
    const bytes = Buffer.from(input.trim(), coding);
    const text = bytes.toString('latin1');
    bytes.fill(0);
    if (isShare(text)) return text;
  }
  return input;
}

/** Whether a text has the form of a key share. Only the seal can check its value. */
export function isShare(text: string): boolean {
  return text.startsWith('srshare');
}
