import { z } from 'zod';
import { spaceShort, syncsFail, syncsSlow } from '../evidence/disks.ts';
import { duration } from '../scenario/units.ts';
import { control, defineFault } from './fault.ts';

const disks = { targets: 'nodes', lasting: true } as const;
const FREE_MAX = 1024 ** 3;

export const diskFull = defineFault({
  ...disks,
  name: 'disk-full',
  summary: 'leaves nodes no space on their disks',
  danger: 'disruptive',
  parameters: z.strictObject({
    /** Remaining free bytes. */
    free: z.int().min(0).max(FREE_MAX).default(0),
  }),
  needs: () => ['disk.full'],
  evidence: spaceShort,
  async inject({ cluster, id, nodes, parameters, undo }) {
    const disk = control(cluster, 'disk');
    const processes = control(cluster, 'process');
    // A node exits if it cannot write. Undo steps run in reverse, so the space is freed before the nodes start.
    for (const node of nodes) undo(`start ${node}`, () => processes.start(node));
    undo('give the disks their space back', () => disk.unlimit(id));
    await disk.limit(id, nodes, parameters.free);
  },
});

export const failedSync = defineFault({
  ...disks,
  name: 'fsync-fails',
  summary: 'lets every fsync of nodes fail, after which they cannot trust their disks',
  danger: 'disruptive',
  parameters: z.strictObject({}),
  needs: () => ['disk.sync', 'process.kill'],
  evidence: syncsFail,
  async inject({ cluster, id, nodes, undo }) {
    const disk = control(cluster, 'disk');
    const processes = control(cluster, 'process');
    for (const node of nodes) undo(`start ${node}`, () => processes.start(node));
    undo('let fsync work', () => disk.removeSyncLayer(id));
    await disk.addSyncLayer(id, nodes, { fails: true });
  },
});

export const slowSync = defineFault({
  ...disks,
  name: 'fsync-slow',
  summary: 'lets every fsync of nodes take longer',
  danger: 'mild',
  parameters: z.strictObject({ by: duration() }),
  needs: () => ['disk.sync'],
  evidence: syncsSlow,
  async inject({ cluster, id, nodes, parameters, undo }) {
    const disk = control(cluster, 'disk');
    undo('let fsync be quick', () => disk.removeSyncLayer(id));
    await disk.addSyncLayer(id, nodes, { delayMs: parameters.by });
  },
});
