import { createHmac, timingSafeEqual } from 'node:crypto';
import { base32nopad } from '@scure/base';

/** How codes are computed from a key and the time (RFC 6238). */
export interface CodeForm {
  readonly algorithm: 'SHA1' | 'SHA256' | 'SHA512';
  readonly digits: 6 | 8;
  readonly periodMs: number;
}

/** The code of one time step (RFC 4226 5.3). */
export function codeOfStep(key: Uint8Array, step: number, form: CodeForm): string {
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(step));
  const mac = createHmac(form.algorithm.toLowerCase(), key).update(counter).digest();
  const offset = (mac.at(-1) ?? 0) & 0x0f;
  const number = mac.readUInt32BE(offset) & 0x7fff_ffff;
  return String(number % 10 ** form.digits).padStart(form.digits, '0');
}

/**
 * The time step of a code, if the code is valid now and its step is after `lastStep`, so that each code is used once. A
 * code must be exactly its digits, because another spelling would make a used one count as new.
 *
 * @param skew how many steps before and after the present one count too, because clocks differ.
 */
export function stepOfCode(
  key: Uint8Array,
  code: string,
  form: CodeForm,
  at: { readonly nowMs: number; readonly skew: number; readonly lastStep: number },
): number | undefined {
  if (!/^[0-9]+$/.test(code) || code.length !== form.digits) return undefined;
  const present = Math.floor(at.nowMs / form.periodMs);
  const input = Buffer.from(code);
  let found: number | undefined;
  // All codes are compared, so that the time reveals nothing.
  for (let step = present - at.skew; step <= present + at.skew; step++) {
    const isRight = timingSafeEqual(Buffer.from(codeOfStep(key, Math.max(step, 0), form)), input);
    if (isRight && step > at.lastStep) found ??= step;
  }
  return found;
}

/** The key as authenticator apps expect it (RFC 4648 6), without padding. */
export function otpKeyText(key: Uint8Array): string {
  return base32nopad.encode(key);
}

/** Decodes a base32 key (RFC 4648 6), also in groups and in lowercase; undefined if it is invalid. */
export function otpKeyOfText(text: string): Uint8Array | undefined {
  const letters = text.replace(/[\s-]/g, '').replace(/=+$/, '').toUpperCase();
  if (!/^[A-Z2-7]{2,}$/.test(letters)) return undefined;
  // Services also issue random letters as keys. Apps drop the bits that don't fill a byte, which the library would refuse.
  const filled = letters.padEnd(Math.ceil(letters.length / 8) * 8, 'A');
  return base32nopad.decode(filled).slice(0, Math.floor((letters.length * 5) / 8));
}
