import type { Uuid } from '../../../barrier/index.ts';
import { hex } from '../../../lib/index.ts';
import { SYSTEM_MOUNT } from '../../../vault/index.ts';
import type { StorageTransaction } from '../../../vault/storage/index.ts';
import { copiedIn, destinationsIn, putDestination, putSyncs, syncKinds } from './sync-records.ts';

const ID_LENGTH = 8;

/**
 * Hands the copies of a deleted namespace to its parent, which deletes them. The key of the namespace is about to be
 * destroyed, and with it the credentials for its stores.
 */
export async function handOverSyncs(
  storage: StorageTransaction,
  namespace: Uuid,
  above: { readonly namespace: Uuid; readonly name: string },
): Promise<void> {
  const left = new Map<string, string>();
  const suffix = `of-${above.name}-${hex(namespace).slice(0, ID_LENGTH)}`;
  for await (const { location, copies } of copiedIn(storage, namespace)) {
    const renamed = Object.entries(copies).map(([destination, association]) => {
      const name = `${destination}-${suffix}`;
      left.set(destination, name);
      // A request that is on its way would create the copy again, so the deletion waits for it.
      const { writing } = association;
      return [name, writing ? { ...association, writing: { ...writing, by: '' } } : association];
    });
    putSyncs(storage, { ...location, namespace: above.namespace }, Object.fromEntries(renamed));
  }
  // An undelete must not write the copies again while the parent deletes them.
  if (left.size > 0)
    storage.deleteBelow({ namespace, mount: SYSTEM_MOUNT, kind: syncKinds.copiedSecret }, []);
  for await (const [name, destination] of destinationsIn(storage, namespace)) {
    const leftName = left.get(name);
    const ending = destination.ending ?? 'after-copies';
    if (leftName !== undefined)
      putDestination(storage, above.namespace, leftName, { ...destination, ending });
  }
}
