import type { Observation } from '../environments/observation.ts';
import { finding, type Observed, type Probe } from './evidence.ts';

interface Link {
  readonly from: string;
  readonly to: string;
}

type LinkStatus = 'cut' | 'open';

/** Sees that each of these links is cut, or open, by the report of the node at its start. */
export function linksAre(cluster: Observed, links: readonly Link[], wanted: LinkStatus): Probe {
  let left = links;
  return async () => {
    const seen = await cluster.observe([...new Set(left.flatMap(({ from, to }) => [from, to]))]);
    left = left.filter((link) => statusOf(seen, link) !== wanted);
    const contrary = left.filter((link) => statusOf(seen, link) !== undefined);
    return finding(
      left.length === 0,
      describe(links, wanted === 'cut' ? 'could not reach' : 'reached'),
      contrary.length === 0
        ? describe(left, 'did not report on its link to')
        : describe(contrary, wanted === 'cut' ? 'still reached' : 'still could not reach'),
    );
  };
}

/** Undefined unless both nodes respond, because a node that is down is unreachable without any partition. */
function statusOf({ nodes }: Observation, { from, to }: Link): LinkStatus | undefined {
  const source = nodes.find(({ name }) => name === from);
  const target = nodes.find(({ name }) => name === to);
  if (source?.up !== true || source.role === 'unreachable' || target?.up !== true) return undefined;
  return source.unreachable?.includes(to) === true ? 'cut' : 'open';
}

function describe(links: readonly Link[], verb: string): string {
  const targetsOf = (node: string) => links.filter(({ from }) => from === node).map(({ to }) => to);
  const sources = [...new Set(links.map(({ from }) => from))];
  return sources.map((node) => `${node} ${verb} ${targetsOf(node).join(', ')}`).join('; ');
}
