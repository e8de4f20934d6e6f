import { open, readFile } from 'node:fs/promises';

/** The kernel reads whole pages, so smaller reads would save nothing more. */
const PAGE_BYTES = 4096;

/** Whether the disk could not deliver the data, as with a bad sector. */
export function isReadFault(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EIO';
}

/**
 * Reads a file whose content has checksums, with zeros in place of the pages that the disk can't read.
 * @param onFault gets the offset of each such page.
 */
export async function readAroundFaults(
  path: string,
  onFault?: (offset: number) => void,
): Promise<Buffer> {
  const bytes =
    (await unlessFault(readFile(path))) ?? (await unlessFault(readPages(path, onFault)));
  if (bytes !== undefined) return bytes;
  onFault?.(0);
  // Even the size is unknown. An empty result would look like a file that has lost nothing.
  return Buffer.alloc(PAGE_BYTES);
}

async function readPages(path: string, onFault?: (offset: number) => void): Promise<Buffer> {
  await using file = await open(path);
  const bytes = Buffer.alloc((await file.stat()).size);
  for (let at = 0; at < bytes.length; at += PAGE_BYTES) {
    const page = bytes.subarray(at, at + PAGE_BYTES);
    const read = await unlessFault(file.read(page, 0, page.length, at));
    if (read?.bytesRead === page.length) continue;
    page.fill(0, read?.bytesRead ?? 0);
    onFault?.(at);
  }
  return bytes;
}

async function unlessFault<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (isReadFault(error)) return undefined;
    throw error;
  }
}
