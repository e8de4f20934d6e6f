import { invariant } from '../lib/index.ts';

const BLOCK_BYTES = 1024 * 1024;

interface Block {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** How many copies in the block are still in use. */
  copies: number;
}

/**
 * Copies of bytes that are released in the order in which they were added. They are stored in a few large blocks of
 * memory that are used in rotation. If new memory were allocated all the time for copies that live for seconds, V8
 * would mark all live objects after each 64 MiB of it.
 */
export class ByteQueue {
  /** The blocks in use, oldest first. */
  readonly #blocks: Block[] = [];
  /** How many bytes of the newest block are used. */
  #used = 0;
  #spare: Uint8Array<ArrayBuffer> | undefined;

  /** Copies bytes into the queue. @returns a copy, which may be overwritten some time after `shift` has released it. */
  push(bytes: Uint8Array): Uint8Array {
    let block = this.#blocks.at(-1);
    if (block === undefined || this.#used + bytes.length > block.bytes.length) {
      block = { bytes: this.#take(bytes.length), copies: 0 };
      this.#blocks.push(block);
      this.#used = 0;
    }
    const copy = new Uint8Array(block.bytes.buffer, this.#used, bytes.length);
    copy.set(bytes);
    this.#used += bytes.length;
    block.copies++;
    return copy;
  }

  shift(): void {
    const [oldest] = this.#blocks;
    invariant(oldest !== undefined, 'The queue is empty');
    if (--oldest.copies > 0) return;
    this.#blocks.shift();
    if (oldest.bytes.length === BLOCK_BYTES) this.#spare = oldest.bytes;
  }

  #take(count: number): Uint8Array<ArrayBuffer> {
    const spare = this.#spare;
    if (spare === undefined || count > BLOCK_BYTES) {
      return new Uint8Array(Math.max(count, BLOCK_BYTES));
    }
    this.#spare = undefined;
    return spare;
  }
}
