import type { SeededRandom } from '../../src/lib/index.ts';
import type { Conditions } from './conditions.ts';
import { anyScale, exponential, oneOf } from './draws.ts';
import type { FaultName } from './faults.ts';
import type { Focus } from './focus.ts';
import type { StateName } from './rare-states.ts';

export interface FaultMix {
  /** The faults of this seed, and their weights. */
  readonly faults: Readonly<Partial<Record<FaultName, number>>>;
  /** Mean time between faults, apart from those that steering adds. */
  readonly faultEveryMs: number;
  /** Mean duration of a fault. */
  readonly faultMsMean: number;
  /** The closer the number of running faults is to this, the more likely one ends instead of another beginning. */
  readonly runningMax: number;
  /** The rare states at which more faults follow. */
  readonly steersAt: readonly StateName[];
}

/**
 * The configuration of one seed. Each seed combines different faults and switches many off, because a fault that always
 * happens hides bugs that only show without it (swarm testing, Groce et al. 2012).
 */
export interface SwarmConfig extends Conditions, FaultMix {}

/** A run has about this many writes at most, so that a busy seed takes no longer than a quiet one. */
const WRITES_MAX = 600;

/** @param allowed the faults from which the seed chooses. */
export function drawSwarm(
  random: SeededRandom,
  allowed: readonly FaultName[],
  focus: Focus,
): SwarmConfig {
  const oneIn = (bound: number) => random.below(bound) === 0;
  const maybe = (value: number) => (oneIn(2) ? value : 0);
  const nodes = oneOf(random, [1, 2, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5]) ?? 3;
  const losesDisks = nodes >= 3 && !oneIn(5);
  const proposeEveryMs = oneIn(8) ? anyScale(random, 2, 20) : anyScale(random, 20, 400);
  return {
    nodes,
    activeMs: Math.max(4_000, Math.min(WRITES_MAX * proposeEveryMs, 16_000)),
    losesDisks,
    ...drawMix(random, allowed, focus),
    delayMsMean: 0.5 + random.below(oneIn(3) ? 60 : 8),
    lossPerMille: maybe(random.below(150)),
    duplicatePerMille: maybe(random.below(100)),
    encodes: oneIn(10),
    passesOn: !oneIn(5),
    losesWhilePaused: !oneIn(3),
    handshakeMs: oneIn(12) ? anyScale(random, 100, 5_000) : 0,
    diskMsMean: oneIn(4) ? 5 + random.below(40) : 0.2 + random.float() * 2,
    proposeEveryMs,
    readEveryMs: oneIn(4) ? 0 : anyScale(random, 30, 400),
    clockSkewPercent: maybe(random.below(12)),
    leaseReads: oneIn(3),
    installMs: oneIn(3) ? 200 + random.below(2_500) : 0,
    writesGoOn: oneIn(4),
    feedsReplicas: oneIn(3),
    compacts: oneIn(2),
    logKeepBytes: 3_000,
    ...focus.drawConditions(random),
  };
}

export function drawMix(
  random: SeededRandom,
  allowed: readonly FaultName[],
  focus: Focus,
): FaultMix {
  const share = 0.1 + 0.5 * random.float();
  const isBasic = (name: FaultName) => focus.basicFaults.includes(name);
  const faults = allowed.filter((name) => random.float() < (isBasic(name) ? 0.6 : share));
  return {
    faults: Object.fromEntries(
      faults.map((name) => [name, exponential(random, isBasic(name) ? 2 : 1)]),
    ),
    faultEveryMs: anyScale(random, 400, 3_000) / focus.faultShare,
    faultMsMean: anyScale(random, 1_000, 10_000),
    runningMax: 3 + random.below(10),
    steersAt: focus.states.filter(() => random.float() < share * focus.faultShare),
  };
}
