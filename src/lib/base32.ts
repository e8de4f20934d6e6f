import { base32crockford } from '@scure/base';

/** Crockford's base 32 in lowercase: no i, l, o or u, because people read it aloud and type it. */
export function base32(bytes: Uint8Array): string {
  return base32crockford.encode(bytes).toLowerCase();
}

/** Decodes Crockford's base 32; undefined if it is invalid. Unused bits must be zero, or two texts would be one share. */
export function fromBase32(text: string): Uint8Array | undefined {
  try {
    return base32crockford.decode(text);
  } catch {
    return undefined;
  }
}
