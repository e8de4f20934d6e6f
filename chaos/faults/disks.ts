import { z } from 'zod';
import { duration } from '../scenario/units.ts';
import { control, defineFault } from './fault.ts';

/** Matches the log of a node that exits because it cannot store data durably. */
const ended = /disk-failed|Raft stopped on this node|ENOSPC|EIO/;
/** Also matches the log of a node that stops accepting data before its disk is full. */
const full = new RegExp(`${ended.source}|The disk is nearly full`);
const disks = { targets: 'nodes', lasting: true } as const;
const FREE_MAX = 1024 ** 3;

export const diskFull = defineFault({
  ...disks,
  name: 'disk-full',
  felt: full,
  summary: 'leaves nodes no space on their disks',
  danger: 'disruptive',
  parameters: z.strictObject({
    /** Remaining free bytes. */
    free: z.int().min(0).max(FREE_MAX).default(0),
  }),
  needs: () => ['disk.full'],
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
  felt: ended,
  summary: 'lets every fsync of nodes fail, after which they cannot trust their disks',
  danger: 'disruptive',
  parameters: z.strictObject({}),
  needs: () => ['disk.sync', 'process.kill'],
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
  async inject({ cluster, id, nodes, parameters, undo }) {
    const disk = control(cluster, 'disk');
    undo('let fsync be quick', () => disk.removeSyncLayer(id));
    await disk.addSyncLayer(id, nodes, { delayMs: parameters.by });
  },
});
