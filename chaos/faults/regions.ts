import { z } from 'zod';
import { switchRegion as switchTo } from '../../src/client/index.ts';
import { sleep } from '../../src/lib/index.ts';
import { regionLeads } from '../evidence/members.ts';
import { defineFault } from './fault.ts';

const TAKEN_MS = 60_000;
const AGAIN_MS = 250;

/** Does the same as `strongroom operator switch-region`, and switches back at the heal. */
export const switchRegion = defineFault({
  name: 'switch-region',
  summary: 'lets another region vote and lead, and gives the votes back',
  danger: 'disruptive',
  targets: 'none',
  lasting: true,
  parameters: z.strictObject({ region: z.string().min(1).max(64) }),
  needs: () => ['membership.roles'],
  evidence: regionLeads,
  async inject({ cluster, id, parameters: { region }, undo }) {
    const client = await cluster.client();
    const before = await client.call('cluster.status', {});
    const previousLeader = before.members.find(({ role }) => role === 'leader')?.region;
    if (previousLeader === undefined) throw new Error('No leader to hand over');
    const move = async (to: string) => {
      const deadline = cluster.clock.monotonicMs() + TAKEN_MS;
      for (;;) {
        try {
          return await switchTo(client, to);
        } catch (error) {
          // Another leadership change or fault interfered. A retry is safe, because each step is complete by itself.
          if (cluster.clock.monotonicMs() > deadline) throw error;
          await sleep(cluster.clock, AGAIN_MS);
        }
      }
    };
    undo(`give the votes back to ${previousLeader}`, async () => {
      await move(previousLeader);
      cluster.aftermath?.done(id);
      await client.close();
    });
    cluster.aftermath?.plan(id, `give the votes back to ${previousLeader}`, {
      args: ['operator', 'switch-region', previousLeader],
    });
    await move(region);
  },
});
