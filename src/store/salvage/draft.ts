import { type KeySpace, wholeKeySpace } from '../disk/key-spaces.ts';
import { keyText } from '../disk/layer.ts';
import { LevelDb } from '../disk/level.ts';
import { tableOptions } from '../disk/level-disk.ts';
import type { Version } from './level-table.ts';

const HEAD_BYTES = 7;
const PENDING_BYTES_MAX = 4 * 1024 * 1024;
/** Below all of LevelDB's levels. */
export const NO_LEVEL = 7;

export interface DraftRecord extends Version {
  /** The level of the file that it came from. */
  readonly level: number;
}

/** The best known version of each key. It is on disk, because a state may be larger than the memory. */
export class Draft implements AsyncDisposable {
  readonly #db: LevelDb<Buffer, Buffer>;
  readonly #pending = new Map<string, Buffer>();
  #pendingBytes = 0;

  private constructor(location: string) {
    this.#db = new LevelDb(location, {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
      ...tableOptions,
    });
  }

  static async create(location: string): Promise<Draft> {
    const draft = new Draft(location);
    await draft.#db.open();
    return draft;
  }

  /** An unknown key counts as deleted before all writes. */
  get(key: Buffer): DraftRecord {
    const stored = this.#pending.get(keyText(key)) ?? this.#db.getSync(key);
    return stored === undefined
      ? { key, sequence: 0, level: NO_LEVEL, bytes: undefined }
      : decode(key, stored);
  }

  async put({ key, sequence, level, bytes }: DraftRecord): Promise<void> {
    const stored = Buffer.allocUnsafe(HEAD_BYTES + (bytes?.length ?? 0));
    stored.writeInt8(level, stored.writeUIntBE(sequence, 0, 6));
    bytes?.copy(stored, HEAD_BYTES);
    this.#pending.set(keyText(key), stored);
    this.#pendingBytes += key.length + stored.length;
    if (this.#pendingBytes > PENDING_BYTES_MAX) await this.#flush();
  }

  /** Lists a key that may have had a record, so that its loss can be named. */
  async mention(key: Buffer): Promise<void> {
    const known = this.get(key);
    if (known.sequence === 0) await this.put(known);
  }

  /** The keys of one kind as they are now, including those without a record. */
  async *records(space: KeySpace): AsyncGenerator<DraftRecord> {
    await this.#flush();
    const { start, end } = wholeKeySpace(space);
    for await (const [key, stored] of this.#db.iterator({ gte: start, lt: end }))
      yield decode(key, stored);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#db.close();
  }

  async #flush(): Promise<void> {
    const batch = this.#db.batch();
    for (const [text, stored] of this.#pending) batch.put(Buffer.from(text, 'latin1'), stored);
    await batch.write();
    this.#pending.clear();
    this.#pendingBytes = 0;
  }
}

function decode(key: Buffer, stored: Buffer): DraftRecord {
  const bytes = stored.length > HEAD_BYTES ? stored.subarray(HEAD_BYTES) : undefined;
  return { key, sequence: stored.readUIntBE(0, 6), level: stored.readInt8(6), bytes };
}
