import { equalBytes } from '../../../lib/index.ts';
import { invalid } from '../snapshots/snapshot-failure.ts';
import { digestOf, type Row } from './piece-list.ts';

/** A pack is a line that names its format, and pieces in the order of their keys, each after its length. */
export const PACK_MAGIC = Buffer.from('strongroom pack 1\n');
const LENGTH_BYTES = 4;
/** Size limit of a piece, which must hold at least one whole record. */
const PIECE_BYTES_MAX = 32 * 1024 * 1024;

export function packed(piece: Uint8Array): readonly [Uint8Array, Uint8Array] {
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(piece.length);
  return [length, piece];
}

/** How many bytes a piece takes. */
export function packedBytes(piece: Uint8Array): number {
  return LENGTH_BYTES + piece.length;
}

/** Reads a pack once from front to back, because backups need the pieces in the order of the pack. */
export class PackReader implements AsyncDisposable {
  readonly #name: string;
  readonly #chunks: AsyncGenerator<Uint8Array>;
  #held: Uint8Array[] = [];
  #heldBytes = 0;
  /** Offset of the first buffered byte. */
  #at = 0;

  constructor(name: string, chunks: AsyncGenerator<Uint8Array>) {
    this.#name = name;
    this.#chunks = chunks;
  }

  /** @throws StrongroomError `store.snapshot-invalid`, and the errors of the stream. */
  async piece({ digest, offset }: Row): Promise<Uint8Array> {
    if (this.#at === 0 && !equalBytes(await this.#take(PACK_MAGIC.length), PACK_MAGIC)) {
      throw this.#damaged();
    }
    if (offset < this.#at) throw this.#damaged();
    await this.#skip(offset - this.#at);
    const length = Buffer.from(await this.#take(LENGTH_BYTES)).readUInt32BE();
    if (length > PIECE_BYTES_MAX) throw this.#damaged();
    const piece = await this.#take(length);
    if (!equalBytes(digestOf(piece), digest)) throw this.#damaged();
    return piece;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return(undefined);
  }

  async #skip(bytes: number): Promise<void> {
    let left = bytes;
    while (left > this.#heldBytes) {
      left -= this.#heldBytes;
      this.#at += this.#heldBytes;
      this.#held = [];
      this.#heldBytes = 0;
      await this.#more();
    }
    if (left > 0) await this.#take(left);
  }

  async #take(bytes: number): Promise<Uint8Array> {
    while (this.#heldBytes < bytes) await this.#more();
    const [first = new Uint8Array()] = this.#held;
    const joined = first.length >= bytes ? first : Buffer.concat(this.#held, this.#heldBytes);
    const others = first.length >= bytes ? this.#held.slice(1) : [];
    this.#held = joined.length > bytes ? [joined.subarray(bytes), ...others] : others;
    this.#heldBytes -= bytes;
    this.#at += bytes;
    return joined.subarray(0, bytes);
  }

  async #more(): Promise<void> {
    const next = await this.#chunks.next();
    if (next.done === true) throw this.#damaged();
    this.#held.push(next.value);
    this.#heldBytes += next.value.length;
  }

  #damaged() {
    const details = { pack: this.#name };
    return invalid(`its pieces in ${this.#name} are damaged`, undefined, details);
  }
}
