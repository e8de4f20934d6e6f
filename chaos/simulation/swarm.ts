import { SeededRandom } from '../../src/lib/index.ts';

/**
 * The configuration of one seed. Each seed combines different faults and switches many off, because a fault that always
 * happens hides bugs that only show without it (swarm testing, Groce et al. 2012).
 */
export interface SwarmConfig {
  readonly nodes: number;
  readonly activeMs: number;
  readonly delayMsMean: number;
  readonly lossPerMille: number;
  readonly duplicatePerMille: number;
  readonly encodes: boolean;
  /** Whether leaders send voters each other's acknowledgements, which earlier versions did not do. */
  readonly passesOn: boolean;
  readonly diskMsMean: number;
  /** One in this many writes fails permanently. 0 means never. */
  readonly diskErrorOnceIn: number;
  /** One in this many writes hangs for a second or more. */
  readonly diskStallOnceIn: number;
  /** Mean time between faults of each kind. 0 means never. */
  readonly crashEveryMs: number;
  readonly partitionEveryMs: number;
  readonly pauseEveryMs: number;
  readonly membershipEveryMs: number;
  readonly transferEveryMs: number;
  /** Percentage of crashes after which the log is damaged, lost or rolled back. */
  readonly damagePercent: number;
  /**
   * Mean time between disk losses at the worst moment, when the other nodes that know the committed entries are cut
   * off.
   */
  readonly amnesiaEveryMs: number;
  /**
   * Mean time between restarts of a machine with an old or an emptied disk, without anything on it that reveals the
   * loss.
   */
  readonly forgetEveryMs: number;
  readonly forgets: 'with witnesses' | 'without the leader' | 'at random';
  /** Mean time between forged messages, which a member that follows Raft would never send. */
  readonly ruleBreakEveryMs: number;
  /** Percentage of crashes that are power cuts. The others only end the process. */
  readonly powerCutPercent: number;
  readonly proposeEveryMs: number;
  readonly readEveryMs: number;
  readonly clockSkewPercent: number;
  /** Answers reads from leases, with exactly the tolerance that the clocks' drift requires. */
  readonly leaseReads: boolean;
  /** Time to install a snapshot, because the state is large. */
  readonly installMs: number;
  /** Whether clients keep writing after the faults. Nodes that are behind must catch up nevertheless. */
  readonly writesGoOn: boolean;
  /** Whether a read replica follows the committed log of every node. */
  readonly feedsReplicas: boolean;
  /** Mean time between temporarily full disks. */
  readonly diskFullEveryMs: number;
  /** Uses small segments and windows, so compaction and snapshots happen constantly. */
  readonly compacts: boolean;
  /**
   * Simulates overloaded machines: a connection takes this long, which is longer than any pause between attempts. 0
   * means never.
   */
  readonly handshakeMs: number;
  /** Mean time between losses of all connections. */
  readonly loseConnectionsEveryMs: number;
}

/**
 * Machines that lose their memory need other nodes that remember. Other faults would take those away, and no protocol
 * can recover what no reachable node knows.
 */
const FORGETFUL = {
  activeMs: 10_000,
  forgetEveryMs: 1_500,
  diskErrorOnceIn: 0,
  diskStallOnceIn: 0,
  crashEveryMs: 0,
  partitionEveryMs: 0,
  pauseEveryMs: 0,
  membershipEveryMs: 0,
  transferEveryMs: 0,
  damagePercent: 0,
  amnesiaEveryMs: 0,
  diskFullEveryMs: 0,
  passesOn: true,
  handshakeMs: 0,
  loseConnectionsEveryMs: 0,
} as const satisfies Partial<SwarmConfig>;

export function drawSwarm(seed: number, random: SeededRandom): SwarmConfig {
  const oneIn = (bound: number) => random.below(bound) === 0;
  const maybe = (value: number) => (oneIn(2) ? value : 0);
  const drawn = {
    nodes: [1, 3, 3, 3, 3, 5, 5, 2, 4][random.below(9)] ?? 3,
    activeMs: 4_000 + random.below(6_000),
    delayMsMean: 0.5 + random.below(random.below(3) === 0 ? 60 : 8),
    lossPerMille: maybe(random.below(150)),
    duplicatePerMille: maybe(random.below(100)),
    encodes: oneIn(5),
    diskMsMean: oneIn(4) ? 5 + random.below(40) : 0.2 + random.float() * 2,
    diskErrorOnceIn: oneIn(4) ? 200 + random.below(800) : 0,
    diskStallOnceIn: oneIn(5) ? 100 + random.below(400) : 0,
    crashEveryMs: maybe(400 + random.below(3_000)),
    partitionEveryMs: maybe(500 + random.below(2_500)),
    pauseEveryMs: oneIn(3) ? 500 + random.below(3_000) : 0,
    membershipEveryMs: oneIn(3) ? 300 + random.below(2_000) : 0,
    transferEveryMs: oneIn(4) ? 500 + random.below(2_000) : 0,
    damagePercent: oneIn(3) ? random.below(60) : 0,
    amnesiaEveryMs: oneIn(6) ? 1_500 + random.below(2_000) : 0,
    powerCutPercent: random.below(100),
    proposeEveryMs: 5 + random.below(80),
    readEveryMs: maybe(30 + random.below(200)),
    clockSkewPercent: maybe(random.below(12)),
    compacts: oneIn(2),
    // Derived from the seed without a random draw, so the rest of each seed's configuration stays the same as before
    // this option existed.
    leaseReads: seed % 3 === 2,
    ...drawProgress(seed),
    forgetEveryMs: 0,
    forgets: drawForgetting(seed),
    passesOn: seed % 4 === 0,
    ruleBreakEveryMs: seed % 10 === 1 ? 700 : 0,
    ...drawConnections(seed),
  };
  if (seed % 5 !== 3) return drawn;
  const forgetful = { ...drawn, ...FORGETFUL, nodes: Math.max(drawn.nodes, 3) };
  return drawn.forgets === 'at random' ? { ...forgetful, ...lostDisks(seed) } : forgetful;
}

/** The settings with which a seed loses disks among random faults (see `LostDisks`). */
export function lostDisks(seed: number) {
  const random = new SeededRandom(seed + 2 ** 29);
  return {
    ...FORGETFUL,
    forgets: 'at random',
    nodes: [3, 3, 3, 4, 5, 5][random.below(6)] ?? 3,
    // Long, because a story has many steps. Few requests keep it quick.
    activeMs: 40_000,
    forgetEveryMs: 2_000 + random.below(10_000),
    proposeEveryMs: 40 + random.below(200),
    readEveryMs: 40 + random.below(200),
    ruleBreakEveryMs: 0,
  } as const satisfies Partial<SwarmConfig>;
}

function drawForgetting(seed: number): SwarmConfig['forgets'] {
  if (seed % 10 === 8) return 'without the leader';
  return seed % 20 === 13 ? 'at random' : 'with witnesses';
}

/** Draws the connection faults with a separate generator, so the rest of each seed's configuration stays the same. */
function drawConnections(seed: number) {
  const random = new SeededRandom(seed + 2 ** 30);
  if (seed % 7 !== 1) return { handshakeMs: 0, loseConnectionsEveryMs: 0 };
  return {
    handshakeMs: 100 + random.below(5_000),
    loseConnectionsEveryMs: random.below(2) === 0 ? 1_000 + random.below(4_000) : 0,
  };
}

/** Draws the load after the faults with a separate generator, so the rest of each seed's configuration is unchanged. */
function drawProgress(seed: number) {
  const random = new SeededRandom(seed + 2 ** 31);
  const oneIn = (bound: number) => random.below(bound) === 0;
  return {
    installMs: oneIn(3) ? 200 + random.below(2_500) : 0,
    writesGoOn: oneIn(3),
    feedsReplicas: oneIn(3),
    // Writes repeatedly exceed what the log may keep while a node is away.
    ...(oneIn(4) ? { proposeEveryMs: 2 + random.below(4) } : {}),
    diskFullEveryMs: oneIn(8) ? 1_500 + random.below(3_000) : 0,
  };
}
