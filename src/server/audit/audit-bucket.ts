import { Readable } from 'node:stream';
import { type Clock, errorMessage } from '../../lib/index.ts';
import { type Receiver, undelivered } from '../../plugins/audit-sinks/index.ts';
import { openBackupStorage, storageConfigOf } from '../backups/storage/open-backup-storage.ts';
import type { NodeConfig } from '../config/index.ts';

const WRITE_MS_MAX = 10_000;
/** Interval between audit files, because stores charge for each file that is written. */
const EVERY_MS = 10_000;

/**
 * Writes audit records to a bucket, with the same credentials as backups. Each delivery is a new file, also a repeated
 * one, so the node needs no right to read, replace or delete, and the bucket can have a retention policy.
 */
export function bucketReceiver(
  target: NodeConfig['audit']['targets'][number],
  node: string,
  clock: Clock,
): Receiver {
  let lastMs = 0;
  return {
    confirms: true,
    isLost: false,
    pauseMs: target.everyMs ?? EVERY_MS,
    async deliver(lines) {
      // Names are unique and in order, even if the clock is set back.
      lastMs = Math.max(lastMs + 1, clock.wallMs());
      const time = new Date(lastMs).toISOString().replace(/[-:]/g, '');
      try {
        const storage = await openBackupStorage(await storageConfigOf(target));
        const name = `${node}.${target.name}.${time}.log`;
        await storage.write(name, Readable.from([lines]), AbortSignal.timeout(WRITE_MS_MAX));
      } catch (error) {
        const message = errorMessage(error);
        throw undelivered(message.replace(/^Cannot write a backup: /, ''), error);
      }
    },
    close: async () => 'arrived',
  };
}
