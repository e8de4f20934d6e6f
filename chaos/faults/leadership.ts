import { z } from 'zod';
import { hasCode } from '../../src/lib/index.ts';
import type { VaultClient } from '../environments/environment.ts';
import { newLeader } from '../evidence/nodes.ts';
import { defineFault } from './fault.ts';

/** The leader itself may wait for its followers' reports, and then for two election timeouts. */
const TRANSFER_MS = 20_000;
const ATTEMPTS_MAX = 3;

/** Asks the leader to hand over, as an operator would before maintenance. */
export const transferLeadership = defineFault({
  name: 'transfer-leadership',
  summary: 'lets the leader hand leadership to another voter',
  danger: 'mild',
  targets: 'none',
  lasting: false,
  parameters: z.strictObject({}),
  needs: () => ['cluster.admin'],
  evidence: newLeader,
  async inject({ cluster, leader }) {
    if (leader === undefined) throw new Error('No leader to hand over');
    const client = await cluster.client({ prefer: leader });
    try {
      await stepDown(client);
    } finally {
      await client.close();
    }
  },
});

/** A busy voter may miss the election timeout, which ends the transfer. An operator would then try again. */
async function stepDown(client: VaultClient): Promise<void> {
  for (let attempt = 1; ; attempt++)
    try {
      await client.call('cluster.stepDown', { node: 0 }, { timeoutMs: TRANSFER_MS });
      return;
    } catch (error) {
      // A refusal names no target.
      const isLate = hasCode(error, 'raft.transfer-failed') && 'target' in error.details;
      if (!isLate || attempt === ATTEMPTS_MAX) throw error;
    }
}
