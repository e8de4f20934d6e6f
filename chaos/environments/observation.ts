/** The state of one node at one moment. */
export interface NodeObservation {
  readonly name: string;
  /** Whether the node itself responded. */
  readonly up: boolean;
  readonly role: string;
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  readonly lagMs: number;
  readonly lagEntries: number;
  /** "unsealed", "sealed", "unknown" or any other state that the product reports. */
  readonly seal: string;
  /** Version and build of the node's program. Absent if the node did not report it or the environment has no builds. */
  readonly version?: string;
  /** The members that did not respond to this node. Absent if all did. */
  readonly unreachable?: readonly string[];
  /** Set for a learner that is not meant to vote, as after a switch of regions. */
  readonly isDemoted?: true;
  /** Why the node does not serve clients, in its own words. */
  readonly trouble?: string;
}

/** The state of the cluster at one moment. */
export interface Observation {
  /** The node that leads in the newest term, if there is one. */
  readonly leader: string | undefined;
  readonly term: number;
  readonly commit: number;
  readonly nodes: readonly NodeObservation[];
}

/** Combines the reports of the nodes. The leader is the node that claims leadership in the newest term. */
export function observationOf(nodes: readonly NodeObservation[]): Observation {
  const term = Math.max(0, ...nodes.map((node) => node.term));
  const leaders = nodes.filter((node) => node.up && node.role === 'leader');
  const newest = leaders.reduce<NodeObservation | undefined>(
    (best, node) => (best === undefined || node.term > best.term ? node : best),
    undefined,
  );
  return {
    leader: newest?.name,
    term,
    commit: Math.max(0, ...nodes.map((node) => node.commit)),
    nodes,
  };
}

/** The roles of a healthy node. Candidates, and learners that are catching up, do not help a majority. */
const roles: readonly string[] = ['leader', 'follower', 'replica'];

/** Returns undefined if there is a leader, and the node is unsealed, in a healthy role, and has applied `commit`. */
export function whyBehind(seen: Observation, node: string, commit: number): string | undefined {
  const own = seen.nodes.find(({ name }) => name === node);
  if (own?.up !== true) return `${node} did not respond`;
  if (own.seal !== 'unsealed') return `the seal of ${node} was "${own.seal}"`;
  if (seen.leader === undefined) return 'there was no leader';
  if (!roles.includes(own.role) && own.isDemoted !== true) return `${node} was a ${own.role}`;
  return own.applied < commit
    ? `${node} was ${seen.commit - own.applied} entries behind`
    : undefined;
}
