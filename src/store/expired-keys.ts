import { decodeData } from './codec/records.ts';
import { dataKey, expiryKey, keySpaces, splitExpiryKey } from './disk/key-spaces.ts';
import type { PhysicalView } from './disk/physical-view.ts';
import type { Tombstones } from './tombstones.ts';
import type { ExpiredKey, ExpiredSearch } from './view.ts';

const PAGE_MAX = 256;

/** Whether a range delete hides a key. The expiry index may still list it, because it is updated later. */
function isHidden(view: PhysicalView, tombstones: Tombstones, key: Uint8Array): boolean {
  const diskKey = dataKey(key);
  const bytes = view.get(diskKey);
  return bytes === undefined || tombstones.hides(key, decodeData(diskKey, bytes).revision);
}

/** Reads the expiry index, and skips keys that a range delete has hidden. */
export async function expiredKeys(
  view: PhysicalView,
  tombstones: Tombstones,
  search: ExpiredSearch & { readonly nowMs: number; readonly limit: number },
): Promise<readonly ExpiredKey[]> {
  const { nowMs, limit, after, isMeant, onDisk = false } = search;
  const found: ExpiredKey[] = [];
  if (limit <= 0 || nowMs < 0) return found;
  const pages = view.pages({
    start:
      after === undefined
        ? Buffer.from([keySpaces.expiry])
        : Buffer.concat([expiryKey(after.expiresAtMs, after.key), Buffer.of(0)]),
    end: expiryKey(Math.floor(nowMs) + 1, new Uint8Array()),
    pageSize: Math.min(limit, PAGE_MAX),
    onDisk,
  });
  for await (const page of pages) {
    await search.goOn?.();
    for (const { key: indexKey } of page) {
      const { deadlineMs, key } = splitExpiryKey(indexKey);
      const entry = { key, expiresAtMs: deadlineMs };
      if (isMeant?.(entry) === false) continue;
      if (!tombstones.isEmpty && isHidden(view, tombstones, key)) continue;
      found.push(entry);
      if (found.length === limit) return found;
    }
  }
  return found;
}
