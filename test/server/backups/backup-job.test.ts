import { expect, it } from 'vitest';
import { systemKey } from '../../../src/barrier/index.ts';
import { CancelSource } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { BackupJob, type BackupJobOptions } from '../../../src/server/backups/backup-job.ts';
import {
  BACKUP_RECORD,
  type BackupOutcome,
  encodeBackupState,
} from '../../../src/server/cluster/records/backup-record.ts';
import { SystemRecords } from '../../../src/server/cluster/records/system-records.ts';
import { ManualClock } from '../../harness/manual-clock.ts';
import { CLUSTER_ID } from '../../harness/seal.ts';
import { backedUpState } from './fixture.ts';

/** Gives the first turn to a follower that has not applied it yet. @param onWait runs whenever it waits for that. */
async function backUpBehind(
  state: Awaited<ReturnType<typeof backedUpState>>,
  onWait: (clock: ManualClock) => void,
) {
  const clock = new ManualClock();
  const after = clock.after.bind(clock);
  clock.after = (delayMs, callback) => {
    if (delayMs >= 1_000) return { cancel() {} };
    onWait(clock);
    return after(0, callback);
  };
  let outcome: BackupOutcome | undefined;
  const config = { to: state.depot.address, everyMs: 3_600_000, keep: {} };
  await new BackupJob({
    config: config as BackupJobOptions['config'],
    dataDir: state.folder,
    clusterId: CLUSTER_ID,
    version: 'test',
    recordsPerSecondMax: Number.POSITIVE_INFINITY,
    store: state.store,
    records: new SystemRecords(state.store, () => expect.unreachable()),
    root: state.root,
    opensSealWrapped: () => false,
    callLeader(request) {
      if (request.kind === 'backup-end') outcome = request.outcome;
      return Promise.resolve({ turn: 1 });
    },
    clock,
    log: quietLogger,
    metrics: quietMetrics,
  }).check(new CancelSource());
  return outcome;
}

it('a follower that is behind backs up what was written before its turn began', async () => {
  await using state = await backedUpState(1);
  const before = state.store.revision;
  const outcome = await backUpBehind(state, () => {
    if (state.store.revision === before)
      state.put(systemKey(BACKUP_RECORD), encodeBackupState({ turns: 1, failures: 0 }));
  });
  expect(outcome).toMatchObject({ result: 'proved', revision: before + 1 });
});

it('a follower that stays behind gives its turn back, and says why', async () => {
  await using state = await backedUpState(1);
  const outcome = await backUpBehind(state, (clock) => {
    clock.nowMs += 10_000;
  });
  expect(outcome).toMatchObject({ result: 'failed', reason: 'Its node is behind the leader' });
});
