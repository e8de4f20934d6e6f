import { expect, it } from 'vitest';
import { systemClock } from '../../../src/lib/index.ts';
import { SEAL_WRAP_RECORD } from '../../../src/seal/index.ts';
import { BackupTurns, TURN_LOST_MS } from '../../../src/server/backups/backup-turns.ts';
import { requestBackup } from '../../../src/server/backups/request-backup.ts';
import {
  BACKUP_RECORD,
  type BackupOutcome,
  decodeBackupState,
} from '../../../src/server/cluster/records/backup-record.ts';
import {
  RESTORED_RECORD,
  RESTORING_RECORD,
  SystemRecords,
} from '../../../src/server/cluster/records/system-records.ts';
import { NEW_KEY_RECORD } from '../../../src/vault/index.ts';
import { commit, open, tempDirectory } from '../../store/harness.ts';

const HOUR_MS = 3_600_000;
const EVERY_MS = 24 * HOUR_MS;

async function cluster() {
  const directory = await tempDirectory();
  const store = await open(directory.path);
  const records = new SystemRecords(store, (transaction) =>
    Promise.resolve(commit(store, transaction)),
  );
  const time = { nowMs: 1_700_000_000_000 };
  const clock = { ...systemClock, wallMs: () => time.nowMs, monotonicMs: () => time.nowMs };
  const leader = (self: number, members = 3) =>
    new BackupTurns({ records, isLeader: () => true, self, members: () => members, clock });
  const outcome = (result: BackupOutcome['result']) => ({
    result,
    reason: '',
    name: 'a',
    takenAtMs: time.nowMs,
    revision: store.revision,
    records: 1,
    bytes: 1,
  });
  return {
    leader,
    records,
    time,
    outcome,
    set: (name: string, value?: Uint8Array) =>
      records.update(new Map([[name, value]]), AbortSignal.timeout(10_000)),
    state: () => decodeBackupState(records.get(BACKUP_RECORD)?.value),
    async [Symbol.asyncDispose]() {
      await store[Symbol.asyncDispose]();
      await directory[Symbol.asyncDispose]();
    },
  };
}

it('only one node makes a backup at a time, whoever leads, until it is done or gone', async () => {
  await using made = await cluster();
  const { leader, time, outcome, state } = made;
  const first = leader(1);
  const asked = await Promise.all([first.begin(2, EVERY_MS), first.begin(3, EVERY_MS)]);
  expect(asked.filter((turn) => turn > 0)).toHaveLength(1);
  const holder = state().turn?.node ?? 0;
  const other = holder === 2 ? 3 : 2;

  // From now on, another node leads. It has not heard from the holder yet, but that doesn't mean that the
  // holder is gone.
  const second = leader(other);
  time.nowMs += HOUR_MS;
  expect(await second.begin(1, EVERY_MS)).toBe(0);
  time.nowMs += TURN_LOST_MS - 1;
  expect(second.beat(holder, 1)).toBe(true);
  expect(second.beat(other, 1)).toBe(false);
  time.nowMs += TURN_LOST_MS - 1;
  expect(await second.begin(1, EVERY_MS)).toBe(0);
  time.nowMs += 1;
  expect(await second.begin(1, EVERY_MS)).toBe(2);

  // A node that was considered dead is notified, and can't report results for the new holder.
  expect(second.beat(holder, 1)).toBe(false);
  expect(await second.end(holder, 1, outcome('proved'))).toBe(false);
  expect(state().proved).toBeUndefined();
  expect(await second.end(1, 2, outcome('proved'))).toBe(true);
  expect(state()).toMatchObject({ proved: { node: 1 }, failures: 0 });
  expect(await second.begin(1, EVERY_MS)).toBe(0);
  time.nowMs += EVERY_MS;
  expect(await second.begin(1, EVERY_MS)).toBe(3);
});

it('a requested backup is due at once, or after the one that is running', async () => {
  await using made = await cluster();
  const { leader, outcome, records } = made;
  const turns = leader(1);
  const first = await turns.begin(2, EVERY_MS);
  await requestBackup(records);
  expect(await turns.begin(3, EVERY_MS)).toBe(0);
  await turns.end(2, first, outcome('proved'));
  const second = await turns.begin(3, EVERY_MS);
  expect(second).toBe(2);
  await turns.end(3, second, outcome('proved'));
  expect(await turns.begin(3, EVERY_MS)).toBe(0);
  await requestBackup(records);
  expect(await turns.begin(3, EVERY_MS)).toBe(3);
});

it.each([-HOUR_MS, 0, HOUR_MS])(
  'a requested backup is told from the running one if their node is %i ms ahead of the leader',
  async (aheadMs) => {
    await using made = await cluster();
    const { leader, outcome, records, state, time } = made;
    const turns = leader(1);
    const running = await turns.begin(2, EVERY_MS);
    const attempt = await requestBackup(records);
    const taken = () => ({ ...outcome('proved'), takenAtMs: time.nowMs + aheadMs });
    const isDone = () => (state().last?.attempt ?? 0) >= attempt;
    await turns.end(2, running, taken());
    expect(isDone()).toBe(false);
    await turns.end(2, await turns.begin(2, EVERY_MS), taken());
    expect(isDone()).toBe(true);
  },
);

it('the leader leaves backups to the other nodes, unless none takes them on', async () => {
  await using made = await cluster();
  const { leader, time } = made;
  const turns = leader(1);
  expect(await turns.begin(1, EVERY_MS)).toBe(0);
  time.nowMs += 60_000;
  expect(await turns.begin(1, EVERY_MS)).toBe(1);
  await using alone = await cluster();
  expect(await alone.leader(1, 1).begin(1, EVERY_MS)).toBe(1);
});

it('a failed backup is retried with growing pauses, and does not hide the last proved one', async () => {
  await using made = await cluster();
  const { leader, time, outcome, state } = made;
  const turns = leader(1);
  expect(await turns.end(2, await turns.begin(2, EVERY_MS), outcome('proved'))).toBe(true);
  time.nowMs += EVERY_MS;
  const waits: number[] = [];
  for (let tries = 0; tries < 12; tries++) {
    const startMs = time.nowMs;
    let turn = await turns.begin(2, EVERY_MS);
    for (; turn === 0; turn = await turns.begin(2, EVERY_MS)) time.nowMs += 60_000;
    waits.push((time.nowMs - startMs) / 60_000);
    await turns.end(2, turn, outcome('failed'));
  }
  expect(waits.slice(0, 5)).toEqual([0, 1, 2, 4, 8]);
  expect(Math.max(...waits)).toBeLessThanOrEqual(EVERY_MS / 60_000);
  expect(state()).toMatchObject({ proved: { result: 'proved' }, last: { result: 'failed' } });
});

it('a storm of keys causes a backup every two minutes under any leader, and does not shift the schedule', async () => {
  await using made = await cluster();
  const { leader, time, outcome, set } = made;
  const minutes = { scheduled: [] as number[], extra: [] as number[] };
  for (let minute = 0; minute <= 30; minute++, time.nowMs += 60_000) {
    const turns = leader(1);
    const turn = await turns.begin(2, 15 * 60_000);
    const taken = outcome('proved');
    // The last key is created during a backup, which therefore lacks it.
    if (minute <= 6) await set(NEW_KEY_RECORD, Uint8Array.of(1));
    if (turn === 0) continue;
    minutes[turns.isExtra ? 'extra' : 'scheduled'].push(minute);
    await turns.end(2, turn, taken);
  }
  expect(minutes).toEqual({ scheduled: [0, 15, 30], extra: [2, 4, 6, 8] });
});

it('an import into a young cluster is in a backup after two minutes, and later changes wait for the schedule', async () => {
  await using made = await cluster();
  const { leader, time, outcome, set } = made;
  const turns = leader(1);
  const beginAfter = async (changes: number, ms: number) => {
    for (let at = 0; at < changes; at++) await set('imported', Uint8Array.of(at));
    time.nowMs += ms;
    return turns.begin(2, EVERY_MS);
  };
  await turns.end(2, await beginAfter(0, 0), outcome('proved'));
  expect(await beginAfter(200, 60_000)).toBe(0);
  const turn = await beginAfter(0, 60_000);
  expect(turns.isExtra).toBe(true);
  await turns.end(2, turn, outcome('proved'));
  expect(await beginAfter(150, HOUR_MS)).toBe(0);
});

it.each([NEW_KEY_RECORD, RESTORED_RECORD, SEAL_WRAP_RECORD])(
  'a backup stays due after a change of %s, until one is proved',
  async (record) => {
    await using made = await cluster();
    const { leader, time, outcome, set } = made;
    const turns = leader(1);
    const beginAfter = (ms: number) => {
      time.nowMs += ms;
      return turns.begin(2, EVERY_MS);
    };
    await turns.end(2, await beginAfter(0), outcome('proved'));
    await set(record, Uint8Array.of(1));
    await set(RESTORING_RECORD, Uint8Array.of(1));
    expect(await beginAfter(HOUR_MS)).toBe(0);
    await set(RESTORING_RECORD);
    expect(await turns.end(2, await beginAfter(0), outcome('unproved'))).toBe(true);
    // The clock is set back, and then the node with the turn dies.
    expect(await beginAfter(-HOUR_MS)).toBeGreaterThan(0);
    const turn = await beginAfter(TURN_LOST_MS);
    expect(turns.isExtra).toBe(true);
    expect(await turns.end(2, turn, outcome('proved'))).toBe(true);
    expect(await beginAfter(HOUR_MS)).toBe(0);
  },
);
