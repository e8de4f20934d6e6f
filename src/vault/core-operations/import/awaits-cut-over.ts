import { mountsOf } from '../../mounts/mount-at.ts';
import { mountedKind } from '../../records/lease-record.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import type { RecordArea, StorageView } from '../../storage/storage.ts';
import { readState } from './import-state.ts';

/** Whether a namespace, or only the given mount of it, has a hold or imported items that wait for the cut-over. */
export async function awaitsCutOver(
  storage: StorageView,
  { uuid }: NamespaceRef,
  only?: MountRef,
): Promise<boolean> {
  const { phase } = readState(storage);
  if (phase === 'none' || phase === 'cut-over') return false;
  const hasAny = async (area: RecordArea) =>
    (await storage.list(area, [], { limit: 1 })).names.length > 0;
  if (only === undefined && (await hasAny(systemArea(uuid, systemKind.importNote)))) return true;
  for await (const mount of only === undefined ? mountsOf(storage, uuid) : [only])
    for (const kind of [mountedKind.hold, mountedKind.importNote])
      if (await hasAny(mount.area(kind))) return true;
  return false;
}
