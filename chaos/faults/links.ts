import { z } from 'zod';
import type { LinkShape } from '../environments/fault-controls.ts';
import { slowTransfers, slowTrips, stalledTrips } from '../evidence/round-trips.ts';
import { inTraffic } from '../evidence/traffic.ts';
import { bandwidth, duration, ratio } from '../scenario/units.ts';
import { control, defineFault, type Injection } from './fault.ts';

/** Shapes all links of the chosen nodes in both directions, or every link if no nodes are chosen. */
async function shapeLinks(injection: Injection, shape: LinkShape): Promise<void> {
  const { cluster, id, nodes, undo } = injection;
  const network = control(cluster, 'network');
  const names = cluster.nodes.map((node) => node.name);
  const touched = (from: string, to: string) =>
    nodes.length === 0 || nodes.includes(from) || nodes.includes(to);
  const changes = names.flatMap((from) =>
    names.filter((to) => to !== from && touched(from, to)).map((to) => ({ from, to, shape })),
  );
  undo('make the links as they were', () => network.removeLayer(id));
  await network.addLayer(id, changes);
}

const links = { danger: 'mild', targets: 'maybe', lasting: true } as const;

const delayParameters = z.strictObject({ by: duration(), jitter: duration().default(0) });

export const delay = defineFault({
  ...links,
  name: 'delay',
  summary: 'holds everything on links for a while, with jitter',
  parameters: delayParameters,
  needs: () => ['network.delay'],
  evidence: inTraffic(
    'delayedMs',
    ({ by, jitter }: z.output<typeof delayParameters>) => Math.max(by, jitter / 4),
    slowTrips,
  ),
  inject: (injection) =>
    shapeLinks(injection, {
      delayMs: injection.parameters.by,
      jitterMs: injection.parameters.jitter,
    }),
});

const shareParameters = z.strictObject({ of: ratio() });
const shareOf = ({ of }: z.output<typeof shareParameters>) => of;

export const loss = defineFault({
  ...links,
  name: 'loss',
  summary: 'loses a share of what links carry; over a proxy that is waiting and resets',
  parameters: shareParameters,
  needs: () => ['network.loss'],
  evidence: inTraffic('lost', shareOf, stalledTrips),
  inject: (injection) => shapeLinks(injection, { lossRatio: injection.parameters.of }),
});

const bandwidthParameters = z.strictObject({ to: bandwidth() });

export const slowLinks = defineFault({
  ...links,
  name: 'bandwidth',
  summary: 'bounds the bytes a second of links',
  parameters: bandwidthParameters,
  needs: () => ['network.bandwidth'],
  evidence: inTraffic('pacedMs', ({ to }: { readonly to: number }) => 1_000 / to, slowTransfers),
  inject: (injection) => shapeLinks(injection, { bytesPerSecond: injection.parameters.to }),
});

export const duplicate = defineFault({
  ...links,
  name: 'duplicate',
  summary: 'delivers a share of packets twice',
  parameters: shareParameters,
  needs: () => ['network.duplicate'],
  evidence: inTraffic('duplicated', shareOf),
  inject: (injection) => shapeLinks(injection, { duplicateRatio: injection.parameters.of }),
});

export const reorder = defineFault({
  ...links,
  name: 'reorder',
  summary: 'delivers a share of packets out of order',
  parameters: shareParameters,
  needs: () => ['network.reorder'],
  evidence: inTraffic('reordered', shareOf),
  inject: (injection) => shapeLinks(injection, { reorderRatio: injection.parameters.of }),
});

export const corrupt = defineFault({
  ...links,
  name: 'corrupt',
  summary: 'flips a bit in a share of what links carry',
  parameters: shareParameters,
  needs: () => ['network.corrupt'],
  evidence: inTraffic('corrupted', shareOf),
  inject: (injection) => shapeLinks(injection, { corruptRatio: injection.parameters.of }),
});
