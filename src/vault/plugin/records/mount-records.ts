import type { MountRef } from '../../records/mount-record.ts';
import { decodeRecord, encodeRecord } from '../../records/record-areas.ts';
import {
  eachAlone,
  type ListIn,
  type ReadIn,
  type RecordStore,
  type WriteIn,
} from './record-store.ts';

export type ReadsMount = ReadIn<'mount'>;
/** For reading the settings of a server that is about to be used. */
export type UsesMount = ReadsMount & { readonly mount: Pick<MountRef, 'egress'> };
export type WritesMount = WriteIn<'mount'>;

/** Records of one kind below a mount, for internal data. See `NamedRecords` for records that people name. */
export class MountRecords<Stored extends object> {
  readonly #kind: number;

  constructor(kind: number) {
    this.#kind = kind;
  }

  /** For hooks, which get the bytes of a record. */
  decode(bytes: Uint8Array): Stored {
    return decodeRecord<Stored>(bytes);
  }

  read({ storage, mount }: ReadsMount, ...path: readonly string[]): Stored | undefined {
    const bytes = storage.get(mount.area(this.#kind), path);
    return bytes === undefined ? undefined : this.decode(bytes);
  }

  /** Writes a record. @param dueAtMs its deadline; 0 for none. */
  write(
    { storage, mount }: WritesMount,
    path: readonly string[],
    stored: Stored,
    dueAtMs = 0,
  ): void {
    const options = dueAtMs === 0 ? {} : { expiresAtMs: dueAtMs };
    storage.put(mount.area(this.#kind), path, encodeRecord(stored), options);
  }

  delete({ storage, mount }: WritesMount, ...path: readonly string[]): void {
    storage.delete(mount.area(this.#kind), path);
  }

  /** All records below a folder, in stored order. */
  async *walk(
    { storage, mount }: ListIn<'mount'>,
    ...folder: readonly string[]
  ): AsyncIterable<readonly [stored: Stored, path: readonly string[]]> {
    for await (const { path, value } of storage.walk(mount.area(this.#kind), folder))
      yield [this.decode(value), path];
  }

  async isAny({ storage, mount }: ListIn<'mount'>, ...folder: readonly string[]): Promise<boolean> {
    return (await storage.list(mount.area(this.#kind), folder, { limit: 1 })).names.length > 0;
  }
}

/** The store for `NamedRecords` of one kind in a mount. */
export const storeOf = <Stored extends object>(kind: number): RecordStore<Stored, 'mount'> =>
  eachAlone<Stored, 'mount'>(({ mount }) => mount.area(kind));
