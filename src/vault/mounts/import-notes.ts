import { createHash } from 'node:crypto';
import { StrongroomError } from '../../lib/index.ts';
import { mountedKind } from '../records/lease-record.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../storage/storage.ts';
import { mountAt } from './mount-at.ts';
import { isOwnMount } from './own-mounts.ts';

export interface ItemName {
  /** "" for an item that the command writes with an ordinary request. */
  readonly importer: string;
  readonly name: string;
}

/** Says that an item here came from the old vault. */
export interface Note extends ItemName {
  /** The hash of the item's value when it was stored. */
  readonly digest: string;
  /** The latest run whose snapshot had the item. */
  readonly run: number;
  /** The item was revoked here, so no run stores it again. */
  readonly isRevoked?: boolean;
  /** Absent if a release that noted no revocations has written the note. */
  readonly tracksRevocation?: true;
  /** The latest run could not store the item, so its absence is no revocation. */
  readonly isRefused?: boolean;
  /** See `Importer.tiesOf`. */
  readonly ties?: string | undefined;
}

/** The notes of one mount's imported items. They are deleted with the mount, and at the cut-over. */
export class ImportNotes {
  /** Undefined for a built-in mount. */
  readonly mount: MountRef | undefined;
  readonly #area: RecordArea;
  readonly #folder: readonly string[];

  /** @throws StrongroomError `mount.not-found` */
  constructor(storage: StorageView, { uuid }: Pick<NamespaceRef, 'uuid'>, at: string) {
    const found = isOwnMount(at) ? undefined : mountAt(storage, uuid, at);
    if (!isOwnMount(at) && found?.path !== '')
      throw new StrongroomError('mount.not-found', 'Nothing is mounted at this path');
    this.mount = found?.mount;
    this.#area =
      this.mount?.area(mountedKind.importNote) ?? systemArea(uuid, systemKind.importNote);
    this.#folder = this.mount === undefined ? [at.replace('/', '-')] : [];
  }

  read(storage: StorageView, item: ItemName): Note | undefined {
    const bytes = storage.get(this.#area, this.#pathOf(item));
    return bytes && decodeRecord<Note>(bytes);
  }

  write(storage: StorageTransaction, note: Note): void {
    storage.put(this.#area, this.#pathOf(note), encodeRecord(note));
  }

  delete(storage: StorageTransaction, item: ItemName): void {
    storage.delete(this.#area, this.#pathOf(item));
  }

  count(storage: StorageView): Promise<number> {
    return storage.count(this.#area, this.#folder);
  }

  /** Reads up to `limit` notes, and returns those that `run` hasn't seen. `after` continues, and is "" at the end. */
  async missed(storage: StorageView, run: number, page: { after: string; limit: number }) {
    const items: ItemName[] = [];
    const from = page.after === '' ? undefined : [...this.#folder, page.after];
    let count = 0;
    for await (const { path, value } of storage.walk(this.#area, this.#folder, from)) {
      const { importer, name, run: seen } = decodeRecord<Note>(value);
      if (seen !== run) items.push({ importer, name });
      if (++count === page.limit) return { items, after: path.at(-1) ?? '' };
    }
    return { items, after: '' };
  }

  #pathOf({ importer, name }: ItemName): readonly string[] {
    return [...this.#folder, digestOf(`${importer} ${name}`)];
  }
}

export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('base64url').slice(0, 24);
}
