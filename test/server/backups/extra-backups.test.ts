import { expect, it, vi } from 'vitest';
import { systemKey } from '../../../src/barrier/index.ts';
import { CancelSource, systemClock } from '../../../src/lib/index.ts';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { proofName } from '../../../src/server/backups/backup-name.ts';
import { readBackup } from '../../../src/server/backups/incremental/read-backup.ts';
import { verifySnapshotFile } from '../../../src/server/backups/snapshots/snapshot-file.ts';
import { once } from '../../../src/server/backups/storage/backup-storage.ts';
import { storageFailed } from '../../../src/server/backups/storage/storage-failure.ts';
import {
  backupsAmong,
  prune,
  pruneFailedExtras,
} from '../../../src/server/backups/stored-backups.ts';
import { CLUSTER_ID } from '../../harness/seal.ts';
import { backedUpState } from './fixture.ts';

it.each([
  { incremental: false, isProved: true, left: 6 },
  { incremental: true, isProved: true, left: 6 },
  { incremental: true, isProved: false, left: 4 },
])(
  'extra backups leave few files, and push out no scheduled one: %o',
  async ({ incremental, isProved, left }) => {
    await using state = await backedUpState(20);
    const { depot } = state;
    const signal = new CancelSource();
    let nowMs = Date.UTC(2026, 0, 1);
    const clock = { ...systemClock, wallMs: () => nowMs };
    const keep = { allDays: 0, dailyDays: 31, monthlyDays: 0, everyMs: 86_400_000 };
    const options = { clusterId: CLUSTER_ID, keep, clock, log: quietLogger };
    const take = async (isExtra: boolean) => {
      nowMs += 120_000;
      state.put(systemKey(`key-${nowMs}`), Uint8Array.of(1));
      await pruneFailedExtras(depot, options, signal);
      const { name } = await state.take({ incremental, clock, isExtra });
      if (isExtra && !isProved) return name;
      await depot.write(proofName(name), once('{}'), signal);
      await prune(depot, options, signal);
      return name;
    };
    const scheduled = await take(false);
    const locked = vi
      .spyOn(depot, 'remove')
      .mockRejectedValue(storageFailed('remove a backup', 'it is locked'));
    for (let count = 0; count < 10; count++) await take(true);
    locked.mockRestore();
    for (let count = 0; count < 15; count++) await take(true);
    const files = await depot.list('', signal);
    const names = backupsAmong(files, nowMs).map(({ name }) => name);
    expect(names).toHaveLength(left);
    expect(names[0]).toBe(scheduled);
    expect(files.length).toBeLessThan(35);
    for (const name of names) await verifySnapshotFile(readBackup(depot, name, signal));

    nowMs += keep.everyMs;
    const next = await take(false);
    expect(backupsAmong(await depot.list('', signal), nowMs).map(({ name }) => name)).toEqual([
      scheduled,
      next,
    ]);
  },
);
