import { type Observation, whyBehind } from '../environments/observation.ts';
import { withElection } from './elections.ts';
import {
  all,
  any,
  confirmed,
  type FaultEvidence,
  finding,
  namesOf,
  type Observed,
  type Probe,
} from './evidence.ts';
import { NodeMetrics } from './readings.ts';

/** Sees that the nodes serve, that the leader reaches them, and that they have applied what it had committed. */
export function back(
  cluster: Pick<Observed, 'nodes' | 'observe'>,
  nodes = namesOf(cluster),
): Probe {
  let commit: number | undefined;
  return async () => {
    const seen = await cluster.observe();
    // The target is fixed, because a distant node is always a little behind. Only a recovery can lower it.
    if (seen.leader !== undefined) commit = Math.min(commit ?? seen.commit, seen.commit);
    const reasons = nodes.flatMap(
      (node) => whyBehind(seen, node, commit ?? 0) ?? whyApart(seen, node) ?? [],
    );
    return finding(
      reasons.length === 0,
      `${nodes.join(', ')} ${nodes.length === 1 ? 'was' : 'were'} back, unsealed and caught up`,
      [...new Set(reasons)].join('; '),
    );
  };
}

/** A node that is cut off has applied everything as long as nobody writes. */
function whyApart({ nodes, leader }: Observation, node: string): string | undefined {
  const own = nodes.find(({ name }) => name === node);
  const leading = nodes.find(({ name }) => name === leader);
  if (own?.trouble !== undefined) return `${node} reported that ${own.trouble}`;
  if (leading?.unreachable?.includes(node) === true) return `the leader could not reach ${node}`;
  return own?.role === 'replica' || own?.term === leading?.term
    ? undefined
    : `${node} was not in the leader's term`;
}

export function down(cluster: Observed, node: string): Probe {
  return async () => {
    const own = await observed(cluster, node);
    return finding(own?.up === false, `${node} did not respond`, `${node} kept responding`);
  };
}

export function sealed(cluster: Observed, node: string): Probe {
  return async () => {
    const own = await observed(cluster, node);
    const isSealed = own?.seal === 'sealed' || own?.seal === 'waiting';
    return finding(isSealed, `${node} was sealed`, `${node} did not report that it is sealed`);
  };
}

export const nodesDown: FaultEvidence = {
  watch(scene) {
    const { cluster, nodes } = scene;
    const silent = all(nodes.map((node) => confirmed(cluster, () => down(cluster, node))));
    const responds = (node: string) => async () =>
      finding(
        (await observed(cluster, node))?.up === true,
        `${node} responded again`,
        `${node} did not respond`,
      );
    return {
      during: withElection(scene, (from) => nodes.includes(from), silent),
      gone: any(nodes.map(responds)),
      after: back(cluster, nodes),
    };
  },
};

export const nodesRestarted: FaultEvidence = {
  async watch(scene) {
    const { cluster, nodes, before } = scene;
    const startOf = async (node: string) => (await NodeMetrics.ofStatus(cluster, node)).startedAt;
    const restarted = async (node: string): Promise<Probe> => {
      const wasUp = before.nodes.some(({ name, up }) => name === node && up);
      const previous = wasUp || cluster.aftermath !== undefined ? await startOf(node) : undefined;
      return async () =>
        finding(
          (await startOf(node)) !== previous,
          `${node} ran in a new process`,
          `${node} still ran in the same process`,
        );
    };
    return { during: all(await Promise.all(nodes.map(restarted))), after: back(cluster, nodes) };
  },
};

export const buildsChanged: FaultEvidence = {
  async watch({ cluster, nodes }) {
    const buildOf = async (node: string) => {
      const version = (await observed(cluster, node))?.version;
      if (version === undefined) throw new Error(`${node} did not report its build`);
      return version;
    };
    const previous = await Promise.all(nodes.map(buildOf));
    const runs = (isPrevious: boolean) =>
      nodes.map((node, at) => async () => {
        const build = await buildOf(node);
        return { seen: (build === previous[at]) === isPrevious, what: `${node} ran ${build}` };
      });
    return { during: all(runs(false)), after: all([...runs(true), back(cluster, nodes)]) };
  },
};

export const newLeader: FaultEvidence = {
  watch: ({ cluster, before }) => ({
    async during() {
      const { leader, term } = await cluster.observe();
      // Another fault may already have given the leadership back, which takes a second term.
      const termMin = before.term + (leader === before.leader ? 2 : 1);
      const what = `${leader ?? 'no node'} led in term ${term}, after ${before.leader} in term ${before.term}`;
      return { seen: leader !== undefined && term >= termMin, what };
    },
    after: back(cluster),
  }),
};

async function observed(cluster: Observed, node: string) {
  return (await cluster.observe([node])).nodes.find(({ name }) => name === node);
}
