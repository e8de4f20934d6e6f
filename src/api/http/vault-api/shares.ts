import { hex, utf8Bytes } from '../../../lib/index.ts';

/**
 * Returns key shares as hex and as base 64.
 * @param isSealed whether each is already encrypted for its holder, in base 64.
 */
export function sharesJson(shares: readonly string[], isSealed = false) {
  const bytes = shares.map((share) =>
    isSealed ? new Uint8Array(Buffer.from(share, 'base64')) : utf8Bytes(share),
  );
  return {
    keys: bytes.map(hex),
    keys_base64: bytes.map((share) => Buffer.from(share).toString('base64')),
  };
}
