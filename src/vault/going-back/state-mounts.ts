import { fromHex, hasCode, hex } from '../../lib/index.ts';
import { systemMount } from '../mounts/record-kinds.ts';
import { type DeletedItem, type Deletion, itemArea } from '../records/deleted-item.ts';
import { type MountRecord, type MountRef, mountRef } from '../records/mount-record.ts';
import type { NamespaceRecord, NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import type { RecordArea } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { pathIn } from './difference.ts';

export interface StateMount {
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
  /** Absent for the vault's own records. */
  readonly record?: MountRecord;
  /** No request reaches the mount, but it still has records. */
  readonly isDeleted: boolean;
  /** The deleted items in which the mount waits, the outermost first, each with the namespace of its entry. */
  readonly entries: readonly {
    readonly namespace: NamespaceRef;
    readonly item: Deletion & Pick<DeletedItem, 'deletedAtMs' | 'waitingMs'>;
  }[];
}

/** All mounts of a state whose entries can be read. Each namespace begins with the vault's own records. */
export async function* stateMounts(view: SoundView): AsyncIterable<StateMount> {
  yield* mountsIn(view, { uuid: ROOT_NAMESPACE, path: '' });
  for await (const { path, value } of intactRecords(
    view,
    systemArea(ROOT_NAMESPACE, systemKind.namespace),
  )) {
    const { uuid, deleting } = decodeRecord<NamespaceRecord>(value);
    if (deleting !== true) yield* mountsIn(view, { uuid: fromHex(uuid), path: path.join('/') });
  }
}

async function* mountsIn(
  view: SoundView,
  namespace: NamespaceRef,
  entries: StateMount['entries'] = [],
): AsyncIterable<StateMount> {
  const { uuid } = namespace;
  const own = { namespace, entries, isDeleted: entries.length > 0 };
  yield { ...own, mount: systemMount(uuid) };
  const seen = new Set<string>();
  for await (const { path, value } of intactRecords(view, systemArea(uuid, systemKind.mount))) {
    const record = decodeRecord<MountRecord>(value);
    seen.add(record.uuid);
    yield { ...own, mount: mountRef(uuid, path.join('/'), record), record };
  }
  for await (const { value } of intactRecords(view, itemArea(uuid))) {
    const item = decodeRecord<DeletedItem>(value);
    if (item.phase !== undefined || seen.has(item.id)) continue;
    const within = [...entries, { namespace, item }];
    if (item.type === 'namespace')
      yield* mountsIn(view, { uuid: fromHex(item.id), path: pathIn(namespace, item.path) }, within);
    if (item.type !== 'mount') continue;
    seen.add(item.id);
    const mount = mountRef(uuid, item.path, item.mount);
    yield { namespace, entries: within, mount, record: item.mount, isDeleted: true };
  }
  for await (const { value } of intactRecords(view, systemArea(uuid, systemKind.leftMount))) {
    const record = decodeRecord<MountRecord & { readonly path: string }>(value);
    if (!seen.has(record.uuid))
      yield { ...own, mount: mountRef(uuid, record.path, record), record, isDeleted: true };
  }
}

/** Skips damaged records, and a namespace whose key is gone, because neither may prevent a restore. */
export async function* intactRecords(view: SoundView, area: RecordArea) {
  try {
    for await (const { path, value } of view.walkPast(area, []))
      if (value !== undefined) yield { path, value };
  } catch (error) {
    if (!hasCode(error, 'barrier.no-namespace-key')) throw error;
  }
}

/** The revision of a mount's entry; 0 if it has none. */
export async function entryRevision(view: SoundView, { namespace, mount, record }: StateMount) {
  const area = systemArea(namespace.uuid, systemKind.mount);
  return (record && (await view.stampOf(area, mount.path.split('/')))?.revision) ?? 0;
}

/** Identifies a mount in any state. Without `mount`, it stands for the namespace and its own records. */
export function idOf(namespace: Uint8Array, mount = ''): string {
  return `${hex(namespace)}/${mount}`;
}
