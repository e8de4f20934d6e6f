import type { AuditRecord } from '../../../vault/index.ts';
import { type ChainHead, chainEnd, chainStart, sha256 } from '../verify/chained-line.ts';

/** The size of the buffer that is reused from one batch to the next. Larger batches are rare. */
const REUSED_BYTES = 256 * 1024;
/** The most bytes of UTF-8 that one UTF-16 unit becomes. */
const UTF8_BYTES_MAX = 3;
const NEWLINE = '\n';

/** The lines of one batch, chained and hashed in place, without a separate text or buffer for each. */
export class LineBuffer {
  #bytes = Buffer.allocUnsafe(REUSED_BYTES);
  #length = 0;
  /**
   * The end of the last line. It is written together with the next one, because each call of the platform's encoder
   * costs more than such a short piece.
   */
  #end = '';

  /** Starts the next batch over the previous one's bytes, whose write must have ended. */
  clear(): void {
    this.#length = 0;
    this.#end = '';
    if (this.#bytes.length > REUSED_BYTES) this.#bytes = Buffer.allocUnsafe(REUSED_BYTES);
  }

  /** Appends a record as a chained line. @returns the head of the chain including this record. */
  add(before: ChainHead, type: string, members: AuditRecord['members']): ChainHead {
    const start = this.#length + this.#end.length;
    const sequence = before.sequence + 1;
    let text = this.#end + chainStart(before, type);
    for (const piece of members) text += piece;
    this.#write(text);
    const hash = sha256(this.#bytes.subarray(start, this.#length));
    this.#end = chainEnd(hash) + NEWLINE;
    return { sequence, hash };
  }

  /** A view of the added lines, valid until `clear`. */
  bytes(): Buffer {
    this.#write(this.#end);
    this.#end = '';
    return this.#bytes.subarray(0, this.#length);
  }

  #write(text: string): void {
    const needed = this.#length + text.length * UTF8_BYTES_MAX;
    if (needed > this.#bytes.length) this.#grow(needed);
    this.#length += this.#bytes.write(text, this.#length, 'utf8');
  }

  #grow(needed: number): void {
    const larger = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2));
    this.#bytes.copy(larger, 0, 0, this.#length);
    this.#bytes = larger;
  }
}
