import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import type { DiskControl } from '../environments/fault-controls.ts';
import { damageNoticed } from '../evidence/disks.ts';
import { membersReplaced } from '../evidence/members.ts';
import { duration, formatDuration } from '../scenario/units.ts';
import { control, defineFault, type Injection, repeatUntilSeen } from './fault.ts';
import { untilHealthy } from './healthy.ts';

const destructive = { danger: 'destructive', targets: 'nodes' } as const;
const needs = () => ['process.kill', 'disk.bytes'] as const;
const part = z.enum(['log', 'state']).default('log');

/**
 * Kills the nodes, damages their disks, and starts them. A node that refuses its disk stays down until the heal, which
 * restores the disk as it was when the node was killed. A node that continued has written more since then and keeps its
 * disk, because a rollback would be another fault.
 */
async function damage(
  injection: Injection,
  harm: (disk: DiskControl, node: string) => Promise<string>,
): Promise<void> {
  const { cluster, nodes, id, undo } = injection;
  const disk = control(cluster, 'disk');
  const processes = control(cluster, 'process');
  for (const node of nodes) {
    const stage = { isDamaged: false, hasStarted: false };
    undo(`give ${node} its disk back`, async () => {
      // The disk is restored only if it was damaged and the node has not started since.
      if (stage.isDamaged && !stage.hasStarted) {
        await processes.kill(node);
        await disk.restoreDisk(node, id);
      }
      await processes.start(node);
      stage.hasStarted = true;
      await disk.forget(node, id);
    });
    await processes.kill(node);
    await disk.copyDisk(node, id);
    stage.isDamaged = true;
    injection.note(await harm(disk, node));
    stage.hasStarted = await processes.start(node).then(
      () => true,
      () => false,
    );
  }
}

/** Damage can hit bytes that a node never reads again. Each attempt has its own copy of the disk. */
function damageUntilSeen(injection: Injection, harm: Parameters<typeof damage>[1]): Promise<void> {
  let attempt = 0;
  return repeatUntilSeen(injection, () =>
    damage({ ...injection, id: `${injection.id}-${++attempt}` }, harm),
  );
}

const BITS_MAX = 10_000;

export const flipBits = defineFault({
  ...destructive,
  name: 'flip-bits',
  summary: 'flips bits on the disks of nodes, which may refuse them until the heal',
  lasting: true,
  parameters: z.strictObject({ part, bits: z.int().min(1).max(BITS_MAX).default(1) }),
  needs,
  evidence: damageNoticed,
  inject: (injection) =>
    damageUntilSeen(injection, (disk, node) =>
      disk.flipBits(node, injection.parameters.part, injection.parameters.bits, injection.random),
    ),
});

const TAIL_MAX = 64 * 1024 * 1024;

export const cutTail = defineFault({
  ...destructive,
  name: 'truncate-tail',
  summary: 'cuts the last bytes off the newest file of nodes, as a torn write does',
  lasting: true,
  parameters: z.strictObject({ part, bytes: z.int().min(1).max(TAIL_MAX) }),
  needs,
  evidence: damageNoticed,
  inject: (injection) =>
    damageUntilSeen(injection, (disk, node) =>
      disk.cutTail(node, injection.parameters.part, injection.parameters.bytes),
    ),
});

export const rollBackDisk = defineFault({
  ...destructive,
  name: 'roll-back-disk',
  summary: 'gives nodes the disks that they had a while ago, as an old copy of a machine does',
  lasting: true,
  parameters: z.strictObject({ by: duration() }),
  needs,
  evidence: damageNoticed,
  async inject(injection) {
    const { cluster, nodes, id, parameters, signal, undo } = injection;
    const disk = control(cluster, 'disk');
    const processes = control(cluster, 'process');
    const old = `${id}-old`;
    for (const node of nodes) {
      undo(`start ${node}`, async () => {
        await processes.start(node);
        await disk.forget(node, old);
      });
      await processes.kill(node);
      await disk.copyDisk(node, old);
      await processes.start(node);
    }
    await untilHealthy(injection, nodes);
    await sleep(cluster.clock, parameters.by, signal);
    if (signal.aborted) return;
    await damage(injection, async (_, node) => {
      await disk.restoreDisk(node, old);
      return `${node} has the disk of ${formatDuration(parameters.by)} ago`;
    });
  },
});

export const replaceDisk = defineFault({
  ...destructive,
  name: 'replace-disk',
  summary: 'gives nodes empty disks; they join again in place of what they were',
  lasting: false,
  parameters: z.strictObject({}),
  needs,
  evidence: membersReplaced,
  async inject(injection) {
    const { cluster, nodes, undo } = injection;
    const disk = control(cluster, 'disk');
    const processes = control(cluster, 'process');
    for (const node of nodes) {
      undo(`start ${node}`, () => processes.start(node));
      await processes.kill(node);
      await disk.replace(node);
      await untilHealthy(injection, [node]);
    }
  },
});
