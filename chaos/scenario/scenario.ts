import type { Assertion } from './assertion.ts';
import type { Selector } from './selector.ts';

export const environmentNames = ['simulation', 'processes', 'containers', 'live'] as const;
export type EnvironmentName = (typeof environmentNames)[number];

export const sealKinds = ['dev', 'pkcs11', 'shamir'] as const;

/** The normal properties of the network between two regions, without faults. */
export interface RegionLink {
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly lossRatio: number;
}

/** A planned node of the cluster. Voters are called voter-1, voter-2; replicas west-1, west-2. */
export interface PlannedNode {
  readonly name: string;
  readonly kind: 'voter' | 'replica';
  readonly region: string;
}

export interface ClusterShape {
  readonly nodes: readonly PlannedNode[];
  readonly seal: (typeof sealKinds)[number];
  /** The normal properties of the link between any two regions. */
  readonly betweenRegions: RegionLink | undefined;
}

/** A position in the file, for messages. */
export interface FilePosition {
  readonly line: number;
  readonly column: number;
}

export interface WorkloadUse {
  readonly workload: string;
  /** The workload's name in this scenario. It is unique, even if a workload is used several times. */
  readonly label: string;
  readonly parameters: unknown;
}

export interface TimelineStep {
  readonly position: FilePosition;
  readonly fault: string;
  readonly on: Selector | undefined;
  readonly parameters: unknown;
  /** Time of the first injection, counted from the end of the steady-state check. */
  readonly atMs: number;
  /** Interval of further injections, until `untilMs`. */
  readonly everyMs: number | undefined;
  readonly untilMs: number;
  /** Time until the heal. If undefined, the fault ends at once or at the end of the timeline. */
  readonly forMs: number | undefined;
  /** The longest time that a target allows the fault to last, even if the cluster has not shown it yet. */
  readonly longestMs?: number | undefined;
  /** Waits until all earlier faults are healed. The rest of the timeline waits, too. */
  readonly afterHealed: boolean;
  /** Seed for the fault's random choices. If undefined, it is derived from the run's seed and the step's position. */
  readonly draw: number | undefined;
}

/** A validated scenario file. */
export interface Scenario {
  readonly file: string;
  /** The original text, so a record can be replayed. */
  readonly text: string;
  readonly name: string;
  readonly title: string;
  readonly purpose: string;
  readonly cluster: ClusterShape;
  readonly grounds: readonly EnvironmentName[];
  /** How long the steady state is observed before the first fault. */
  readonly steadyMs: number;
  /** Length of the timeline. */
  readonly durationMs: number;
  /** Time between the last heal and the end of the workloads. */
  readonly settleMs: number;
  readonly workloads: readonly WorkloadUse[];
  readonly timeline: readonly TimelineStep[];
  readonly steadyState: readonly Assertion[];
  readonly objectives: readonly Assertion[];
  readonly aborts: readonly Assertion[];
  readonly checks: readonly string[];
}
