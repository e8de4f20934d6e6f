import { type Cancellation, type Clock, DAY_MS, earliestMs } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import {
  type BackupName,
  backupOfExtraNote,
  damageName,
  extraName,
  namesOf,
  parseBackupName,
  parsePackName,
  proofName,
} from './backup-name.ts';
import { readNote } from './backup-note.ts';
import { firstComplete } from './incremental/first-complete.ts';
import {
  type BackupStorage,
  removeUnlessLocked,
  type StoredFile,
} from './storage/backup-storage.ts';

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
  /** Whether it was taken outside the schedule. */
  readonly isExtra?: boolean;
}

const MONTH_MS = 31 * DAY_MS;
/** The clocks of two machines may differ by this much without either being wrong. */
const AHEAD_MS_MAX = 60_000;
/** Number of damaged backups that are retained, which is enough to investigate the cause. */
const DAMAGED_MAX = 2;
/** Number of proved extra backups that are retained, so that one isn't removed while a restore reads it. */
const EXTRAS_MAX = 5;

/** Returns the backups among these files, oldest first. */
export function backupsAmong(files: readonly StoredFile[], nowMs: number): readonly StoredBackup[] {
  const names = new Set(files.map(({ name }) => name));
  const stateOf = (name: string) => {
    if (names.has(damageName(name))) return 'damaged';
    return names.has(proofName(name)) ? 'proved' : 'unproved';
  };
  const byDate = files
    .flatMap(({ name, bytes }) => {
      const parsed = parseBackupName(name);
      if (parsed === undefined) return [];
      return [
        { ...parsed, bytes, state: stateOf(name), isExtra: names.has(extraName(name)) } as const,
      ];
    })
    .sort((a, b) => a.takenAtMs - b.takenAtMs || a.revision - b.revision);
  // A date in the future is from a wrong clock. The revision says where such a backup belongs.
  const sorted = byDate.filter((backup) => !isAhead(backup, nowMs));
  for (const backup of byDate.slice(sorted.length)) {
    const at = sorted.findLastIndex(
      (other) =>
        other.cluster === backup.cluster &&
        (other.revision < backup.revision ||
          (other.revision === backup.revision && isAhead(other, nowMs))),
    );
    sorted.splice(at + 1, 0, backup);
  }
  return sorted;
}

function isAhead({ takenAtMs }: StoredBackup, nowMs: number): boolean {
  return takenAtMs > nowMs + AHEAD_MS_MAX;
}

/** Backups that can be removed. Extra ones have their own rule, so they never take the place of another. */
export function expiredBackups(
  backups: readonly StoredBackup[],
  retention: Retention & { readonly everyMs: number },
  nowMs: number,
): readonly StoredBackup[] {
  const scheduled = backups.filter(({ isExtra }) => !isExtra);
  const proved = backups.filter(({ state }) => state === 'proved');
  const lastScheduledAt = proved.findLastIndex(({ isExtra }) => !isExtra);
  const recent = proved.filter(
    ({ isExtra, takenAtMs }, at) =>
      isExtra && (at > lastScheduledAt || nowMs - takenAtMs < retention.allDays * DAY_MS),
  );
  const stays = recent.slice(-EXTRAS_MAX);
  return [
    ...expiredScheduled(scheduled, retention, nowMs),
    ...proved.filter((backup) => backup.isExtra && !stays.includes(backup)),
    ...failedExtras(backups),
  ];
}

/** Extra backups that were not proved, except for the last few since the last proved backup. */
function failedExtras(backups: readonly StoredBackup[]): readonly StoredBackup[] {
  const since = backups.slice(backups.findLastIndex(({ state }) => state === 'proved') + 1);
  const stays = since.slice(-DAMAGED_MAX);
  return backups.filter(
    (backup) => backup.isExtra && backup.state !== 'proved' && !stays.includes(backup),
  );
}

/**
 * The last proved one always stays. In each day and month, a proved backup is preferred to
 * unproved ones. The last few damaged ones stay until a proved one follows.
 *
 * Age alone removes no proved backup, because the clock may be wrong. Each rule also keeps as many of the newest as it
 * would if backups had never paused.
 */
function expiredScheduled(
  backups: readonly StoredBackup[],
  retention: Retention & { readonly everyMs: number },
  nowMs: number,
): readonly StoredBackup[] {
  const of = (wanted: StoredBackup['state']) => backups.filter(({ state }) => state === wanted);
  const lastProved = of('proved').at(-1);
  const stays = new Set(lastProved === undefined ? [] : [lastProved]);
  const lastOf = (days: number, spanMs: number, span: (backup: StoredBackup) => string) => {
    // The last backup of each period is chosen regardless of its age, so that the choice does not change daily.
    const latest = new Map(
      [...of('unproved'), ...of('proved')].map((backup) => [span(backup), backup]),
    );
    for (const backup of latest.values())
      if (nowMs - backup.takenAtMs < days * DAY_MS) stays.add(backup);
    const count = Math.floor((days * DAY_MS) / Math.max(spanMs, retention.everyMs));
    const past = of('proved').filter((backup) => !isAhead(backup, nowMs));
    const newest = [...new Map(past.map((backup) => [span(backup), backup])).values()].reverse();
    for (const backup of newest.slice(0, count)) stays.add(backup);
  };
  lastOf(retention.allDays, 0, ({ name }) => name);
  lastOf(retention.dailyDays, DAY_MS, ({ takenAtMs }) =>
    new Date(takenAtMs).toISOString().slice(0, 10),
  );
  lastOf(retention.monthlyDays, MONTH_MS, ({ takenAtMs }) =>
    new Date(takenAtMs).toISOString().slice(0, 7),
  );
  const since = backups.slice(lastProved === undefined ? 0 : backups.indexOf(lastProved));
  const damaged = since.filter(({ state }) => state === 'damaged');
  for (const backup of damaged.slice(-DAMAGED_MAX)) stays.add(backup);
  return backups.filter((backup) => !stays.has(backup));
}

/** The last proved backup that is complete, and in which the proof found no damaged record. */
export async function lastWhole(
  storage: BackupStorage,
  files: readonly StoredFile[],
  nowMs: number,
  signal: Cancellation,
): Promise<string | undefined> {
  for (const { name, state } of backupsAmong(files, nowMs).toReversed()) {
    if (state !== 'proved') continue;
    const { undecryptable } = await readNote(storage, proofName(name), signal);
    if (undecryptable !== undefined) continue;
    if ((await firstComplete(storage, files, [name], signal)) !== undefined) return name;
  }
  return undefined;
}

/** Removes expired backups and their notes, and logs each. */
export async function prune(
  storage: BackupStorage,
  options: {
    readonly clusterId: string;
    readonly keep: Retention & { readonly everyMs: number };
    readonly clock: Clock;
    readonly log: Logger;
    /** Whether the cluster has damaged records. The last backup without any then stays, as their only copy. */
    readonly hasDamage?: boolean;
  },
  signal: Cancellation,
): Promise<void> {
  const { clusterId, keep, clock, log } = options;
  const files = await storage.list(namesOf(clusterId), signal);
  const backups = backupsAmong(files, clock.wallMs());
  const whole =
    options.hasDamage === true
      ? await lastWhole(storage, files, clock.wallMs(), signal)
      : undefined;
  const old = expiredBackups(backups, keep, earliestMs(clock)).filter(({ name }) => name !== whole);
  await remove(storage, { files, old, log }, signal);
}

/** Limits the files that failing extra backups leave, because `prune` runs only after a proof. */
export async function pruneFailedExtras(
  storage: BackupStorage,
  {
    clusterId,
    clock,
    log,
  }: { readonly clusterId: string; readonly clock: Clock; readonly log: Logger },
  signal: Cancellation,
): Promise<void> {
  const files = await storage.list(namesOf(clusterId), signal);
  await remove(
    storage,
    { files, old: failedExtras(backupsAmong(files, clock.wallMs())), log },
    signal,
  );
}

interface Removal {
  readonly files: readonly StoredFile[];
  readonly old: readonly StoredBackup[];
  readonly log: Logger;
}

async function remove(
  storage: BackupStorage,
  { files, old, log }: Removal,
  signal: Cancellation,
): Promise<void> {
  const left = new Set(files.map(({ name }) => name));
  for (const { name, state, isExtra } of old) {
    // The backup goes first. A note without its backup is harmless, but a damaged backup without its note would count.
    if (!isExtra) await storage.remove(name, signal);
    else if (!(await removeUnlessLocked(storage, name, signal))) {
      // Extra backups come last, and the later ones would be locked, too.
      log.warn({ backup: name }, 'Cannot remove an extra backup yet; the next backup tries again');
      break;
    }
    left.delete(name);
    log.info({ backup: name, state }, 'Removed an old backup');
    if (state !== 'unproved' && !isExtra)
      await storage.remove(state === 'proved' ? proofName(name) : damageName(name), signal);
  }
  await removeExtraNotes(storage, left, signal);
}

/** Removes the notes of extra backups that are gone. The mark goes last, once the backup has no other file. */
async function removeExtraNotes(
  storage: BackupStorage,
  names: ReadonlySet<string>,
  signal: Cancellation,
): Promise<void> {
  const withPacks = new Set([...names].filter((name) => parsePackName(name)).map(extraName));
  for (const mark of names) {
    const backup = backupOfExtraNote(mark);
    if (backup === undefined || names.has(backup)) continue;
    const notes = [proofName(backup), damageName(backup), mark];
    for (const note of notes.filter((name) => names.has(name) && !withPacks.has(name)))
      if (!(await removeUnlessLocked(storage, note, signal))) return;
  }
}
