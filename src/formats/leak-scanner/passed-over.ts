import { isUtf8 } from 'node:buffer';
import { encodingOf, utf8Bytes } from '../../lib/index.ts';

const LOCK_FILES = new Set([
  'package-lock.json',
  'npm-shrinkwrap.json',
  'yarn.lock',
  'pnpm-lock.yaml',
  'bun.lock',
  'deno.lock',
  'cargo.lock',
  'composer.lock',
  'gemfile.lock',
  'go.sum',
  'gradle.lockfile',
  'packages.lock.json',
  'pipfile.lock',
  'poetry.lock',
  'uv.lock',
  'flake.lock',
  '.terraform.lock.hcl',
]);

/** Whether a path is a lock file. Those are full of hashes, so only secrets with a known form are searched there. */
export function isLockFile(path: string): boolean {
  return LOCK_FILES.has(path.slice(path.lastIndexOf('/') + 1).toLowerCase());
}

/** Number of bytes that decide whether a file is binary, as in Git. */
const LOOKED_AT = 8000;
/** Share of zero bytes, relative to all other bytes. UTF-16 has one zero byte for each ASCII letter. */
const ZERO_SHARE_MAX = 0.25;
const CONTROL_SHARE_MAX = 0.01;
const CONTROLS = /[^\P{Cc}\t\n\f\r]/u;

/**
 * Returns a text in UTF-8, even if it was saved as UTF-16. Undefined for pictures, programs and archives, because
 * nobody reads secrets out of them, and their random bytes look like secrets.
 */
export function plainText(bytes: Uint8Array): Uint8Array | undefined {
  const text = wideText(bytes);
  if (text !== undefined) return readableText(utf8Bytes(text));
  return isBinary(bytes) ? undefined : readableText(bytes);
}

/**
 * Whether a file is binary: it has many zero bytes, or other control characters. A few zero bytes also occur in
 * truncated logs and in lists of variables.
 */
export function isBinary(bytes: Uint8Array): boolean {
  if (!bytes.subarray(0, LOOKED_AT).includes(0)) return false;
  const start = bytes.findIndex((byte) => byte !== 0);
  if (start < 0) return true;
  const seen = bytes.subarray(start, start + LOOKED_AT);
  const zeros = seen.reduce((count, byte) => count + (byte === 0 ? 1 : 0), 0);
  const controls = seen.reduce((count, byte) => count + (isControl(byte) ? 1 : 0), 0);
  const written = seen.length - zeros;
  return zeros > written * ZERO_SHARE_MAX || controls > written * CONTROL_SHARE_MAX;
}

/** A control character that texts and terminals do not use. */
function isControl(byte: number): boolean {
  return byte > 0 && byte < 0x20 && !(byte >= 0x07 && byte <= 0x0d) && byte !== 0x1b;
}

/**
 * Decodes UTF-16; undefined for anything else. Without a byte order mark, the text has to begin with an ASCII character.
 * Unlike readers of secrets, a scanner may guess that, because a skipped file could hide a leak.
 */
function wideText(bytes: Uint8Array): string | undefined {
  const marked = encodingOf(bytes);
  const isMarked = marked !== 'utf-8';
  if (!isMarked && (bytes[0] === 0) === (bytes[1] === 0)) return undefined;
  if (!isMarked && isUtf8(bytes) && !isBinary(bytes)) return undefined;
  const guessed = bytes[0] === 0 ? 'utf-16be' : 'utf-16le';
  try {
    const text = new TextDecoder(isMarked ? marked : guessed, { fatal: true }).decode(bytes);
    return (isMarked ? text.includes('\0') : CONTROLS.test(text)) ? undefined : text;
  } catch {
    return undefined;
  }
}

const ESCAPE = '\u001b';
const COLOURS = new RegExp(`${ESCAPE}\\[[\\d;]{0,20}[mK]`, 'g');

/**
 * Replaces colours and zero bytes by blanks, because logs have them between a name and its value. All other bytes keep
 * their position.
 */
export function readableText(bytes: Uint8Array): Uint8Array {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (!buffer.includes(ESCAPE) && !buffer.includes(0)) return bytes;
  const text = buffer
    .toString('latin1')
    .replace(COLOURS, (character) => ' '.repeat(character.length))
    .replaceAll('\0', ' ');
  return Buffer.from(text, 'latin1');
}
