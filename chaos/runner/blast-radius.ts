import { faultNamed } from '../faults/catalogue.ts';
import type { PlannedNode, TimelineStep } from '../scenario/scenario.ts';
import type { Selector } from '../scenario/selector.ts';
import { occurrencesOf } from './injector.ts';

/** The largest possible effect of a step. The leader at the time of the step is not known in advance. */
export interface BlastRadius {
  /** Every node that the step may affect. */
  readonly nodes: readonly string[];
  /** How many nodes the step may affect at the same time. */
  readonly atOnce: number;
}

/** Returns the largest possible effect of one injection. A fault without target nodes may affect the whole cluster. */
export function blastRadiusOf(step: TimelineStep, nodes: readonly PlannedNode[]): BlastRadius {
  const all = nodes.map((node) => node.name);
  const voters = nodes.filter((node) => node.kind === 'voter').map((node) => node.name);
  if (step.on === undefined) {
    const { shape } = (step.parameters ?? {}) as { readonly shape?: string };
    // The nodes are chosen at random when the fault begins, but their number is limited.
    if (step.fault === 'partition' && shape === 'one') return { nodes: voters, atOnce: 1 };
    if (step.fault === 'partition' && shape === 'minority')
      return { nodes: voters, atOnce: Math.max(1, minorityOf(voters.length)) };
    return { nodes: all, atOnce: all.length };
  }
  return ofSelector(step.on, nodes, voters);
}

function ofSelector(
  selector: Selector,
  nodes: readonly PlannedNode[],
  voters: readonly string[],
): BlastRadius {
  const replicas = nodes.filter((node) => node.kind === 'replica');
  const names = (some: readonly PlannedNode[]) => some.map((node) => node.name);
  const every = (some: readonly string[]): BlastRadius => ({ nodes: some, atOnce: some.length });
  const one = (some: readonly string[]): BlastRadius => ({ nodes: some, atOnce: 1 });
  switch (selector.kind) {
    case 'leader':
    case 'follower':
      return one(voters);
    case 'followers':
      return { nodes: voters, atOnce: voters.length - 1 };
    case 'node':
      return one([selector.name]);
    case 'minority':
      return { nodes: voters, atOnce: minorityOf(voters.length) };
    case 'majority':
      return { nodes: voters, atOnce: minorityOf(voters.length) + 1 };
    case 'voters':
      return every(voters);
    case 'replicas':
      return every(names(replicas));
    case 'all':
      return every(names(nodes));
    case 'region':
      return every(names(nodes.filter((node) => node.region === selector.region)));
    case 'replica-of':
      return one(names(replicas.filter((node) => node.region === selector.region)));
    case 'random':
      return one(
        selector.of === 'voter' ? voters : names(selector.of === 'node' ? nodes : replicas),
      );
  }
}

/** The largest number of voters whose loss leaves a quorum. */
export const minorityOf = (voters: number) => voters - (Math.floor(voters / 2) + 1);

/** Number of voters that a step may put out of service. */
export function votersHarmed(step: TimelineStep, nodes: readonly PlannedNode[]): number {
  const { danger, targets } = faultNamed(step.fault);
  const voters = new Set(nodes.filter((node) => node.kind === 'voter').map((node) => node.name));
  const radius = blastRadiusOf(step, nodes);
  const reached = Math.min(radius.atOnce, radius.nodes.filter((name) => voters.has(name)).length);
  // Mild faults affect one node after another.
  if (danger === 'mild') return targets === 'nodes' ? Math.min(1, reached) : 0;
  return reached;
}

/** Returns the largest total `weight` of steps that may be in effect at the same time. */
export function mostAtOnce(
  timeline: readonly TimelineStep[],
  durationMs: number,
  weight: (step: TimelineStep) => number,
): number {
  const stretches = occurrencesOf(timeline, 0).map(({ step, atMs }) => ({
    weight: weight(step),
    from: atMs,
    to: faultNamed(step.fault).lasting ? atMs + (step.forMs ?? durationMs) : atMs,
  }));
  const sums = stretches.map(({ from }) =>
    stretches
      .filter((one) => one.from <= from && from <= one.to)
      .reduce((sum, one) => sum + one.weight, 0),
  );
  return Math.max(0, ...sums);
}
