/** The id of a namespace or mount: 16 random bytes, which are never reused and survive a rename. */
export type Uuid = Uint8Array;

/** Compares uuids. It need not take constant time, because they are not secret. */
export function isSameUuid(a: Uuid, b: Uuid): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false;
  return true;
}

/** The logical location of a value. It is bound into the ciphertext, so a value that was moved does not open. */
export interface Location {
  readonly namespace: Uuid;
  readonly mount: Uuid;
  /** The type of record, in the mount's own numbering (0 to 255). */
  readonly kind: number;
  /** Plaintext segments, sealed one by one; each non-empty and at most 512 bytes of UTF-8. */
  readonly path: readonly string[];
}
