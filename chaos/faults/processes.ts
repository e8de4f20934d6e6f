import { z } from 'zod';
import { nodesDown } from '../evidence/nodes.ts';
import { control, defineFault } from './fault.ts';

/** Kills nodes with SIGKILL. The heal starts them again with their existing data. */
export const kill = defineFault({
  name: 'kill',
  summary: 'ends nodes at once (SIGKILL), and starts them again',
  danger: 'disruptive',
  targets: 'nodes',
  lasting: true,
  parameters: z.strictObject({}),
  needs: () => ['process.kill'],
  evidence: { ...nodesDown, isSupervised: true },
  async inject({ cluster, nodes, undo }) {
    const processes = control(cluster, 'process');
    // The nodes start together, because waiting for each in turn would count as the cluster's recovery.
    undo(`start ${nodes.join(', ')}`, async () => {
      const starts = nodes.map(async (node) => processes.start(node));
      await Promise.allSettled(starts);
      await Promise.all(starts);
    });
    await Promise.all(nodes.map((node) => processes.kill(node)));
  },
});

/** Cuts the power, so the node loses unsynced writes. After a kill, the operating system would still complete them. */
export const powerCut = defineFault({
  name: 'power-cut',
  summary: 'cuts the power of nodes: what was not synced is lost or torn; starts them again',
  danger: 'destructive',
  targets: 'nodes',
  lasting: true,
  parameters: z.strictObject({}),
  needs: () => ['process.power', 'process.kill'],
  evidence: nodesDown,
  async inject({ cluster, nodes, undo }) {
    const processes = control(cluster, 'process');
    for (const node of nodes) undo(`start ${node}`, () => processes.start(node));
    await Promise.all(nodes.map(async (node) => processes.cutPower?.(node)));
  },
});

/** Pauses nodes with SIGSTOP. Their sockets stay open, but they do nothing. */
export const pause = defineFault({
  name: 'pause',
  summary: 'pauses nodes (SIGSTOP), and resumes them',
  danger: 'disruptive',
  targets: 'nodes',
  lasting: true,
  parameters: z.strictObject({}),
  needs: () => ['process.pause'],
  evidence: nodesDown,
  async inject({ cluster, nodes, undo }) {
    const processes = control(cluster, 'process');
    for (const node of nodes) undo(`let ${node} go on`, () => processes.resume(node));
    await Promise.all(nodes.map((node) => processes.pause(node)));
  },
});
