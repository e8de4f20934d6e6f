import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import type { Capability } from '../environments/capabilities.ts';
import { backupsFail } from '../evidence/services.ts';
import { control, defineFault, type Injection } from './fault.ts';

const CALL_MS = 20_000;
/** The proof of a backup runs at the lowest priority and competes with everything else on this machine. */
const OUTCOME_WAIT_MS = 180_000;
const AGAIN_MS = 250;

const parameters = z.strictObject({});

const shared = {
  danger: 'mild',
  targets: 'none',
  lasting: true,
  parameters,
  needs: (): readonly Capability[] => ['backups.store'],
} as const;

export const backupStoreAway = defineFault({
  ...shared,
  name: 'backup-store-away',
  summary: 'makes the backup storage unavailable, like a share that is not mounted',
  evidence: backupsFail,
  async inject(injection) {
    const store = control(injection.cluster, 'backups');
    injection.undo('restore the backup storage', () => store.bringBack());
    await store.takeAway();
    injection.note(await waitForOutcome(injection));
  },
});

/** Damages new backups. A restore must then use the last backup that was proved, which is intact. */
export const backupsDamaged = defineFault({
  ...shared,
  name: 'backups-damaged',
  summary: 'changes a byte of each new backup as soon as it lies there',
  evidence: backupsFail,
  async inject(injection) {
    const store = control(injection.cluster, 'backups');
    injection.undo('let backups be as they were written', () => store.spare());
    await store.corrupt();
    const outcome = await waitForOutcome(injection);
    injection.note(`${outcome}; a restore would take ${await store.inspect()}`);
  },
});

/**
 * Waits until the cluster's status reports a failed backup.
 * @returns the reason in the status.
 */
async function waitForOutcome({ cluster, signal }: Injection): Promise<string> {
  const client = await cluster.client();
  try {
    const deadline = cluster.clock.monotonicMs() + OUTCOME_WAIT_MS;
    while (!signal.aborted) {
      const { last } = await client.call('cluster.backups', {}, { timeoutMs: CALL_MS });
      if (last?.result === 'failed') return last.reason;
      if (cluster.clock.monotonicMs() > deadline)
        throw new Error('The status does not report that backups fail');
      await sleep(cluster.clock, AGAIN_MS, signal);
    }
    return 'the run ended before a backup failed';
  } finally {
    await client.close();
  }
}
