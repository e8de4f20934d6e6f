/**
 * Returns the oldest hundredth of a map's keys, and at least one. A full map should drop many entries at once, because
 * finding its first entry takes a step for each one that was deleted.
 */
export function oldestKeys<K>(map: ReadonlyMap<K, unknown>): readonly K[] {
  const count = Math.ceil(map.size / 100);
  const keys: K[] = [];
  for (const key of map.keys()) if (keys.push(key) >= count) break;
  return keys;
}
