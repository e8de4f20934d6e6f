import type { LogIndex, NodeId, Term } from '../../src/raft/index.ts';
import { changeMembers } from './change-members.ts';
import type { Clients } from './clients.ts';
import { anyScale, oneOf } from './draws.ts';
import type { LostDisks } from './lost-disks.ts';
import type { DiskTrouble, SimulatedCluster } from './simulated-cluster.ts';
import type { SimulatedNode } from './simulated-node.ts';

const YEAR_MS = 365 * 24 * 3_600_000;

export interface FaultContext {
  readonly cluster: SimulatedCluster;
  /** The target, which is running. */
  readonly node: SimulatedNode;
  readonly clients: Clients;
  readonly disks: LostDisks;
  /** Registers what ends the fault. It is called at a random time. */
  readonly until: (end: () => void) => void;
}

/** @returns whether it did anything. */
type Fault = (context: FaultContext) => boolean;

/** Each fault does one small thing and knows of no other. The seed decides how they combine. */
export const FAULTS = {
  pause({ node, until }) {
    node.freeze();
    until(() => node.thaw());
    return true;
  },
  kill({ node, until }) {
    node.kill();
    until(() => node.start());
    return true;
  },
  'power cut'({ node, until }) {
    node.powerCut();
    until(() => node.start());
    return true;
  },
  'cut link'(context) {
    const link = anyLink(context);
    if (link !== undefined) cut(context, [link]);
    return link !== undefined;
  },
  'slow link'(context) {
    const { network, random } = context.cluster;
    const link = anyLink(context);
    if (link === undefined) return false;
    network.slow(...link, anyScale(random, 50, 3_000));
    context.until(() => network.slow(...link, 0));
    return true;
  },
  /** Each link heals at its own time. */
  isolate(context) {
    const { id } = context.node;
    for (const other of othersOf(context)) cut(context, bothWays(id, other));
    return true;
  },
  partition(context) {
    const { random } = context.cluster;
    const far = othersOf(context).filter(() => random.below(3) > 0);
    const near = [...context.cluster.nodes.keys()].filter((id) => !far.includes(id));
    const direction = random.below(6);
    const links = near.flatMap((one) =>
      far.flatMap((other) => bothWays(one, other).filter((_, at) => at !== direction)),
    );
    cut(context, links);
    return links.length > 0;
  },
  'lost connections'({ cluster }) {
    cluster.network.connections.loseAll();
    return cluster.config.handshakeMs > 0;
  },
  'older disk': ({ disks, node, until }) => disks.setBack(node, until),
  'empty disk': ({ disks, node }) => disks.empty(node),
  'damaged log': ({ disks, node }) => disks.damageLog(node),
  'full disk': (context) => troubleDisk(context, 'full'),
  'slow disk': (context) => troubleDisk(context, 'slow'),
  'failing disk': (context) => troubleDisk(context, 'failing'),
  'clock step'({ cluster: { random }, node, until }) {
    const stepMs = anyScale(random, 1_000, YEAR_MS) * (random.below(2) === 0 ? 1 : -1);
    node.setClock(node.drift, stepMs);
    until(() => node.setClock(node.drift, 0));
    return true;
  },
  'clock speed'({ cluster: { random, config }, node, until }) {
    // Leases are the one thing that relies on the speed of clocks.
    if (config.leaseReads) return false;
    node.setClock(anyScale(random, 0.05, 4) - 1, node.wallOffsetMs);
    until(() => node.setClock(0, node.wallOffsetMs));
    return true;
  },
  'change of members': ({ cluster }) => changeMembers(cluster),
  transfer({ cluster, node }) {
    const leader = cluster.anyLeader();
    const target = leader === node ? undefined : node.id;
    leader?.raft?.transferLeadership(target).catch(() => {
      // The transfer was refused or timed out. The next leader is elected as usual.
    });
    return leader !== undefined;
  },
  restore: ({ clients }) => clients.restore(),
  'broken rule': breakRule,
} as const satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

export const FAULT_NAMES = Object.keys(FAULTS) as readonly FaultName[];

type Link = readonly [from: NodeId, to: NodeId];

function bothWays(one: NodeId, other: NodeId): readonly Link[] {
  return [
    [one, other],
    [other, one],
  ];
}

function othersOf({ cluster, node }: FaultContext): readonly NodeId[] {
  return [...cluster.nodes.keys()].filter((id) => id !== node.id);
}

/** One direction of one of the target's links. */
function anyLink(context: FaultContext): Link | undefined {
  const links = othersOf(context).flatMap((other) => bothWays(context.node.id, other));
  return oneOf(context.cluster.random, links);
}

function cut({ cluster: { network }, until }: FaultContext, links: readonly Link[]): void {
  for (const link of links) network.cut(...link);
  until(() => {
    for (const link of links) network.heal(...link);
  });
}

function troubleDisk({ cluster, node, until }: FaultContext, trouble: DiskTrouble): boolean {
  cluster.diskTroubles.set(node.id, trouble);
  until(() => cluster.diskTroubles.delete(node.id));
  return true;
}

/** Forges a message in which the target claims to lead its leader's term, or to have more entries than its leader. */
function breakRule({ cluster, node }: FaultContext): boolean {
  const status = cluster.leader()?.raft?.status();
  if (status === undefined || status.node === node.id) return false;
  const forged = { from: node.id, to: status.node, term: status.term };
  const none = { hintIndex: 0 as LogIndex, hintTerm: 0 as Term };
  const index = (status.lastIndex + 1_000_000) as LogIndex;
  cluster.network.forge(
    cluster.random.below(2) === 0
      ? { kind: 'append-response', ...forged, index, reject: false, ...none }
      : { kind: 'heartbeat', ...forged, commit: 0 as LogIndex, context: 0 },
  );
  return true;
}
