import { z } from 'zod';
import { errorMessage, sleep } from '../../src/lib/index.ts';
import type { LinkChange } from '../environments/fault-controls.ts';
import { linksAre } from '../evidence/cut-links.ts';
import { withElection } from '../evidence/elections.ts';
import { confirmed, type Scene, steadily } from '../evidence/evidence.ts';
import { duration } from '../scenario/units.ts';
import { control, defineFault, type Injection } from './fault.ts';
import { cutDirections, type Direction, partitionShapes } from './partition-shapes.ts';

const parameters = z
  .strictObject({
    shape: z.enum(partitionShapes).default('isolate'),
    /** Cuts all traffic, only traffic to the chosen side, or only traffic from it. */
    direction: z.enum(['both', 'inbound', 'outbound']).default('both'),
    /** Resets connections instead of dropping packets silently. */
    refuse: z.boolean().default(false),
    /** Cuts and reconnects repeatedly. Each phase takes this long. */
    flapping: duration().optional(),
  })
  .refine(
    ({ shape, direction }) => shape !== 'ring' || direction === 'both',
    'a ring has no side, so it cannot be one-way',
  );

type Parameters = z.output<typeof parameters>;

/** All shapes of partitions, from one isolated node to a ring of majorities (Jepsen's nemeses). */
export const partition = defineFault<Parameters>({
  name: 'partition',
  summary: 'cuts links: isolate, one, halves, minority, ring, bridge; one-way; flapping',
  danger: 'disruptive',
  targets: 'maybe',
  lasting: true,
  parameters: parameters as z.ZodType<Parameters>,
  needs: () => ['network.cut'],
  evidence: {
    watch(scene) {
      const { cluster } = scene;
      const links = changesOf(scene);
      const { flapping } = scene.parameters;
      const open = () => linksAre(cluster, links, 'open');
      const allOpenAtOnce = () => open()();
      const cut = confirmed(cluster, () => linksAre(cluster, links, 'cut'));
      if (flapping !== undefined)
        return { during: cut, after: steadily(cluster, 2 * flapping, allOpenAtOnce) };
      const isCut = (from: string, to: string) =>
        links.some((link) => link.from === from && link.to === to);
      return { during: withElection(scene, isCut, cut), gone: allOpenAtOnce, after: open() };
    },
  },
  async inject(injection) {
    const { cluster, id, undo } = injection;
    const network = control(cluster, 'network');
    const changes = changesOf(injection);
    if (changes.length === 0) throw new Error('The partition cuts nothing: name nodes with "on"');
    const over = new AbortController();
    let failure: Error | undefined;
    undo('join the network again', async () => {
      over.abort();
      await network.removeLayer(id);
      if (failure !== undefined) throw failure;
    });
    await network.addLayer(id, changes);
    const { flapping } = injection.parameters;
    if (flapping !== undefined)
      flap(injection, changes, flapping, over.signal).catch((cause: unknown) => {
        failure = new Error(`the flapping had failed: ${errorMessage(cause)}`, { cause });
      });
  },
});

function changesOf(
  injection: Pick<Scene<Parameters>, 'cluster' | 'nodes' | 'parameters' | 'random'>,
): readonly LinkChange[] {
  const { cluster, nodes: chosen, parameters: wanted, random } = injection;
  const directions = cutDirections(wanted.shape, {
    nodes: cluster.nodes.map((node) => node.name),
    voters: cluster.nodes.filter((node) => node.kind === 'voter').map((node) => node.name),
    chosen,
    random,
  });
  // In each pair of directions, the first one leads away from the chosen side.
  const isCut = (_: Direction, at: number) =>
    wanted.direction === 'both' || (at % 2 === 0) === (wanted.direction === 'outbound');
  const blocked = wanted.refuse ? 'refuse' : 'drop';
  return directions.filter(isCut).map((one) => ({ ...one, shape: { blocked } as const }));
}

async function flap(
  { cluster, id, isSeenWithin }: Injection<Parameters>,
  changes: readonly LinkChange[],
  everyMs: number,
  over: AbortSignal,
): Promise<void> {
  const network = control(cluster, 'network');
  // The first cut lasts until the nodes report it, because they would not notice a short one.
  await isSeenWithin?.(Number.POSITIVE_INFINITY);
  for (let isCut = true; ; isCut = !isCut) {
    await sleep(cluster.clock, everyMs, over);
    if (over.aborted) return;
    await (isCut ? network.removeLayer(id) : network.addLayer(id, changes));
    // The heal may have run while the layer was being applied.
    if (over.aborted) await network.removeLayer(id);
  }
}
