import { crc32 } from 'node:zlib';

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';
/** Check characters at the end of a token in Vault's format. */
const CHECK_LETTERS = 4;
const CHECK_BYTES = 4;
const TOKEN = /^(?:srt\.([\w-]{43})|hvs\.([A-Za-z0-9]{24}))(?:\.[\w-]{22})?$/;

/**
 * Writes the checksum at the end of a token's random bytes, so that secret scanners can recognize a token offline. It
 * is the CRC-32 of the bytes before it, big-endian. It protects nothing, and the server does not verify it.
 */
export function writeCheck(bytes: Uint8Array): void {
  const end = bytes.length - CHECK_BYTES;
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).writeUInt32BE(
    crc32(bytes.subarray(0, end)),
    end,
  );
}

/** Returns the checksum of a token made of letters: its CRC-32 as four digits in base 62, the lowest digit first. */
export function checkLetters(letters: string): string {
  let rest = crc32(letters);
  let check = '';
  for (let i = 0; i < CHECK_LETTERS; i++) {
    check += LETTERS[rest % LETTERS.length];
    rest = Math.floor(rest / LETTERS.length);
  }
  return check;
}

/** Whether a text is a token of this program with a checksum. */
export function hasTokenCheck(text: string): boolean {
  const [, packed, letters] = TOKEN.exec(text) ?? [];
  if (letters !== undefined)
    return checkLetters(letters.slice(0, -CHECK_LETTERS)) === letters.slice(-CHECK_LETTERS);
  if (packed === undefined) return false;
  const bytes = Buffer.from(packed, 'base64url');
  const end = bytes.length - CHECK_BYTES;
  return crc32(bytes.subarray(0, end)) === bytes.readUInt32BE(end);
}
