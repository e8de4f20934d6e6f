import { stat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import {
  type Cancellation,
  isStoreAddress,
  StrongroomError,
  systemClock,
} from '../../lib/index.ts';
import { ALL_NAMES, proofName } from './backup-name.ts';
import { readNote } from './backup-note.ts';
import { firstComplete } from './incremental/first-complete.ts';
import { readBackup } from './incremental/read-backup.ts';
import type { BackupStorage } from './storage/backup-storage.ts';
import { openBackupStorage, storageConfigOf } from './storage/open-backup-storage.ts';
import { backupsAmong, lastWhole } from './stored-backups.ts';

export interface FoundBackup {
  /** The backup's name in the searched folder, or the path that was entered for a single file. */
  readonly name: string;
  readonly bytes: AsyncIterable<Uint8Array>;
}

const ENDING = '.snapshot';

/**
 * Finds the backup that a person names: a file, a directory or an address such as `s3://BUCKET/FOLDER` (then the last
 * proved one there), or `s3://BUCKET/FOLDER/NAME.snapshot`.
 *
 * @param environment says how to reach a store.
 * @param warn gets what the person must know about the choice.
 */
export async function findBackup(
  where: string,
  environment: Readonly<Record<string, string | undefined>>,
  signal: Cancellation,
  warn: (warning: string) => void = () => {},
): Promise<FoundBackup> {
  const isFolder = isStoreAddress(where)
    ? !where.endsWith(ENDING)
    : (await stat(where).catch(() => undefined))?.isDirectory() === true;
  const to = isFolder ? where : folderOf(where);
  const storage = await openBackupStorage(await storageConfigOf({ to }, environment));
  const name = isFolder ? await lastProved(storage, signal, warn) : basename(where);
  return { name: isFolder ? name : where, bytes: readBackup(storage, name, signal) };
}

function folderOf(where: string): string {
  return isStoreAddress(where) ? where.slice(0, where.lastIndexOf('/')) : dirname(where);
}

async function lastProved(
  storage: BackupStorage,
  signal: Cancellation,
  warn: (warning: string) => void,
): Promise<string> {
  const files = await storage.list(ALL_NAMES, signal);
  const all = backupsAmong(files, systemClock.wallMs());
  const proved = all.filter(({ state }) => state === 'proved');
  const [last, ...others] = new Map(proved.map((backup) => [backup.cluster, backup])).values();
  if (last === undefined) {
    throw choose(
      `${storage.address} has ${all.length} backups, and none that passed its test restore`,
      all,
    );
  }
  // After a disaster the new cluster may write its backups there, too, and they hold nothing worth restoring.
  if (others.length > 0) {
    throw choose(`${storage.address} has backups of ${others.length + 1} clusters`, [
      last,
      ...others,
    ]);
  }
  const newestFirst = proved.map(({ name }) => name).reverse();
  const chosen = await firstComplete(storage, files, newestFirst, signal, (name, reason) =>
    warn(`Skipped ${name}. ${reason}`),
  );
  if (chosen === undefined)
    throw choose(
      `none of the verified backups in ${storage.address} has all its pieces and data`,
      all,
    );
  const { undecryptable } = await readNote(storage, proofName(chosen), signal);
  if (undecryptable !== undefined) {
    const whole = await lastWhole(storage, files, systemClock.wallMs(), signal);
    warn(
      `${chosen} has records that no key decrypts: ${undecryptable}. The last backup without any: ${whole ?? 'none'}`,
    );
  }
  return chosen;
}

function choose(why: string, from: readonly { readonly name: string }[]): StrongroomError {
  const names = from.slice(-5).map(({ name }) => name);
  const advice = names.length === 0 ? '' : `; name one of them, such as ${names.join(', ')}`;
  return new StrongroomError('cli.usage', `Cannot choose a backup: ${why}${advice}`);
}
