import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

const CIPHER = 'aes-256-gcm';
const SALT_BYTES = 32;
const TAG_BYTES = 16;
/** A fixed nonce is safe, because each file has its own key, which encrypts nothing else. */
const NONCE = Buffer.alloc(12);

/** @param format first line of the file, which names its type. The file can't be opened as any other type. */
export function writeSealed(path: string, format: string, key: Uint8Array, text: Buffer): void {
  const salt = randomBytes(SALT_BYTES);
  const cipher = createCipheriv(CIPHER, keyFor(key, salt, format), NONCE);
  cipher.setAAD(Buffer.from(format));
  const sealed = Buffer.concat([cipher.update(text), cipher.final()]);
  const whole = Buffer.concat([Buffer.from(format), salt, cipher.getAuthTag(), sealed]);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const beside = `${path}.${process.pid}`;
  try {
    writeFileSync(beside, whole, { flag: 'wx', mode: 0o600 });
    renameSync(beside, path);
  } finally {
    rmSync(beside, { force: true });
  }
}

/** @returns undefined if the file is missing, was encrypted with another key, or was changed. */
export function readSealed(path: string, format: string, key: Uint8Array): Buffer | undefined {
  try {
    const whole = readFileSync(path);
    const [salt, tag, sealed] = partsOf(whole.subarray(format.length));
    const head = whole.subarray(0, format.length);
    const opened = createDecipheriv(CIPHER, keyFor(key, salt, format), NONCE, {
      authTagLength: TAG_BYTES,
    });
    opened.setAAD(head).setAuthTag(tag);
    return Buffer.concat([opened.update(sealed), opened.final()]);
  } catch {
    return undefined;
  }
}

function partsOf(body: Buffer): readonly [salt: Buffer, tag: Buffer, sealed: Buffer] {
  const tagAt = SALT_BYTES + TAG_BYTES;
  return [body.subarray(0, SALT_BYTES), body.subarray(SALT_BYTES, tagAt), body.subarray(tagAt)];
}

function keyFor(key: Uint8Array, salt: Uint8Array, format: string): Buffer {
  return Buffer.from(hkdfSync('sha256', key, salt, format, 32));
}
