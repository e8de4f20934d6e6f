import { statfs } from 'node:fs/promises';

const MIB = 1024 * 1024;
/**
 * With less free space, no data is added. LevelDB needs the rest to sort data in pieces of about 64 MiB, and the log
 * grows.
 */
const REFUSE_BYTES = 256 * MIB;
const WARN_BYTES = 2048 * MIB;
/** On a small volume, the limit is this share instead of a fixed size. A tiny one has a minimum. */
const REFUSE_SHARE = 1 / 20;
const WARN_SHARE = 1 / 5;
const REFUSE_BYTES_MIN = 8 * MIB;

/** The size of a volume, and the free space that this process can use. */
export interface Space {
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

/** The space on the volume that contains `path`. */
export async function spaceAt(path: string): Promise<Space> {
  const { bavail, blocks, bsize } = await statfs(path);
  return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
}

/** Returns the free space below which writes that add data are refused. */
export function refusesBelow({ sizeBytes }: Pick<Space, 'sizeBytes'>): number {
  const share = Math.max(REFUSE_BYTES_MIN, Math.floor(sizeBytes * REFUSE_SHARE));
  return Math.min(REFUSE_BYTES, share);
}

/** Returns the free space below which a node warns. */
export function warnsBelow(space: Pick<Space, 'sizeBytes'>): number {
  const share = Math.floor(space.sizeBytes * WARN_SHARE);
  return Math.max(2 * refusesBelow(space), Math.min(WARN_BYTES, share));
}
