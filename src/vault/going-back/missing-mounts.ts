import { fromHex, hex, invariant, StrongroomError } from '../../lib/index.ts';
import { firstName } from '../plugin/records/restore-rules.ts';
import { addDeletedItem } from '../records/deleted-item.ts';
import type { MountRecord } from '../records/mount-record.ts';
import type { NamespaceRecord } from '../records/namespace-record.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../records/record-areas.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../storage/storage.ts';
import { type CarryTarget, pathIn } from './difference.ts';
import type { StateMount } from './state-mounts.ts';

const namespaces = systemArea(ROOT_NAMESPACE, systemKind.namespace);
const namespaceIds = systemArea(ROOT_NAMESPACE, systemKind.namespaceId);

/** Creates the mounts and namespaces that carried records need, with their ids. A path that is taken gets a suffix. */
export class MissingMounts {
  readonly #source: StorageView;
  /** The paths of the target's namespaces by id, including those that are planned. */
  readonly #paths = new Map<string, string>();
  readonly #existing = new Set<string>();
  /** The whole paths of mounts, and of everything that contains a mount or is a namespace. */
  readonly #mounts = new Set<string>();
  readonly #folders = new Set<string>();

  constructor(source: StorageView, targetMounts: Iterable<StateMount>) {
    this.#source = source;
    for (const { namespace, mount, isDeleted } of targetMounts) {
      this.#existing.add(hex(namespace.uuid));
      this.#paths.set(hex(namespace.uuid), namespace.path);
      if (!isDeleted) this.#take(joined(namespace.path, mount.path));
    }
  }

  /** Chooses the place of one of the source's mounts. Nothing is written before `create`. */
  plan({ namespace, mount, record, isDeleted, entries }: StateMount) {
    const within = isDeleted ? namespace.path : this.#namespacePath(namespace.path);
    const path =
      isDeleted || record === undefined ? mount.path : this.#freePath(within, mount.path);
    const create = async (into: CarryTarget, fill: () => Promise<void>) => {
      if (this.#idAt(namespace.path) === hex(namespace.uuid))
        await this.#createNamespace(namespace.path, into);
      else if (!this.#existing.has(hex(namespace.uuid)))
        await into.addNamespaceKey?.(namespace.uuid);
      // The records come before the entry, so that a repeat after an interruption still finds the mount missing.
      await fill();
      await this.#addEntries(entries, into);
      if (record === undefined) return;
      if (isDeleted) return await addAsDeleted(into, entries, mount.path, record);
      const area = systemArea(namespace.uuid, systemKind.mount);
      const moved = path === mount.path ? record : { ...record, movedFrom: mount.path };
      await into.transact((storage) => claim(storage, area, path, moved));
    };
    return { namespace: within, path, create };
  }

  /** Deleted namespaces and mounts arrive as deleted, and wait again. */
  async #addEntries(entries: StateMount['entries'], into: CarryTarget): Promise<void> {
    if (entries[0] !== undefined) await this.#createNamespace(entries[0].namespace.path, into);
    for (const { namespace, item } of entries) {
      if (this.#existing.has(item.id)) continue;
      if (item.type === 'namespace') await into.addNamespaceKey?.(fromHex(item.id));
      await into.transact((storage) => addDeletedItem(storage, namespace.uuid, item));
    }
  }

  #recordAt(path: string): NamespaceRecord | undefined {
    const bytes = this.#source.get(namespaces, path.split('/'));
    return bytes && decodeRecord<NamespaceRecord>(bytes);
  }

  #idAt(path: string): string {
    return path === '' ? hex(ROOT_NAMESPACE) : (this.#recordAt(path)?.uuid ?? '');
  }

  #namespacePath(inSource: string): string {
    const id = this.#idAt(inSource);
    const known = this.#paths.get(id);
    if (known !== undefined) return known;
    const parent = this.#namespacePath(parentOf(inSource));
    const path = joined(
      parent,
      this.#freePath(parent, inSource.slice(inSource.lastIndexOf('/') + 1)),
    );
    this.#paths.set(id, path);
    return path;
  }

  /** Renames the first segment at which the path would equal, contain or lie inside another mount or namespace. */
  #freePath(namespace: string, wanted: string): string {
    const segments = wanted.split('/');
    let path = '';
    for (const [at, segment] of segments.entries()) {
      const taken = at === segments.length - 1 ? this.#folders : this.#mounts;
      const above = joined(namespace, path);
      path = joined(
        path,
        firstName(segment, (name) => !taken.has(joined(above, name))),
      );
    }
    this.#take(joined(namespace, path));
    return path;
  }

  #take(path: string): void {
    this.#mounts.add(path);
    for (let at = path; at !== ''; at = parentOf(at)) this.#folders.add(at);
  }

  async #createNamespace(inSource: string, into: CarryTarget): Promise<void> {
    const id = this.#idAt(inSource);
    if (this.#existing.has(id)) return;
    await this.#createNamespace(parentOf(inSource), into);
    const record = this.#recordAt(inSource);
    invariant(record !== undefined, 'a namespace has a parent', {});
    const uuid = fromHex(id);
    const path = this.#namespacePath(inSource);
    await into.addNamespaceKey?.(uuid);
    await into.transact((storage) => {
      claim(storage, namespaces, path, record);
      storage.put(namespaceIds, [id], encodeRecord({ path }));
      const policies = systemArea(uuid, systemKind.policy);
      const policy = this.#source.get(policies, ['default']);
      if (policy !== undefined) storage.put(policies, ['default'], policy);
    });
    this.#existing.add(id);
  }
}

/** A mount of a deleted namespace gets an entry of its own, because the target may serve that namespace. */
async function addAsDeleted(
  into: CarryTarget,
  entries: StateMount['entries'],
  path: string,
  mount: MountRecord,
): Promise<void> {
  const holder = entries.at(-1)?.item;
  if (holder?.type !== 'namespace') return;
  const { deletedAtMs, waitingMs } = holder;
  const item = {
    type: 'mount',
    id: mount.uuid,
    path,
    mount,
    hasKeys: true,
    deletedAtMs,
    waitingMs,
  } as const;
  await into.transact((storage) => addDeletedItem(storage, fromHex(holder.id), item));
}

function claim(
  storage: StorageTransaction,
  area: RecordArea,
  path: string,
  record: { readonly uuid: string },
): void {
  const holder = storage.get(area, path.split('/'));
  if (holder === undefined) storage.put(area, path.split('/'), encodeRecord(record));
  else if (decodeRecord<typeof record>(holder).uuid !== record.uuid)
    throw new StrongroomError(
      'store.conflict',
      `Cannot create "${path}": the path was taken meanwhile, try again`,
    );
}

function joined(folder: string, name: string): string {
  return pathIn({ path: folder }, name);
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}
