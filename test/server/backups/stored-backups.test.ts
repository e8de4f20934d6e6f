import { expect, it } from 'vitest';
import { backupName, parseBackupName } from '../../../src/server/backups/backup-name.ts';
import { expiredBackups, type StoredBackup } from '../../../src/server/backups/stored-backups.ts';

const DAY_MS = 86_400_000;
const keep = { allDays: 1, dailyDays: 31, monthlyDays: 366 };

function backup(day: string, state: StoredBackup['state'] = 'proved'): StoredBackup {
  const name = backupName('0f'.repeat(16), Date.parse(day), 7);
  const parsed = parseBackupName(name);
  if (parsed === undefined) throw new Error(`${name} is no name of a backup`);
  return { ...parsed, bytes: 1, state };
}

const daysOf = (backups: readonly StoredBackup[]) =>
  backups.map(({ takenAtMs }) => new Date(takenAtMs).toISOString().slice(0, 13));

it('retention keeps all backups for a day, the last of each day for a month, and the last of each month for a year', () => {
  const startMs = Date.parse('2025-01-01T00:30:00Z');
  const endMs = Date.parse('2026-06-15T12:31:00Z');
  let stored: readonly StoredBackup[] = [];
  // As in practice: one every six hours, and the old ones are deleted each time.
  for (let ms = startMs; ms < endMs; ms += DAY_MS / 4) {
    stored = [...stored, backup(new Date(ms).toISOString())];
    const gone = expiredBackups(stored, keep, ms);
    stored = stored.filter((one) => !gone.includes(one));
  }
  const found = daysOf(stored);
  expect(found.slice(0, 3)).toEqual(['2025-06-30T18', '2025-07-31T18', '2025-08-31T18']);
  expect(found.filter((day) => day.startsWith('2025'))).toHaveLength(7);
  expect(found.filter((day) => day.startsWith('2026-06-14'))).toEqual(['2026-06-14T18']);
  expect(found.filter((day) => day.startsWith('2026-06-15'))).toHaveLength(3);
  expect(found.filter((day) => day.startsWith('2026-05'))).toHaveLength(17);
});

it('retention never removes the last proved backup, or an untested one in favour of a failed one', () => {
  const nowMs = Date.parse('2030-01-10T12:00:00Z');
  const backups = [
    backup('2020-01-01T00:00:00Z'),
    backup('2020-02-01T00:00:00Z'),
    backup('2030-01-08T01:00:00Z', 'unproved'),
    backup('2030-01-08T02:00:00Z', 'unproved'),
    backup('2030-01-08T03:00:00Z', 'damaged'),
    backup('2030-01-08T04:00:00Z', 'damaged'),
    backup('2030-01-08T05:00:00Z', 'damaged'),
  ];
  expect(daysOf(expiredBackups(backups, keep, nowMs))).toEqual([
    '2020-01-01T00',
    '2030-01-08T01',
    '2030-01-08T03',
  ]);
  const better = [...backups, backup('2030-01-08T06:00:00Z')];
  expect(
    daysOf(better.filter((one) => !expiredBackups(better, keep, nowMs).includes(one))),
  ).toEqual(['2030-01-08T06']);
});
