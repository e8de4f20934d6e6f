import { hash } from 'node:crypto';
import { ByteWriter } from '../lib/index.ts';
import type { Entry } from '../raft/index.ts';
import type { Applied } from './apply-transaction.ts';
import { DIGEST_BYTES, writeDigestInput } from './digest.ts';

/** How many digests are retained: enough to compare with nodes that are slightly ahead or behind. */
const DIGESTS_MAX = 16_384;
/** The initial size of the reused input buffer, which fits a typical entry. */
const INPUT_BYTES = 8 * 1024;

/** The running digest (SHA-256), and its values at the most recent indexes. */
export class DigestRing {
  readonly #digests = Buffer.alloc(DIGESTS_MAX * DIGEST_BYTES);
  /** The ring holds the digests of the indexes `(first, last]`. */
  #first: number;
  #last: number;
  readonly #input = new ByteWriter(INPUT_BYTES);

  constructor(index: number, digest: Uint8Array) {
    this.#first = index - 1;
    this.#last = index;
    this.#digests.set(digest, this.#slot(index));
  }

  /** Advances to the next entry. */
  add(entry: Entry, applied: Applied | undefined): void {
    writeDigestInput(this.#input.rewind(), this.#view(this.#last), entry, applied);
    // The digest is returned as Latin-1 text, because a buffer would be allocated outside the heap.
    const digest = hash('sha256', this.#input.finish(), 'binary');
    this.#digests.write(digest, this.#slot(entry.index), 'latin1');
    this.#last = entry.index;
    this.#first = Math.max(this.#first, entry.index - DIGESTS_MAX);
  }

  latest(): Uint8Array {
    return Uint8Array.from(this.#view(this.#last));
  }

  /** Returns the digest at an index; undefined if the index is too old, or not applied yet. */
  at(index: number): Uint8Array | undefined {
    if (index <= this.#first || index > this.#last) return undefined;
    return Uint8Array.from(this.#view(index));
  }

  #view(index: number): Buffer {
    const slot = this.#slot(index);
    return this.#digests.subarray(slot, slot + DIGEST_BYTES);
  }

  #slot(index: number): number {
    return (index % DIGESTS_MAX) * DIGEST_BYTES;
  }
}
