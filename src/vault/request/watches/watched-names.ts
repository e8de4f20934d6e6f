import type { Plugin, RecordChange, SecretEvent } from '../../plugin/plugin.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';

type Watching = NonNullable<Plugin['watching']>;

/** Reports the changes of records under the names that a watcher has requested, for engines with a `recordPath`. */
export class WatchedNames {
  readonly #storage: StorageAccess;
  readonly #mount: MountRef;
  readonly #watching: Watching;
  /** The record of each name. That of a deleted secret stays until its deletion is reported. */
  readonly #records: Map<string, string | undefined>;

  constructor(
    storage: StorageAccess,
    mount: MountRef,
    watching: Watching,
    names: readonly (readonly string[])[],
  ) {
    this.#storage = storage;
    this.#mount = mount;
    this.#watching = watching;
    this.#records = new Map(names.map((name) => [name.join('/'), undefined]));
    this.update();
  }

  /** Looks up the current record of each name. */
  update(): void {
    using storage = this.#storage.view();
    for (const name of this.#records.keys()) {
      const record = this.#watching.recordPath?.({ storage, mount: this.#mount }, name);
      if (record !== undefined) this.#records.set(name, record);
    }
  }

  events(change: RecordChange): readonly SecretEvent[] {
    const changed = change.path.join('/');
    const events = [...this.#records]
      .filter(([, record]) => record === changed)
      .flatMap(([name]) => this.#watching.events({ ...change, path: [name] }));
    const purged = events.filter(({ kind }) => kind === 'purge');
    for (const { path } of purged) this.#records.set(path, undefined);
    // The secret may have been created again since.
    if (purged.length > 0) this.update();
    return events;
  }
}
