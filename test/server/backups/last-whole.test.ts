import { expect, it } from 'vitest';
import { CancelSource, systemClock } from '../../../src/lib/index.ts';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { proofName } from '../../../src/server/backups/backup-name.ts';
import { once } from '../../../src/server/backups/storage/backup-storage.ts';
import { backupsAmong, prune } from '../../../src/server/backups/stored-backups.ts';
import { CLUSTER_ID } from '../../harness/seal.ts';
import { backedUpState } from './fixture.ts';

it('the last backup without damaged records is retained as long as the cluster has any', async () => {
  await using state = await backedUpState(1);
  const signal = new CancelSource();
  const keep = { allDays: 0, dailyDays: 0, monthlyDays: 0, everyMs: 1 };
  const backUp = async (hasDamage: boolean) => {
    state.put(Uint8Array.of(0x20), Uint8Array.of(1));
    const { name } = await state.take();
    await state.depot.write(
      proofName(name),
      once(hasDamage ? '{"undecryptable":1}' : '{}'),
      signal,
    );
    await prune(
      state.depot,
      { clusterId: CLUSTER_ID, keep, clock: systemClock, log: quietLogger, hasDamage },
      signal,
    );
    return name;
  };
  const stored = async () =>
    backupsAmong(await state.depot.list('', signal), Date.now()).map(({ name }) => name);
  const whole = await backUp(false);
  await backUp(true);
  const latest = await backUp(true);
  expect(await stored()).toEqual([whole, latest]);
  const repaired = await backUp(false);
  expect(await stored()).toEqual([repaired]);
});
