import { z } from 'zod';
import { membersWrittenOff } from '../evidence/members.ts';
import { control, defineFault } from './fault.ts';

/**
 * The machines and their disks are lost for good, and the operator lets the remaining nodes continue. Later, new
 * machines take the names of the lost ones.
 */
export const loseForGood = defineFault({
  name: 'lose-for-good',
  summary: 'ends a majority for good, has one that is left go on, and later brings new machines',
  danger: 'destructive',
  targets: 'nodes',
  lasting: true,
  parameters: z.strictObject({}),
  needs: () => ['process.kill', 'disk.bytes', 'membership.recover'],
  evidence: membersWrittenOff,
  async inject({ cluster, nodes, undo }) {
    const processes = control(cluster, 'process');
    const disks = control(cluster, 'disk');
    const membership = control(cluster, 'membership');
    const replaced = new Set<string>();
    for (const node of nodes) {
      undo(`bring a new machine for ${node}`, async () => {
        if (replaced.has(node)) return;
        await processes.kill(node);
        await disks.replace(node);
        replaced.add(node);
      });
    }
    await Promise.all(nodes.map((node) => processes.kill(node)));
    await membership.recover?.(nodes);
  },
});
