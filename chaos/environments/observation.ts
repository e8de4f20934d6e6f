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
