import type { RecordKind } from '../storage/record-cache.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from './record-areas.ts';

const area = systemArea(ROOT_NAMESPACE, systemKind.single);

/** A record of which the cluster has one. It is absent until someone writes it. */
export class SingleRecord<T extends object> {
  readonly #path: readonly string[];
  /** Its kind in the record cache, for code that reads it on each request. */
  readonly kind: RecordKind<T>;

  /** @param name the name of the record, which must never change. */
  constructor(name: string) {
    this.#path = [name];
    this.kind = {
      prefix: `${name}:`,
      rememberAbsent: true,
      location: () => ({ ...area, path: this.#path }),
      decode: (bytes) => decodeRecord<T>(bytes),
    };
  }

  read(storage: Pick<StorageView, 'get'>): T | undefined {
    const bytes = storage.get(area, this.#path);
    return bytes === undefined ? undefined : decodeRecord<T>(bytes);
  }

  put(storage: StorageTransaction, value: T): void {
    storage.put(area, this.#path, encodeRecord(value));
  }

  delete(storage: StorageTransaction): void {
    storage.delete(area, this.#path);
  }
}
