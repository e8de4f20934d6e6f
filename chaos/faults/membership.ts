import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import type { Cluster } from '../environments/environment.ts';
import { extraMember, votesLost } from '../evidence/members.ts';
import { duration } from '../scenario/units.ts';
import { control, defineFault } from './fault.ts';

/** Repeatedly adds a member and removes it after a while. */
export const membershipChurn = defineFault({
  name: 'membership-churn',
  summary: 'adds a member and removes it, again and again',
  danger: 'disruptive',
  targets: 'none',
  lasting: true,
  parameters: z.strictObject({
    kind: z.enum(['voter', 'replica']).default('voter'),
    region: z.string().max(64).default('local'),
    stays: duration().default(1_000),
  }),
  needs: () => ['membership.change'],
  evidence: extraMember,
  async inject({ cluster, parameters, undo }) {
    const membership = control(cluster, 'membership');
    const over = new AbortController();
    let added: string | undefined;
    let churning = Promise.resolve();
    undo('remove the member that was added', async () => {
      over.abort();
      await churning;
      if (added !== undefined) await membership.remove(added);
    });
    added = await membership.add(parameters.kind, parameters.region);
    const churn = async () => {
      while (!over.signal.aborted) {
        await sleep(cluster.clock, parameters.stays, over.signal);
        if (added !== undefined) await membership.remove(added);
        added = undefined;
        if (!over.signal.aborted) added = await membership.add(parameters.kind, parameters.region);
      }
    };
    // Another fault may prevent a change, so the heal removes the member that is left.
    churning = churn().catch(() => undefined);
  },
});

/** Changes roles without a new machine: a voter becomes a learner for a while. */
export const demote = defineFault({
  name: 'demote',
  summary: 'makes voters learners, and voters again',
  danger: 'disruptive',
  targets: 'nodes',
  lasting: true,
  parameters: z.strictObject({}),
  needs: () => ['membership.roles'],
  evidence: votesLost,
  async inject({ cluster, id, nodes, undo }) {
    const client = await cluster.client();
    const { members } = await client.call('cluster.status', {}, { timeoutMs: CHANGE_MS });
    const ids = members.filter((one) => nodes.includes(one.name)).map((one) => one.node);
    const changed = new Set<number>();
    undo('make them voters again', async () => {
      for (const node of changed) {
        await untilAccepted(cluster, () =>
          client.call('cluster.promote', { node }, { timeoutMs: CHANGE_MS }),
        );
        changed.delete(node);
        cluster.aftermath?.done(`${id} ${node}`);
      }
      await client.close();
    });
    for (const node of ids) {
      changed.add(node);
      cluster.aftermath?.plan(`${id} ${node}`, `make node ${node} a voter again`, {
        args: ['operator', 'members', 'promote', String(node)],
        unless: 'cluster.change-refused',
      });
      await client.call('cluster.demote', { node }, { timeoutMs: CHANGE_MS });
    }
  },
});

const CHANGE_MS = 10_000;
const TAKEN_MS = 60_000;
const AGAIN_MS = 250;

/** Retries until the change is accepted, because a learner has to catch up first, and other faults may interfere. */
export async function untilAccepted(
  cluster: Cluster,
  change: () => Promise<unknown>,
): Promise<void> {
  const deadline = cluster.clock.monotonicMs() + TAKEN_MS;
  for (;;) {
    try {
      await change();
      return;
    } catch (error) {
      if (cluster.clock.monotonicMs() > deadline) throw error;
      await sleep(cluster.clock, AGAIN_MS);
    }
  }
}
