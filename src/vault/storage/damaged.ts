import type { Barrier } from '../../barrier/index.ts';
import { hasCode } from '../../lib/index.ts';
import type { StoredEntry } from '../../store/index.ts';
import type { Listing, RecordArea, StorageView } from './storage.ts';

/** Represents a record that exists but can't be read. Another node may have an intact copy. */
export const DAMAGED = 'damaged';

const PAGE = 1_000;

/** Returns `DAMAGED` if the record is damaged, for callers that continue with other records. */
export function unlessDamaged<T>(read: () => T): T | typeof DAMAGED {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, 'barrier.tampered')) return DAMAGED;
    throw error;
  }
}

/** Like `unlessDamaged`, for callers that then overwrite something. It throws if this node only lacks the latest keyring. */
export function unlessProvedDamaged<T>(read: () => T): T | typeof DAMAGED {
  try {
    return read();
  } catch (error) {
    if (provesDamage(error)) return DAMAGED;
    throw error;
  }
}

/**
 * Whether a record exists and no node can decrypt it. Only an attempt tells, because the number of an epoch that a
 * restore has discarded is used again for another key.
 * @throws StrongroomError if this node cannot tell, because it lacks an HSM or the latest keyring.
 */
export function isDamaged(
  storage: Pick<StorageView, 'get'>,
  area: RecordArea,
  path: readonly string[],
): boolean {
  return unlessProvedDamaged(() => storage.get(area, path)?.fill(0)) === DAMAGED;
}

/** The paths of the records directly in a folder. No value is decrypted. */
export async function* recordsIn(
  storage: StorageView,
  area: RecordArea,
  folder: readonly string[],
): AsyncGenerator<readonly string[]> {
  for (let after: string | undefined = ''; after !== undefined; ) {
    const page: Listing = await storage.list(area, folder, { after, limit: PAGE });
    for (const name of page.names) if (!name.endsWith('/')) yield [...folder, name];
    after = page.more ? page.names.at(-1) : undefined;
  }
}

/** Whether any record directly in a folder can be decrypted. @throws StrongroomError like `isDamaged` */
export async function hasIntactRecord(
  storage: StorageView,
  area: RecordArea,
  folder: readonly string[],
): Promise<boolean> {
  for await (const path of recordsIn(storage, area, folder))
    if (!isDamaged(storage, area, path)) return true;
  return false;
}

/** Like `isDamaged`, for an entry of the store. `seal-wrapped`: it needs a key that the barrier does not get. */
export function conditionOf(
  barrier: Barrier,
  { key, value }: Pick<StoredEntry, 'key' | 'value'>,
): 'intact' | typeof DAMAGED | 'seal-wrapped' {
  try {
    return barrier.readValue(barrier.openLocation(key), value, () => 'intact' as const);
  } catch (error) {
    if (provesDamage(error)) return DAMAGED;
    if (hasCode(error, 'seal.wrap-unavailable')) return 'seal-wrapped';
    throw error;
  }
}

export function provesDamage(error: unknown): boolean {
  return hasCode(error, 'barrier.tampered') && error.details['isKeyringOld'] !== true;
}
