// A deleted item that still waits has newer keys, passwords and revocations than the backup, so it comes back first.
import { hex } from '../../../lib/index.ts';
import { decodeRecord, type NamespaceRef, systemKind } from '../../../vault/index.ts';
import { type DeletedItem, systemArea } from '../../../vault/records/index.ts';
import { joined, type MountIn, type RestoreJob, type Steps } from './restore-job.ts';

export async function* undelete(
  job: RestoreJob,
  home: NamespaceRef,
  { id, path }: Record<'id' | 'path', string>,
): Steps {
  const request = { operation: 'deleted.undelete', payload: { item: id }, asCallerIn: home };
  job.guardIn(home).requireRequest(request.operation, request.payload);
  if (job.selection.write) await job.context.delegate(request);
  yield [{ result: job.done, path: joined(home.path, path), detail: 'from the deleted items' }];
}

/** The waiting keys of a mount by their paths, the latest deletion first. */
export async function waitingKeys(
  job: RestoreJob,
  { namespace, mount }: MountIn,
): Promise<Map<string, DeletedItem[]>> {
  using view = job.deps.core.storage.view();
  const area = systemArea(namespace.uuid, systemKind.deletedItem);
  const items: DeletedItem[] = [];
  for await (const { value } of view.walkPast(area, ['key', hex(mount.uuid)])) {
    const item = value && decodeRecord<DeletedItem>(value);
    if (item !== undefined && item.phase === undefined) items.push(item);
  }
  items.sort((a, b) => b.deletedAtMs - a.deletedAtMs);
  const byPath = new Map<string, DeletedItem[]>();
  for (const item of items) byPath.set(item.path, [...(byPath.get(item.path) ?? []), item]);
  return byPath;
}
