import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeAtomically } from '../../../lib/index.ts';

const file = (dataDir: string) => join(dataDir, 'time');

/** The last time that this node was sure of. It stands in for the monotonic clock across a restart. */
export async function readNotedTime(dataDir: string): Promise<number | undefined> {
  const notedMs = Date.parse((await readFile(file(dataDir), 'utf8').catch(() => '')).trim());
  return Number.isNaN(notedMs) ? undefined : notedMs;
}

export async function noteTime(dataDir: string, nowMs: number): Promise<void> {
  await writeAtomically(file(dataDir), `${new Date(nowMs).toISOString()}\n`, 0o600).catch(() => {
    // An older note only makes the next start more careful, and other code reports a disk that is full or failing.
  });
}
