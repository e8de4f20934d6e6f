import { fromHex, hasCode } from '../../lib/index.ts';
import { systemMount } from '../mounts/record-kinds.ts';
import { type MountRecord, type MountRef, mountRef } from '../records/mount-record.ts';
import type { NamespaceRecord, NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import type { RecordArea } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';

export interface StateMount {
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
  /** Absent for the vault's own records. */
  readonly record?: MountRecord;
  /** No request reaches the mount, but it still has records. */
  readonly isDeleted: boolean;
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

async function* mountsIn(view: SoundView, namespace: NamespaceRef): AsyncIterable<StateMount> {
  const { uuid } = namespace;
  yield { namespace, mount: systemMount(uuid), isDeleted: false };
  for await (const { path, value } of intactRecords(view, systemArea(uuid, systemKind.mount))) {
    const record = decodeRecord<MountRecord>(value);
    yield { namespace, mount: mountRef(uuid, path.join('/'), record), record, isDeleted: false };
  }
  for await (const { value } of intactRecords(view, systemArea(uuid, systemKind.leftMount))) {
    const record = decodeRecord<MountRecord & { readonly path: string }>(value);
    yield { namespace, mount: mountRef(uuid, record.path, record), record, isDeleted: true };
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
