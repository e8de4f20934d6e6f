import { expect, it } from 'vitest';
import { type Clock, StrongroomError, systemClock } from '../../../src/lib/index.ts';
import type { CeremonyEnvironment } from '../../../src/seal/ceremony/index.ts';
import { secureBackup } from '../../../src/seal/ceremony/secure-backup.ts';
import { tableOf } from '../../harness/ceremony.ts';

/** @param status the response about backups; undefined if the token may not see it. */
async function waitFor(backupAtMs: number, status?: { isConfigured: boolean }) {
  let nowMs = 0;
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => nowMs,
    after(_, task) {
      nowMs += 30_000;
      return systemClock.after(0, task);
    },
  };
  const call = async (operation: string) => {
    if (operation === 'recovery.begin')
      return { sealInBackup: nowMs < backupAtMs ? 'previous' : 'present' };
    if (status === undefined)
      throw new StrongroomError('auth.permission-denied', 'Permission denied');
    return status;
  };
  const environment = { call } as unknown as CeremonyEnvironment;
  const exception = await secureBackup({
    environment,
    table: tableOf([], {}, 'we know'),
    clock,
    token: undefined,
  });
  return { nowMs, reason: exception?.reason };
}

it("a ceremony whose token has no rights for backups waits for the cluster's own", async () => {
  expect(await waitFor(120_000)).toEqual({ nowMs: 120_000 });
  await expect(waitFor(Infinity)).rejects.toMatchObject({ code: 'ceremony.stopped' });
});

it('a signed reason replaces the backup only if backups were turned off', async () => {
  expect(await waitFor(Infinity, { isConfigured: false })).toMatchObject({ reason: 'we know' });
  await expect(waitFor(Infinity, { isConfigured: true })).rejects.toMatchObject({
    code: 'ceremony.stopped',
  });
});
