import { CodecError } from '../../lib/index.ts';
import { type ChunkOpener, snapshotInvalid } from './snapshot-format.ts';

const LENGTH_BYTES_MAX = 4;
const RECORD_BYTES_MAX = 16 * 1024 * 1024;

export interface FoundRecord {
  readonly key: Buffer;
  readonly value: Buffer;
  /** The record's key and value with their lengths, as in the stream. */
  readonly bytes: Buffer;
}

/** Finds the records in the stream of a snapshot, whose chunks may end anywhere. It does not decode them. */
export class RecordCursor {
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;

  /** Appends the payload of a chunk. Existing views of earlier data stay valid. */
  push(payload: Uint8Array): void {
    const rest = this.#bytes.subarray(this.#at);
    this.#bytes = rest.length === 0 ? Buffer.from(payload) : Buffer.concat([rest, payload]);
    this.#at = 0;
  }

  get restBytes(): number {
    return this.#bytes.length - this.#at;
  }

  /** The next complete record, until `advance` is called. @throws StrongroomError `store.snapshot-invalid` */
  peek(): FoundRecord | undefined {
    const keyAt = this.#lengthEnd(this.#at);
    if (keyAt === undefined) return undefined;
    const keyEnd = keyAt + this.#length(this.#at);
    const valueAt = this.#lengthEnd(keyEnd);
    if (valueAt === undefined) return undefined;
    const end = valueAt + this.#length(keyEnd);
    if (end - this.#at > RECORD_BYTES_MAX) throw damaged('a record is too large');
    if (end > this.#bytes.length) return undefined;
    return {
      key: this.#bytes.subarray(keyAt, keyEnd),
      value: this.#bytes.subarray(valueAt, end),
      bytes: this.#bytes.subarray(this.#at, end),
    };
  }

  advance(record: FoundRecord): void {
    this.#at += record.bytes.length;
  }

  /** The end of a length that begins at `at`: seven bits per byte, and the highest bit is set while more follow. */
  #lengthEnd(at: number): number | undefined {
    for (let end = at; end < this.#bytes.length; end++) {
      if (end - at > LENGTH_BYTES_MAX) throw damaged('a length is malformed');
      if ((this.#bytes[end] ?? 0) < 0x80) return end + 1;
    }
    return undefined;
  }

  #length(at: number): number {
    let value = 0;
    let scale = 1;
    for (let position = at; ; position++) {
      const byte = this.#bytes[position] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
      scale *= 0x80;
    }
  }
}

export function damaged(why: string, cause: unknown = new CodecError(why)) {
  return snapshotInvalid(why, cause);
}

export function openChunk(opener: ChunkOpener, chunk: Uint8Array) {
  try {
    return opener.open(chunk);
  } catch (error) {
    if (error instanceof CodecError) throw damaged(error.message, error);
    throw error;
  }
}
