import { ANY_CODE, errorMessage, rethrowUnless } from '../../lib/index.ts';
import type { Seal } from '../../seal/index.ts';
import type { NodeConfig } from '../config/index.ts';
import { externalRecords } from '../keys/open-root.ts';
import { readBackup } from './incremental/read-backup.ts';
import { searchSnapshot } from './secret-restore/search-snapshot.ts';
import { openBackupStorage, storageConfigOf } from './storage/open-backup-storage.ts';

const READ_MS_MAX = 20_000;

/** Reads the seal of a stored backup, which is near its start, and has the present slots open it. */
export async function trySeal(
  seal: Pick<Seal, 'trySnapshot'>,
  config: NonNullable<NodeConfig['backups']>,
  name: string,
): Promise<{ readonly result: string; readonly reason: string }> {
  let records: ReadonlyMap<string, Uint8Array>;
  try {
    const storage = await openBackupStorage(await storageConfigOf(config));
    await using backup = await searchSnapshot(
      readBackup(storage, name, AbortSignal.timeout(READ_MS_MAX)),
    );
    records = new Map(backup.seal.map((record) => [record.name, record.value]));
  } catch (error) {
    if (!isTimeout(error)) rethrowUnless(error, ANY_CODE);
    return { result: 'unreadable', reason: errorMessage(error) };
  }
  return await seal.trySnapshot(externalRecords((record) => records.get(record)));
}

function isTimeout(error: unknown): boolean {
  return error instanceof Error && ['AbortError', 'TimeoutError'].includes(error.name);
}
