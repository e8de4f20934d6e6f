import type { SeededRandom } from '../../src/lib/index.ts';
import type { Conditions } from './conditions.ts';
import { anyScale } from './draws.ts';
import type { FaultName } from './faults.ts';
import { GENERAL_STATE_NAMES, STATE_NAMES, type StateName } from './rare-states.ts';

/** Each step of a ladder is a state that the one before leads to, and the number of continuations to try from it. */
export type Ladder = readonly (readonly [StateName, number])[];

/** What a run looks for. One mix cannot serve all, because constant changes of members end other rare states. */
export interface Focus {
  /** The faults that most stories need. They are chosen more often, and with higher weights. */
  readonly basicFaults: readonly FaultName[];
  /** The states at which a run may steer. */
  readonly states: readonly StateName[];
  /** A seed climbs the first ladder on which its first run has taken a step. */
  readonly ladders: readonly Ladder[];
  drawConditions(
    random: SeededRandom,
  ): Pick<Conditions, 'changeEveryMs' | 'applyMsMax'> & Partial<Conditions>;
  /** The share of the usual number of faults. */
  readonly faultShare: number;
}

/** Replaced leaders and lost disks, among members that seldom change. */
export const LEADERS: Focus = {
  basicFaults: ['pause', 'cut link', 'isolate', 'kill', 'older disk', 'empty disk'],
  states: GENERAL_STATE_NAMES,
  ladders: [
    [
      ['two leaders', 4],
      ['a leader is stale', 20],
      ['a stale leader is cut off', 24],
      ['a stale leader and a voter are cut off', 48],
      ['a stale leader and a recovering voter are cut off', 48],
      ['a recovering voter follows a stale leader', 20],
    ],
    [
      ['a log ends with replaced entries', 3],
      ['a recovering voter has replaced entries', 3],
    ],
  ],
  faultShare: 1,
  drawConditions: () => ({ changeEveryMs: 0, applyMsMax: 0 }),
};

/** Constant changes of members, with elections, snapshots and lost disks around them. */
const MEMBERS: Focus = {
  basicFaults: [
    'pause',
    'isolate',
    'partition',
    'power cut',
    'transfer',
    'older disk',
    'empty disk',
  ],
  states: STATE_NAMES,
  ladders: [
    [
      ['a recovering voter is two changes behind', 2],
      ['two leaders count different voters', 2],
    ],
  ],
  // Members change only while there is a leader.
  faultShare: 0.25,
  drawConditions: (random) => ({
    changeEveryMs: anyScale(random, 100, 700),
    applyMsMax: random.below(2) === 0 ? 0 : anyScale(random, 100, 5_000),
    // Clients are rare, because their messages take most of a run's time.
    activeMs: 10_000,
    proposeEveryMs: anyScale(random, 100, 1_000),
    readEveryMs: anyScale(random, 200, 1_000),
    writesGoOn: false,
    compacts: random.below(4) > 0,
    logKeepBytes: Math.round(anyScale(random, 100, 1_000)),
  }),
};

export const FOCUSES: ReadonlyMap<string, Focus> = new Map([
  ['leaders', LEADERS],
  ['members', MEMBERS],
]);
