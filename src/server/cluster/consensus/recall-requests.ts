import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { hasCode } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { type LogIndex, logBegins, nodeDisk, type RaftNode } from '../../../raft/index.ts';
import type { Store } from '../../../store/index.ts';

/** How long clients may repeat a request. */
const REPEATED_MS = 60_000;

/**
 * Number of extra log files to read. A new leader may have replaced up to 64 MiB of entries without a majority, which
 * begin in one of two 32 MiB files and have the same indices as their replacements.
 */
const REPLACED_FILES = 2;

/** The first entry that is so recent that its request may be sent again. */
export async function firstRecentEntry(
  logFolder: string,
  nowMs: number,
): Promise<LogIndex | undefined> {
  const names = (await readdir(logFolder)).sort();
  const files = await Promise.all(names.map((name) => stat(join(logFolder, name))));
  const at = files.findIndex(({ mtimeMs }) => mtimeMs > nowMs - REPEATED_MS);
  if (at < 0) return undefined;
  return await logBegins(await nodeDisk(logFolder), names[Math.max(0, at - REPLACED_FILES)]);
}

/**
 * Reloads recent request ids from the log. A leader remembers them for a minute, but the state of a busy cluster covers
 * only some seconds, so a process that has just restarted needs the rest.
 * @param from the result of `firstRecentEntry` before the log was opened.
 */
export async function recallRequests(
  raft: Pick<RaftNode, 'holdLog' | 'committedEntries'>,
  store: Pick<Store, 'recall'>,
  from: LogIndex,
  log: Logger,
): Promise<void> {
  const hold = raft.holdLog((from - 1) as LogIndex);
  const reading = new AbortController();
  try {
    await store.recall(from, raft.committedEntries(from, reading.signal));
  } catch (error) {
    if (hasCode(error, 'raft.stopped')) return;
    log.warn({ error: String(error) }, 'Could not read recent requests from the log');
  } finally {
    reading.abort();
    hold.release();
  }
}
