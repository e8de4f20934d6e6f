import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { decodeRecord, encodeRecord } from '../../records/record-areas.ts';
import type {
  ListedPage,
  Listing,
  RecordArea,
  StorageTransaction,
  StorageView,
} from '../../storage/storage.ts';

/** The owner of records: a mount for engines and auth methods, a namespace for the vault's own. */
interface Owners {
  readonly mount: Pick<MountRef, 'area'>;
  readonly namespace: Pick<NamespaceRef, 'uuid'>;
}
export type OwnerKind = keyof Owners;
type OwnerOf<Kind extends OwnerKind> = Pick<Owners, Kind>;
type In<Kind extends OwnerKind, Storage> = OwnerOf<Kind> & { readonly storage: Storage };
export type ReadIn<Kind extends OwnerKind> = In<Kind, Pick<StorageView, 'get'>>;
export type ListIn<Kind extends OwnerKind> = In<Kind, StorageView>;
export type WriteIn<Kind extends OwnerKind> = In<Kind, StorageTransaction>;

/** Stores records by name. */
export interface RecordStore<Stored, Kind extends OwnerKind> {
  get(c: ReadIn<Kind>, name: string): Stored | undefined;
  put(c: WriteIn<Kind>, name: string, stored: Stored): void;
  delete(c: WriteIn<Kind>, name: string): void;
  list(c: ListIn<Kind>, page: ListedPage): Promise<Listing>;
  /** Where an item is stored, if it shares its record with no other. */
  locate?(
    c: OwnerOf<Kind>,
    name: string,
  ): { readonly area: RecordArea; readonly path: readonly string[] };
}

/** Stores each item in a record of its own, for kinds that can have many. */
export function eachAlone<Stored extends object, Kind extends OwnerKind>(
  area: (c: OwnerOf<Kind>) => RecordArea,
  folder: readonly string[] = [],
): RecordStore<Stored, Kind> {
  return {
    get(c, name) {
      const bytes = c.storage.get(area(c), [...folder, name]);
      return bytes === undefined ? undefined : decodeRecord<Stored>(bytes);
    },
    put: (c, name, stored) => c.storage.put(area(c), [...folder, name], encodeRecord(stored)),
    delete: (c, name) => c.storage.delete(area(c), [...folder, name]),
    list: (c, page) => c.storage.list(area(c), folder, page),
    locate: (c, name) => ({ area: area(c), path: [...folder, name] }),
  };
}

/** Stores all items in one record, for a few that are always read together, for example at every request. */
export function allTogether<Stored, Kind extends OwnerKind>(store: {
  read(c: ReadIn<Kind>): Readonly<Record<string, Stored>>;
  /** Writes the record with all items. @throws StrongroomError when there are too many. */
  write(c: WriteIn<Kind>, all: Readonly<Record<string, Stored>>): void;
}): RecordStore<Stored, Kind> {
  return {
    get(c, name) {
      const all = store.read(c);
      return Object.hasOwn(all, name) ? all[name] : undefined;
    },
    put: (c, name, stored) => store.write(c, { ...store.read(c), [name]: stored }),
    delete(c, name) {
      const { [name]: _, ...others } = store.read(c);
      store.write(c, others);
    },
    list(c, { after = '', limit, isShown }) {
      const names = Object.keys(store.read(c)).filter(
        (name) => name > after && isShown?.(name) !== false,
      );
      return Promise.resolve({ names: names.sort().slice(0, limit), more: names.length > limit });
    },
  };
}
