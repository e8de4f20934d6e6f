import type { Uuid } from '../../barrier/index.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../storage/storage.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { decodeRecord, encodeRecord } from './record-areas.ts';

type Path = readonly string[];

/** The vault's own records of one kind, in any namespace. See `MountRecords` for those of engines and auth methods. */
export class NamespaceRecords<Stored extends object> {
  readonly #kind: number;

  constructor(kind: number) {
    this.#kind = kind;
  }

  area(namespace: Uuid): RecordArea {
    return { namespace, mount: SYSTEM_MOUNT, kind: this.#kind };
  }

  /** For hooks and caches, which get the bytes of a record. */
  decode(bytes: Uint8Array): Stored {
    return decodeRecord<Stored>(bytes);
  }

  read(storage: Pick<StorageView, 'get'>, namespace: Uuid, path: Path): Stored | undefined {
    const bytes = storage.get(this.area(namespace), path);
    return bytes === undefined ? undefined : this.decode(bytes);
  }

  /** Writes a record. @param dueAtMs its deadline; 0 for none. */
  write(
    storage: StorageTransaction,
    namespace: Uuid,
    path: Path,
    stored: Stored,
    dueAtMs = 0,
  ): void {
    const options = dueAtMs === 0 ? {} : { expiresAtMs: dueAtMs };
    storage.put(this.area(namespace), path, encodeRecord(stored), options);
  }

  delete(storage: StorageTransaction, namespace: Uuid, path: Path): void {
    storage.delete(this.area(namespace), path);
  }

  /** All records below a folder, in stored order. */
  async *walk(
    storage: Pick<StorageView, 'walk'>,
    namespace: Uuid,
    folder: Path = [],
  ): AsyncIterable<readonly [stored: Stored, path: Path]> {
    for await (const { path, value } of storage.walk(this.area(namespace), folder))
      yield [this.decode(value), path];
  }
}
