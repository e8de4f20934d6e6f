import { readFile, rm, stat, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { StrongroomError } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { lockDirectory } from '../../../store/index.ts';
import { makeNamedFolder } from '../../config/index.ts';
import { checkFormat, noteFormat } from './format.ts';
import { RESERVE_BYTES, releaseReserve } from './reserve.ts';
import { spaceAt } from './space.ts';
import { repairFromSpares } from './spare-files.ts';

export const lockFolder = (dataDir: string) => join(dataDir, 'lock');
export const holderFile = (dataDir: string) => join(lockFolder(dataDir), 'holder.json');
const ROOT = 0;

const holderSchema = z.object({ pid: z.number(), host: z.string().optional() });

/**
 * Locks a data directory for this process, before it reads anything that another one may be changing.
 *
 * @returns the lock, which the end of the process releases, too.
 * @throws StrongroomError `store.in-use`, `store.too-new`, `store.disk-failed`, `config.invalid`. Nothing has changed
 * then.
 */
export async function holdDataDirectory(
  dataDir: string,
  { version, log }: { readonly version: string; readonly log: Logger },
): Promise<AsyncDisposable> {
  await makeNamedFolder(dataDir, 'data directory');
  const isNoted = await checkFormat(dataDir);
  const lock = await lockWithReserve(dataDir);
  if (lock === undefined) throw inUse(dataDir, await holderOf(dataDir));
  if ((await spaceAt(dataDir)).freeBytes < RESERVE_BYTES && (await releaseReserve(dataDir)))
    log.warn({ dataDir }, 'The disk is nearly full: releasing the reserve in order to start');
  await noteHolder(dataDir).catch((error: unknown) => {
    log.warn({ error: String(error) }, 'Could not record which process holds the data directory');
  });
  await repairFromSpares(dataDir, log);
  if (!isNoted) {
    // A directory without a version counts as version 1, which is right as well.
    await noteFormat(dataDir, version).catch((error: unknown) => {
      log.warn({ error: String(error) }, 'Could not record the format of the data directory');
    });
  }
  await warnOfOwner(dataDir, log);
  return lock;
}

/** Locks the data directory. On a completely full disk, this first needs the reserve file to be released. */
async function lockWithReserve(dataDir: string): Promise<AsyncDisposable | undefined> {
  try {
    return await lockDirectory(lockFolder(dataDir));
  } catch (error) {
    if (!(await releaseReserve(dataDir))) throw error;
    return await lockDirectory(lockFolder(dataDir));
  }
}

async function noteHolder(dataDir: string): Promise<void> {
  // Removed first, because on a full disk the name of the previous holder would stay.
  await rm(holderFile(dataDir), { force: true });
  const holder = { pid: process.pid, host: hostname() };
  await writeFile(holderFile(dataDir), `${JSON.stringify(holder)}\n`, { mode: 0o644 });
}

/** Describes the holder: "process 4711 on host a1". Releases without a lock wrote `ready.json` once they served. */
async function holderOf(dataDir: string): Promise<string> {
  for (const file of [holderFile(dataDir), join(dataDir, 'ready.json')]) {
    const text = await readFile(file, 'utf8').catch(() => '{}');
    const { data } = holderSchema.safeParse(parsed(text));
    if (data === undefined) continue;
    return `process ${data.pid}${data.host === undefined ? '' : ` on host ${data.host}`}`;
  }
  return 'another process';
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function inUse(dataDir: string, holder: string): StrongroomError {
  return new StrongroomError(
    'store.in-use',
    `Cannot use data directory ${dataDir}: ${holder} uses it. Stop that one first, or give this node a directory of its own; nothing was changed`,
  );
}

/** Warns if root starts the service by hand, which leaves files that the service's own user cannot open. */
async function warnOfOwner(dataDir: string, log: Logger): Promise<void> {
  const { uid } = await stat(dataDir);
  if (process.getuid?.() !== ROOT || uid === ROOT) return;
  log.warn(
    { dataDir, owner: uid },
    'Running as root in the data directory of another user, who cannot open the files that are written now: after this node has stopped, restore their owner with chown -R',
  );
}
