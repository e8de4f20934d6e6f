import { ANY_CODE, errorMessage, rethrowUnless, utf8Text } from '../../lib/index.ts';
import type { Seal } from '../../seal/index.ts';
import { SnapshotReader } from '../../store/index.ts';
import { systemRange } from '../cluster/records/system-records.ts';
import type { NodeConfig } from '../config/index.ts';
import { externalRecords } from '../keys/open-root.ts';
import { readBackup } from './incremental/read-backup.ts';
import { failureOfFile, openSnapshotFile } from './snapshots/snapshot-file.ts';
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
    records = await sealRecordsOf(readBackup(storage, name, AbortSignal.timeout(READ_MS_MAX)));
  } catch (error) {
    if (!isTimeout(error)) rethrowUnless(error, ANY_CODE);
    return { result: 'unreadable', reason: errorMessage(error) };
  }
  return await seal.trySnapshot(externalRecords((record) => records.get(record)));
}

async function sealRecordsOf(file: AsyncIterable<Uint8Array>): Promise<Map<string, Uint8Array>> {
  const { chunks } = await openSnapshotFile(file);
  await using reader = new SnapshotReader(chunks);
  const records = new Map<string, Uint8Array>();
  for (;;) {
    const found = await reader.next(systemRange('seal/')).catch((error: unknown) => {
      throw failureOfFile(error);
    });
    if (found === undefined) return records;
    const name = utf8Text(found.key.subarray(1));
    // A PIN that was rejected then may be right now.
    if (!name.startsWith('seal/pin/')) records.set(name, found.value);
  }
}

function isTimeout(error: unknown): boolean {
  return error instanceof Error && ['AbortError', 'TimeoutError'].includes(error.name);
}
