import { decodeRecord, encodeRecord } from '../records/record-areas.ts';
import { eachAlone, type ReadIn, type RecordStore, type WriteIn } from './record-store.ts';

export type ReadsMount = ReadIn<'mount'>;
export type WritesMount = WriteIn<'mount'>;

/** Records of one kind below a mount, for internal data. See `NamedRecords` for records that people name. */
export class MountRecords<Kept extends object> {
  readonly #kind: number;

  constructor(kind: number) {
    this.#kind = kind;
  }

  read({ storage, mount }: ReadsMount, ...path: readonly string[]): Kept | undefined {
    const bytes = storage.get(mount.area(this.#kind), path);
    return bytes === undefined ? undefined : decodeRecord<Kept>(bytes);
  }

  /** @param dueAtMs 0: no deadline. */
  write({ storage, mount }: WritesMount, path: readonly string[], stored: Kept, dueAtMs = 0): void {
    const options = dueAtMs === 0 ? {} : { expiresAtMs: dueAtMs };
    storage.put(mount.area(this.#kind), path, encodeRecord(stored), options);
  }

  delete({ storage, mount }: WritesMount, ...path: readonly string[]): void {
    storage.delete(mount.area(this.#kind), path);
  }

  async isAny({ storage, mount }: WritesMount): Promise<boolean> {
    return (await storage.list(mount.area(this.#kind), [], { limit: 1 })).names.length > 0;
  }
}

/** The store for `NamedRecords` of one kind in a mount. */
export const storeOf = <Kept extends object>(kind: number): RecordStore<Kept, 'mount'> =>
  eachAlone<Kept, 'mount'>(({ mount }) => mount.area(kind));
