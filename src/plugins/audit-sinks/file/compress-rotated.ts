/**
 * Replaces a rotated file by a compressed one. After a crash at any point, each record is in exactly one audit file:
 *
 * 1. The copy is written and synced under a hidden name, which no reader lists. The next attempt overwrites it.
 * 2. It takes the name of the plain file, which removes that one atomically. Readers go by content, not by name.
 * 3. It gets its final name. If that step is lost, the next attempt only repeats it.
 */
import { open, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type Cancellation, type Semaphore, syncFolder } from '../../../lib/index.ts';
import { chainStartOf } from '../verify/chained-line.ts';
import { type AuditFile, openAuditFile } from './audit-file.ts';
import { inodeOf } from './chain-files.ts';
import { compressBlock } from './gzip-blocks.ts';
import { compressedPath, rotatedFiles } from './rotated-files.ts';
import { wholeLines } from './whole-lines.ts';

/**
 * Compresses the rotated files of the sink that writes to `path`. The newest stays plain, because after a power cut
 * the sink repairs it and continues its chain, as earlier releases do.
 *
 * @param naming held while a file is replaced, so that a deleted one does not come back.
 */
export async function compressRotated(
  path: string,
  naming: Semaphore,
  signal: Cancellation,
): Promise<void> {
  const copy = join(dirname(path), `.${basename(path)}.compressing`);
  const due = (await rotatedFiles(path)).slice(0, -1).filter((file) => !file.isCompressed);
  // The oldest come last, because a full volume may need them deleted anyway.
  for (const { path: rotated } of due.toReversed()) {
    await using file = await openAuditFile(rotated);
    if (file === undefined) continue;
    try {
      if (!file.isCompressed) await writeCopy(file, rotated, copy, signal);
      await naming.use(signal, async () => {
        if ((await inodeOf(rotated)) !== file.inode) return;
        if (!file.isCompressed) await rename(copy, rotated);
        await rename(rotated, compressedPath(rotated));
      });
      await syncFolder(dirname(path));
    } finally {
      await rm(copy, { force: true });
    }
  }
}

async function writeCopy(
  file: AuditFile,
  path: string,
  copy: string,
  signal: Cancellation,
): Promise<void> {
  const { mode, atime, mtime } = await stat(path);
  await rm(copy, { force: true });
  await using handle = await open(copy, 'wx', 0o600);
  let first = 0;
  for await (const lines of wholeLines(file.bytes())) {
    signal.throwIfAborted();
    first = chainStartOf(lines) ?? first;
    await handle.appendFile(await compressBlock(lines, first));
    // One large sync at the end could hold up those of the Raft log on the same volume.
    await handle.datasync();
  }
  await handle.chmod(mode);
  // Scripts that archive files select them by age.
  await handle.utimes(atime, mtime);
  await handle.sync();
}
