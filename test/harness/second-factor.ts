import { codeOfStep } from '../../src/lib/credentials/one-time-password.ts';

const STEP_MS = 30_000;

/** The key in the address for an authenticator app (RFC 4648 6). */
export function keyIn(url: string): Uint8Array {
  const text = new URL(url).searchParams.get('secret') ?? '';
  const bits = Array.from(text)
    .map((one) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(one).toString(2).padStart(5, '0'))
    .join('');
  return Uint8Array.from(bits.match(/.{8}/g) ?? [], (byte) => Number.parseInt(byte, 2));
}

/** The code that the app shows at that time, or some steps later. */
export function codeAt(key: Uint8Array, nowMs: number, steps = 0): string {
  return codeOfStep(key, Math.floor(nowMs / STEP_MS) + steps, {
    algorithm: 'SHA1',
    digits: 6,
    periodMs: STEP_MS,
  });
}
