import type { Uuid } from '../../../barrier/index.ts';
import { TOKEN_MOUNT } from '../../../vault/identity/index.ts';
import { accessorOf, storedMounts } from '../../../vault/records/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import { BY_HAND } from '../../../vault/tokens/index.ts';

export interface KnownMount {
  /** The auth method's path; empty if it was removed. */
  readonly path: string;
  readonly accessor: string;
}

/** Returns the auth methods of a namespace by id, because client records contain these ids. */
export async function mountsById(
  storage: StorageView,
  namespace: Uuid,
): Promise<ReadonlyMap<string, KnownMount>> {
  const { path: own, accessor } = TOKEN_MOUNT;
  const found = new Map([[BY_HAND, { path: own, accessor }]]);
  for await (const [record, path] of storedMounts.walk(storage, namespace)) {
    const at = path.join('/');
    found.set(record.uuid, { path: at, accessor: accessorOf(at, record) });
  }
  return found;
}
