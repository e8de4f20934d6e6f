import { randomFillSync } from 'node:crypto';
import { open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Clock, sleep } from '../../../lib/index.ts';
import { spaceAt, warnsBelow } from './space.ts';

/** Size of the reserve file: enough to open a sorted state, for a new log segment, and for a start's own files. */
export const RESERVE_BYTES = 16 * 1024 * 1024;
const PIECE_BYTES = 1024 * 1024;
/** The pause between two writes of the reserve file, because the log's own syncs wait for each. */
const PAUSE_MS = 50;

const file = (dataDir: string) => join(dataDir, 'reserve');

/** Releases the reserve. @returns whether there was one. */
export async function releaseReserve(dataDir: string): Promise<boolean> {
  const { size } = await stat(file(dataDir)).catch(() => ({ size: 0 }));
  await rm(file(dataDir), { force: true });
  return size > 0;
}

/**
 * Fills a file that is deleted when the disk is full. Random bytes, because some file systems store no zeros.
 * @returns false if it stopped because space became short, so that it would have filled the disk itself.
 */
export async function writeReserve(dataDir: string, clock: Clock): Promise<boolean> {
  const { size } = await stat(file(dataDir)).catch(() => ({ size: 0 }));
  if (size >= RESERVE_BYTES) return true;
  const piece = randomFillSync(Buffer.allocUnsafe(PIECE_BYTES));
  const handle = await open(file(dataDir), 'w', 0o600);
  try {
    for (let at = 0; at < RESERVE_BYTES; at += PIECE_BYTES) {
      const space = await spaceAt(dataDir);
      if (space.freeBytes < warnsBelow(space)) return false;
      // No two pieces are equal, because some file systems store equal ones once.
      piece.writeUInt32BE(at);
      await handle.write(piece);
      await handle.datasync();
      await sleep(clock, PAUSE_MS);
    }
    return true;
  } finally {
    await handle.close();
  }
}
