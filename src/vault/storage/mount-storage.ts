import { equalBytes, StrongroomError } from '../../lib/index.ts';
import type { Effect, RecordArea, StorageTransaction } from './storage.ts';

/** A transaction that can only reach the data of one mount, for work without an authenticated caller. */
export class MountStorage implements StorageTransaction {
  readonly #storage: StorageTransaction;
  readonly #mount: Pick<RecordArea, 'namespace' | 'mount'>;

  constructor(storage: StorageTransaction, mount: Pick<RecordArea, 'namespace' | 'mount'>) {
    this.#storage = storage;
    this.#mount = mount;
  }

  get revision() {
    return this.#storage.revision;
  }

  get isDiskSlow() {
    return this.#storage.isDiskSlow;
  }

  preload: StorageTransaction['preload'] = (area, path) =>
    this.#storage.preload(this.#own(area), path);
  get: StorageTransaction['get'] = (area, path) => this.#storage.get(this.#own(area), path);
  read: StorageTransaction['read'] = (area, path, decode) =>
    this.#storage.read(this.#own(area), path, decode);
  has: StorageTransaction['has'] = (area, path) => this.#storage.has(this.#own(area), path);
  revisionOf: StorageTransaction['revisionOf'] = (area, path) =>
    this.#storage.revisionOf(this.#own(area), path);
  isKnownEmpty: StorageTransaction['isKnownEmpty'] = (area, folder) =>
    this.#storage.isKnownEmpty(this.#own(area), folder);
  list: StorageTransaction['list'] = (area, folder, page) =>
    this.#storage.list(this.#own(area), folder, page);
  walk: StorageTransaction['walk'] = (area, folder, after) =>
    this.#storage.walk(this.#own(area), folder, after);
  count: StorageTransaction['count'] = (area, folder) =>
    this.#storage.count(this.#own(area), folder);
  put: StorageTransaction['put'] = (area, path, value, options) =>
    this.#storage.put(this.#own(area), path, value, options);
  delete: StorageTransaction['delete'] = (area, path) =>
    this.#storage.delete(this.#own(area), path);
  deleteBelow: StorageTransaction['deleteBelow'] = (area, folder) =>
    this.#storage.deleteBelow(this.#own(area), folder);

  declare(effect: Effect): void {
    this.#storage.declare(effect);
  }

  deleteAll(): void {
    this.#storage.deleteAll(this.#mount);
  }

  /** Does nothing, because the code that opened the transaction closes it. */
  [Symbol.dispose](): void {}

  #own(area: RecordArea): RecordArea {
    const isOwn =
      equalBytes(area.mount, this.#mount.mount) &&
      equalBytes(area.namespace, this.#mount.namespace);
    if (isOwn) return area;
    throw new StrongroomError('node.internal', 'A login can only reach the data of its own mount');
  }
}
