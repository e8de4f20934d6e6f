/**
 * Decodes base64; undefined if the text is invalid. Node skips characters that it does not know, so it would return a
 * part as if it were the whole.
 */
export function bytesOfBase64(text: string): Buffer | undefined {
  const written = text.includes('\n') ? text.replace(/[\r\n]/g, '') : text;
  if (written.length % 4 !== 0) return undefined;
  const padding = written.endsWith('==') ? 2 : written.endsWith('=') ? 1 : 0;
  const bytes = Buffer.from(written, 'base64');
  return bytes.length === (written.length / 4) * 3 - padding ? bytes : undefined;
}
