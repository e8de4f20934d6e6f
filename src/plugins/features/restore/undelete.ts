// A deleted item that still waits has newer keys, passwords and revocations than the backup, so it comes back first.
import { hasCode, hex } from '../../../lib/index.ts';
import {
  type Difference,
  decodeRecord,
  type NamespaceRef,
  systemKind,
} from '../../../vault/index.ts';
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

/** Undeletes the items that have the missing keys. One whose name is taken goes on waiting. @returns their number. */
export async function* undeleteMissing(
  job: RestoreJob,
  target: MountIn,
  missing: AsyncIterable<Difference>,
): Steps<number> {
  const waiting = await waitingKeys(job, target);
  if (waiting.size === 0) return 0;
  let count = 0;
  for await (const { path, keyName, renamedTo } of missing) {
    yield [];
    if (keyName === undefined || renamedTo !== undefined) continue;
    for (const item of takeItems(waiting, path, keyName))
      try {
        yield* undelete(job, target.namespace, item);
        count++;
      } catch (error) {
        if (!hasCode(error, 'request.invalid')) throw error;
        const at = joined(target.namespace.path, path);
        yield [{ result: 'left', path: at, detail: `deleted item ${item.id}: ${error.message}` }];
      }
  }
  return count;
}

type WaitingKeys = Map<string, DeletedItem<'key'>[]>;

/** Only the end of the path counts, because the mount may have moved since the deletion. */
const labelOf = (path: string, name: string) => JSON.stringify([path.split('/').slice(-2), name]);

/** The waiting keys of a mount, by their paths and names. */
export async function waitingKeys(
  job: RestoreJob,
  { namespace, mount }: MountIn,
): Promise<WaitingKeys> {
  using view = job.deps.core.storage.view();
  const area = systemArea(namespace.uuid, systemKind.deletedItem);
  const waiting: WaitingKeys = new Map();
  for await (const { value } of view.walkPast(area, ['key', hex(mount.uuid)])) {
    const item = value && decodeRecord<DeletedItem<'key'>>(value);
    if (item === undefined || item.phase !== undefined) continue;
    const label = labelOf(item.path, item.name);
    waiting.set(label, [...(waiting.get(label) ?? []), item]);
  }
  return waiting;
}

/** Removes and returns the items that may have a key, the latest deletion first. An item of several keys has no name. */
export function takeItems(waiting: WaitingKeys, path: string, name: string): DeletedItem<'key'>[] {
  return [name, '']
    .flatMap((one) => waiting.get(labelOf(path, one))?.splice(0) ?? [])
    .sort((a, b) => b.deletedAtMs - a.deletedAtMs);
}
