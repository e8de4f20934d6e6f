import { decodeData, type KeyRange } from '../codec/records.ts';
import { keySpaces } from '../disk/key-spaces.ts';
import type { StoredEntry } from '../view.ts';
import { damaged, openChunk, RecordCursor } from './record-cursor.ts';
import { ChunkOpener, chunkKinds } from './snapshot-format.ts';

/**
 * Finds single records in a snapshot without installing it. Records are sorted by key, and others are skipped. It
 * verifies the checksum of each chunk and record that it reads, but not that the rest of the snapshot is complete.
 */
export class SnapshotReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #opener = new ChunkOpener();
  readonly #records = new RecordCursor();
  #isAtEnd = false;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /**
   * The next record within a range; undefined if there is none. It only moves forward, so skipped records cannot be
   * found any more.
   *
   * @throws StrongroomError `store.snapshot-invalid`, `store.corrupt`
   */
  async next({ start, end }: KeyRange): Promise<StoredEntry | undefined> {
    for (;;) {
      const record = this.#records.peek();
      if (record === undefined) {
        if (this.#isAtEnd || !(await this.#more())) return undefined;
        continue;
      }
      const { key, value } = record;
      // Data records come first, then the history.
      if (key[0] !== keySpaces.data || Buffer.compare(key.subarray(1), end) >= 0) return undefined;
      this.#records.advance(record);
      if (Buffer.compare(key.subarray(1), start) < 0) continue;
      const opened = decodeData(key, value);
      return {
        key: Uint8Array.from(key.subarray(1)),
        value: Uint8Array.from(opened.value),
        revision: opened.revision,
      };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.();
  }

  async #more(): Promise<boolean> {
    const next = await this.#chunks.next();
    if (next.done === true) throw damaged('its end is missing');
    const { kind, payload } = openChunk(this.#opener, next.value);
    if (kind === chunkKinds.trailer) {
      this.#isAtEnd = true;
      return false;
    }
    if (kind === chunkKinds.records) this.#records.push(payload);
    return true;
  }
}
