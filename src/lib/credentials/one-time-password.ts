import { createHmac, timingSafeEqual } from 'node:crypto';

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
