/** The largest frame buffer that is reused. Larger frames are rare. */
const REUSED_BYTES_MAX = 1024 * 1024;

/**
 * Reusable memory for one frame at a time. Allocating new memory would cost more than filling it, because the system
 * provides it page by page, at the first access of each.
 */
export class FrameBuffer {
  #reused = Buffer.alloc(0);

  /** Returns a buffer of this size. The one from the previous call must no longer be in use. */
  take(bytes: number): Buffer {
    if (bytes > REUSED_BYTES_MAX) return Buffer.allocUnsafe(bytes);
    if (bytes > this.#reused.length) this.#reused = Buffer.allocUnsafeSlow(sizeFor(bytes));
    return this.#reused.subarray(0, bytes);
  }
}

/** Doubles the size, so that growing frames do not each need a new allocation. */
function sizeFor(bytes: number): number {
  return 2 ** Math.ceil(Math.log2(bytes));
}
