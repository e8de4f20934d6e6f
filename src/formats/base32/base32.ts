import { base32crockford, base32nopad } from '@scure/base';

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
