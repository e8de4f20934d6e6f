const SLAB_BYTES = 16 * 1024;
/** An array longer than this fraction of a block gets its own buffer, so that little is wasted at a block's end. */
const SHARED_PART = 8;

/**
 * Zeroed arrays for data that is not secret (store keys, ciphertext), cut from shared blocks: allocating a typed array
 * over 64 bytes by itself costs more than sealing its content. A block lives as long as any of its arrays, so
 * long-lived and short-lived data need separate slabs. Node has one pool for both, and V8 collects garbage for each 64
 * MiB of such blocks that grow old.
 */
export class ByteSlab {
  readonly #blockBytes: number;
  #block = new ArrayBuffer(0);
  #used = 0;

  constructor(blockBytes = SLAB_BYTES) {
    this.#blockBytes = blockBytes;
  }

  take(count: number): Uint8Array<ArrayBuffer> {
    if (count > this.#blockBytes / SHARED_PART) return new Uint8Array(count);
    if (this.#used + count > this.#block.byteLength) {
      this.#block = new ArrayBuffer(this.#blockBytes);
      this.#used = 0;
    }
    const taken = new Uint8Array(this.#block, this.#used, count);
    this.#used += count;
    return taken;
  }
}
