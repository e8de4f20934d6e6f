import { expect, it } from 'vitest';
import { systemKey } from '../../../../src/barrier/index.ts';
import { CancelSource } from '../../../../src/lib/index.ts';
import { backupName, proofName } from '../../../../src/server/backups/backup-name.ts';
import { prove } from '../../../../src/server/backups/prove.ts';
import { fileOf } from '../../../../src/server/backups/snapshots/snapshot-file.ts';
import { snapshotHeader } from '../../../../src/server/backups/snapshots/snapshot-header.ts';
import { once } from '../../../../src/server/backups/storage/backup-storage.ts';
import {
  RESTORED_RECORD,
  RESTORING_RECORD,
} from '../../../../src/server/cluster/records/system-records.ts';
import { checkedSnapshot, describeSnapshot, findBackup } from '../../../../src/server/index.ts';
import { CLUSTER_ID } from '../../../harness/seal.ts';
import { backedUpState } from '../fixture.ts';

const signal = new CancelSource();
const REFUSAL = 'taken during a restore';

it.each([false, true])(
  'no backup is taken during a restore (incremental: %s)',
  async (incremental) => {
    await using state = await backedUpState(3);
    state.put(systemKey(RESTORING_RECORD), Uint8Array.of(1));
    await expect(state.take({ incremental })).rejects.toThrow(REFUSAL);
    expect(await state.depot.list('', signal)).toEqual([]);
  },
);

it('half of a restore is refused and skipped, although an earlier release has verified it', async () => {
  await using state = await backedUpState(3);
  const { depot } = state;
  state.put(systemKey(RESTORED_RECORD), Uint8Array.of(1));
  const good = await state.take();
  state.put(systemKey(RESTORING_RECORD), Uint8Array.of(1));
  await using source = await state.store.openSnapshot();
  const name = backupName(CLUSTER_ID, Date.now(), source.meta.index);
  const header = Buffer.from(JSON.stringify(snapshotHeader(CLUSTER_ID, Date.now(), source.meta)));
  await depot.write(name, fileOf(header, source.chunks()), signal);
  for (const backup of [good.name, name]) await depot.write(proofName(backup), once('{}'), signal);

  const file = () => depot.read(name, signal);
  await expect(describeSnapshot(file())).rejects.toThrow(REFUSAL);
  await expect(depot.write('copy', checkedSnapshot(file()), signal)).rejects.toThrow(REFUSAL);
  expect(await prove({ ...good, name }, signal)).toEqual({
    kind: 'damaged',
    reason: expect.stringContaining(REFUSAL),
  });
  const warnings: string[] = [];
  const found = await findBackup(depot.address, {}, signal, (warning) => warnings.push(warning));
  expect(found.name).toBe(good.name);
  expect(warnings).toEqual([expect.stringContaining(`Skipped ${name}`)]);
});
