import { all, finding, type Probe, type Scene } from './evidence.ts';

/** A shorter fault may end before any election, and is not prolonged for one. */
const ELECTION_DUE_MS = 3_000;

/**
 * Adds a new term to the evidence of a fault that separates the leader from a majority for long enough.
 * @param isCut whether the fault stops the messages from one node to another.
 */
export function withElection(
  scene: Scene,
  isCut: (from: string, to: string) => boolean,
  during: Probe,
): Probe {
  const { cluster, before, plannedMs, isAlone } = scene;
  const electors = electorsOf(scene, (one, other) => isCut(one, other) || isCut(other, one));
  if (electors === undefined || plannedMs < ELECTION_DUE_MS) return during;
  const elected = async () => {
    const seen = await cluster.observe(electors);
    // The previous leader may have been restarted in time to win. It is queried last, because it may not respond.
    const isOpen = seen.leader === undefined && seen.term > before.term;
    const { leader, nodes } = isOpen ? await cluster.observe() : seen;
    const term = nodes.find(({ name }) => name === leader)?.term ?? 0;
    return finding(
      term > before.term,
      `${leader} led in the new term ${term}`,
      `no node took over from ${before.leader}, which led in term ${before.term}`,
    );
  };
  const both = all([during, elected]);
  // Another fault may prevent the election.
  return () => (isAlone() ? both() : during());
}

/** The followers that lose the leader, if one of them reaches enough others for a majority. */
function electorsOf(
  { cluster, before }: Scene,
  areApart: (one: string, other: string) => boolean,
): readonly string[] | undefined {
  const { leader, nodes } = before;
  if (leader === undefined) return undefined;
  const leaderless = nodes
    .filter(({ name, role }) => role === 'follower' && areApart(leader, name))
    .map(({ name }) => name);
  const voters = cluster.nodes.filter(({ kind }) => kind === 'voter');
  const canWin = (one: string) =>
    leaderless.filter((other) => !areApart(one, other)).length > voters.length / 2;
  return leaderless.some(canWin) ? leaderless : undefined;
}
