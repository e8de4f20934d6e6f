import { type Cancellation, hasCode } from '../../../lib/index.ts';
import { extraName, parsePackName } from '../backup-name.ts';
import {
  type BackupStorage,
  removeUnlessLocked,
  type StoredFile,
} from '../storage/backup-storage.ts';
import { backupsAmong } from '../stored-backups.ts';
import { packsOf } from './piece-list.ts';

/** Minimum age of a pack that is swept. Its list is written later, perhaps by a node that lost contact. */
const UNNAMED_MS = 86_400_000;
/** The same for the pack of an extra backup, of which a day can have hundreds. */
const UNNAMED_EXTRA_MS = 600_000;

/**
 * Removes the packs that no backup needs. Expired backups were removed when the last one was proved, so nobody reads
 * their packs any more.
 * @returns their names.
 */
export async function sweepPacks(
  storage: BackupStorage,
  files: readonly StoredFile[],
  nowMs: number,
  signal: Cancellation,
): Promise<readonly string[]> {
  const names = new Set(files.map(({ name }) => name));
  const old = files.filter(({ name }) => {
    const pack = parsePackName(name);
    const ageMinMs = names.has(extraName(name)) ? UNNAMED_EXTRA_MS : UNNAMED_MS;
    return pack !== undefined && nowMs - pack.takenAtMs >= ageMinMs;
  });
  if (old.length === 0) return [];
  const needed = new Set<string>();
  for (const { name } of backupsAmong(files, nowMs)) {
    try {
      for (const pack of await packsOf(storage.read(name, signal))) needed.add(pack.name);
    } catch (error) {
      signal.throwIfAborted();
      // The packs of a damaged list are useless. A list that cannot be read right now may name any pack.
      if (!hasCode(error, 'store.snapshot-invalid')) return [];
    }
  }
  const unneeded = old.map(({ name }) => name).filter((name) => !needed.has(name));
  for (const [at, name] of unneeded.entries()) {
    if (!names.has(extraName(name))) await storage.remove(name, signal);
    else if (!(await removeUnlessLocked(storage, name, signal))) return unneeded.slice(0, at);
  }
  return unneeded;
}
