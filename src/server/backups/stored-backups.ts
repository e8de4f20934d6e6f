import type { Cancellation } from '../../lib/index.ts';
import { type BackupName, damageName, namesOf, parseBackupName, proofName } from './backup-name.ts';
import type { BackupStorage, StoredFile } from './backup-storage.ts';

export interface Retention {
  /** Every backup that is not damaged is retained for this many days. */
  readonly allDays: number;
  /** The last backup of each day is retained for this many days. */
  readonly dailyDays: number;
  /** The last backup of each month is retained for this many days. */
  readonly monthlyDays: number;
}

export interface StoredBackup extends BackupName {
  readonly bytes: number;
  /** "unproved": a restore could not be tried, so the backup may be good. */
  readonly state: 'proved' | 'unproved' | 'damaged';
}

const DAY_MS = 86_400_000;
/** Number of damaged backups that are retained, which is enough to investigate the cause. */
const DAMAGED_MAX = 2;

/** Lists the stored backups, oldest first. */
export async function listBackups(
  storage: BackupStorage,
  prefix: string,
  signal: Cancellation,
): Promise<readonly StoredBackup[]> {
  return backupsAmong(await storage.list(prefix, signal));
}

/** Returns the backups among these files, oldest first. */
export function backupsAmong(files: readonly StoredFile[]): readonly StoredBackup[] {
  const names = new Set(files.map(({ name }) => name));
  const stateOf = (name: string) => {
    if (names.has(damageName(name))) return 'damaged';
    return names.has(proofName(name)) ? 'proved' : 'unproved';
  };
  return files
    .flatMap(({ name, bytes }) => {
      const parsed = parseBackupName(name);
      return parsed === undefined ? [] : [{ ...parsed, bytes, state: stateOf(name) } as const];
    })
    .sort((a, b) => a.takenAtMs - b.takenAtMs || a.revision - b.revision);
}

/**
 * Backups that can be removed. The last proved one always stays. In each day and month, a proved backup is preferred to
 * unproved ones. The last few damaged ones stay until a proved one follows.
 */
export function expiredBackups(
  backups: readonly StoredBackup[],
  retention: Retention,
  nowMs: number,
): readonly StoredBackup[] {
  const of = (wanted: StoredBackup['state']) => backups.filter(({ state }) => state === wanted);
  const lastProved = of('proved').at(-1);
  const stays = new Set(lastProved === undefined ? [] : [lastProved]);
  const lastOf = (days: number, span: (one: StoredBackup) => string) => {
    // The last backup of each period is chosen regardless of its age, so that the choice does not change daily.
    const latest = new Map([...of('unproved'), ...of('proved')].map((one) => [span(one), one]));
    for (const one of latest.values()) if (nowMs - one.takenAtMs < days * DAY_MS) stays.add(one);
  };
  lastOf(retention.allDays, ({ name }) => name);
  lastOf(retention.dailyDays, ({ takenAtMs }) => new Date(takenAtMs).toISOString().slice(0, 10));
  lastOf(retention.monthlyDays, ({ takenAtMs }) => new Date(takenAtMs).toISOString().slice(0, 7));
  const since = lastProved?.takenAtMs ?? 0;
  const damaged = of('damaged').filter(({ takenAtMs }) => takenAtMs >= since);
  for (const one of damaged.slice(-DAMAGED_MAX)) stays.add(one);
  return backups.filter((one) => !stays.has(one));
}

/** Removes expired backups and their notes. @returns how many. */
export async function prune(
  storage: BackupStorage,
  options: { readonly clusterId: string; readonly keep: Retention; readonly nowMs: number },
  signal: Cancellation,
): Promise<number> {
  const prefix = namesOf(options.clusterId);
  const old = expiredBackups(
    await listBackups(storage, prefix, signal),
    options.keep,
    options.nowMs,
  );
  for (const { name, state } of old) {
    // The backup goes first. A note without its backup is harmless, but a damaged backup without its note would count.
    await storage.remove(name, signal);
    if (state !== 'unproved') {
      await storage.remove(state === 'proved' ? proofName(name) : damageName(name), signal);
    }
  }
  return old.length;
}
