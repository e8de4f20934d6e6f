import type { Branded } from '../lib/index.ts';

/** The log index of the entry that made a change. 0 means never. */
export type Revision = Branded<number, 'Revision'>;

/** A read that the transaction depends on: applied only if the key still has this revision. */
export interface Read {
  readonly key: Uint8Array;
  /** The revision of the key when it was read; 0 if it was absent. */
  readonly revision: Revision;
}

export type Write =
  | {
      readonly kind: 'put';
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      /** Adds the key to the expiry index (wall milliseconds); a later put replaces it. */
      readonly expiresAtMs?: number;
    }
  /**
   * Replaces the bytes of a value without changing its meaning, because it was sealed again under a newer key. The
   * key's revision and deadline stay, and watchers get no event. Does nothing if the key is absent.
   */
  | { readonly kind: 'rewrap'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: Uint8Array }
  /** Deletes `[start, end)`. */
  | { readonly kind: 'delete-range'; readonly start: Uint8Array; readonly end: Uint8Array };

/** A range that the client listed: the transaction is applied only if nothing in it changed since `revision`. */
export interface RangeRead {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly revision: Revision;
}

/** The only kind of command. Applying it is deterministic: no clock, no randomness, no encryption. */
export interface Transaction {
  readonly reads: readonly Read[];
  readonly rangeReads?: readonly RangeRead[];
  readonly writes: readonly Write[];
  /** For the leader's check of dual control: what the encrypted writes do. It is not stored. */
  readonly effects?: readonly string[];
  /** A client-chosen id of at least 16 bytes. A second transaction with the same id returns the first result. */
  readonly requestId?: Uint8Array;
  /** A few bytes that are stored with the request id and returned to a retry. */
  readonly receipt?: Uint8Array;
}

export type TransactionResult =
  | {
      readonly kind: 'committed';
      readonly revision: Revision;
      /** True if the result is that of an earlier transaction with this request id. */
      readonly replayed: boolean;
      readonly receipt: Uint8Array | undefined;
    }
  /** The key changed meanwhile: read again and retry. */
  | { readonly kind: 'conflict'; readonly key: Uint8Array };
