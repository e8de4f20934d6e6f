/** Crockford's base 32: no I, L, O or U, because people read it aloud and type it. */
const ALPHABET = '0123456789abcdefghjkmnpqrstvwxyz';

export function base32(bytes: Uint8Array, alphabet = ALPHABET): string {
  let out = '';
  let bits = 0;
  let value = 0;
  for (const byte of bytes) {
    value = (value << 8) | byte;
    bits += 8;
    while (bits >= 5) {
      out += alphabet[(value >>> (bits - 5)) & 31] ?? '';
      bits -= 5;
    }
    value &= (1 << bits) - 1;
  }
  return bits === 0 ? out : out + (alphabet[(value << (5 - bits)) & 31] ?? '');
}

/** Decodes base 32; undefined for a text that `base32` would never return. */
export function fromBase32(text: string): Uint8Array | undefined {
  const out: number[] = [];
  let bits = 0;
  let value = 0;
  for (const character of text.replaceAll('o', '0').replaceAll(/[il]/g, '1')) {
    const digit = ALPHABET.indexOf(character);
    if (digit < 0) return undefined;
    value = (value << 5) | digit;
    bits += 5;
    if (bits >= 8) {
      out.push((value >>> (bits - 8)) & 255);
      bits -= 8;
      value &= (1 << bits) - 1;
    }
  }
  // The remaining bits are padding. They must be zero, or two texts would decode to the same share.
  return value === 0 ? Uint8Array.from(out) : undefined;
}
