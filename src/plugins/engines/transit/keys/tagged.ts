import { asBuffer } from '../../../../lib/index.ts';
import { invalid } from './faults.ts';

/** Adds the prefix with which Vault marks the version of a key, such as "vault:v3:", and encodes bytes in base64. */
export function tagged(version: number, content: Uint8Array | string): string {
  const text = typeof content === 'string' ? content : asBuffer(content).toString('base64');
  return `vault:v${version}:${text}`;
}

/**
 * Normalizes a ciphertext from Vault's API, which may have line breaks or, from the first release of Vault, versions
 * that count from 0. This way, the audit log always has the same hash for a ciphertext, and a search finds it.
 */
export function spelledOnce(sent: unknown): unknown {
  if (typeof sent !== 'string') return sent ?? '';
  const text = /[\r\n]/.test(sent) ? sent.replace(/[\r\n]+/g, '') : sent;
  return text.startsWith('vault:v0:') ? `vault:v1:${text.slice('vault:v0:'.length)}` : text;
}

/**
 * Splits a text such as "vault:v3:..." into the key's version and the bytes.
 * @param what its name in error messages.
 * @throws StrongroomError `request.invalid` for any other format.
 */
export function untagged(
  text: string,
  what: 'ciphertext' | 'signature' | 'HMAC',
  decode: (text: string) => Buffer | undefined = bytesSpelledOnce,
): { readonly version: number; readonly bytes: Buffer } {
  const end = text.indexOf(':', START.length);
  const version = text.slice(START.length, end);
  if (!text.startsWith(START) || end < 0 || !/^[1-9]\d{0,8}$/.test(version))
    throw invalid(`invalid ${what}: it does not begin with "vault:v" and the version of the key`);
  const bytes = decode(text.slice(end + 1));
  if (bytes === undefined) throw invalid(`invalid ${what}: it is not valid base64`);
  return { version: Number(version), bytes };
}

const START = 'vault:v';

/** Decodes base64, but rejects other encodings of the same bytes, for example with line breaks or unused bits. */
function bytesSpelledOnce(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64');
  return bytes.toString('base64') === text ? bytes : undefined;
}
