import { type Cancellation, hasCode } from '../../../lib/index.ts';
import { isDamageNote } from '../backup-name.ts';
import { readNote } from '../backup-note.ts';
import { openSnapshotFile } from '../snapshots/snapshot-file.ts';
import type { BackupStorage, StoredFile } from '../storage/backup-storage.ts';
import { packsOf } from './piece-list.ts';
import { readBackup } from './read-backup.ts';

/**
 * The first of these backups that is complete. A proved backup may need a pack that was removed later, or one that the
 * proof of a later backup found damaged. An earlier release may have proved one that has half of a restore.
 */
export async function firstComplete(
  storage: BackupStorage,
  files: readonly StoredFile[],
  names: readonly string[],
  signal: Cancellation,
  onRefused?: (name: string, reason: string) => void,
): Promise<string | undefined> {
  const sizes = new Map(files.map(({ name, bytes }) => [name, bytes]));
  for (const pack of await damagedPacks(storage, files, signal)) sizes.delete(pack);
  for (const name of names) {
    try {
      const packs = await packsOf(storage.read(name, signal));
      if (packs.some((pack) => sizes.get(pack.name) !== pack.bytes)) continue;
      const file = readBackup(storage, name, signal);
      try {
        await openSnapshotFile(file);
      } finally {
        await file.return(undefined);
      }
      return name;
    } catch (error) {
      if (!hasCode(error, 'store.snapshot-invalid')) throw error;
      onRefused?.(name, error.message);
    }
  }
  return undefined;
}

async function damagedPacks(
  storage: BackupStorage,
  files: readonly StoredFile[],
  signal: Cancellation,
): Promise<readonly string[]> {
  const packs: string[] = [];
  for (const { name } of files.filter((file) => isDamageNote(file.name))) {
    const { pack } = await readNote(storage, name, signal);
    if (pack !== undefined) packs.push(pack);
  }
  return packs;
}
