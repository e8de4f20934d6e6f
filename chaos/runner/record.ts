import type { Judgement } from '../checkers/checker.ts';
import type { Observation } from '../environments/observation.ts';
import type { Assertion } from '../scenario/assertion.ts';
import type { ClusterShape, EnvironmentName } from '../scenario/scenario.ts';

/** Version of the record's format. It is increased when older programs would misread a new record. */
export const RECORD_VERSION = 1;

/**
 * `run.json`: everything about a run except its operations, which are in `histories/LABEL.ndjson` in the same folder.
 * The report, replay and shrinking use this record. All times are milliseconds since the run began, on the cluster's
 * clock. `docs/guides/game-days/scenarios.md` explains how a run is judged.
 */
export interface RunRecord {
  readonly version: typeof RECORD_VERSION;
  readonly scenario: {
    readonly name: string;
    readonly title: string;
    readonly purpose: string;
    readonly file: string;
    /** The original file, for replay. */
    readonly text: string;
  };
  readonly ground: EnvironmentName;
  /** The running cluster on which the scenario ran. Absent if a cluster was created for the run. */
  readonly target?: { readonly name: string; readonly cluster: string };
  readonly seed: number;
  /** Absent in older records, and in environments that cannot start workers. */
  readonly workers?: WorkersRecord;
  /** Versions of the program that ran the scenario, and of Node. */
  readonly program: { readonly version: string; readonly node: string };
  /** The build that each node reported. Absent in older records and in environments without builds. */
  readonly builds?: readonly BuildRecord[];
  readonly cluster: ClusterShape;
  /** Start of the run by the wall clock, in ISO 8601. Only for display. */
  readonly startedAt: string;
  readonly phases: readonly PhaseRecord[];
  readonly faults: readonly FaultRecord[];
  readonly samples: readonly Sample[];
  readonly workloads: readonly WorkloadRecord[];
  readonly steadyState: readonly AssertionRecord[];
  readonly objectives: readonly AssertionRecord[];
  /** The abort condition that ended the run early. */
  readonly aborted: AssertionRecord | undefined;
  readonly checks: readonly CheckRecord[];
  /**
   * Whether every member was back, unsealed and caught up at the end. Absent in older records, if the run had no
   * steady state, and if it was interrupted without having touched a running cluster.
   */
  readonly ending?: Sighting;
  readonly verdict: Verdict;
}

export interface WorkersRecord {
  /** The workers that each node was configured with. */
  readonly perNode: number;
  /** The reads that they answered themselves. It is a lower bound, because a node that ends loses its counter. */
  readonly reads: number;
}

/** The build that a node ran from a certain moment on. */
export interface BuildRecord {
  readonly node: string;
  readonly build: string;
  readonly from: number;
}

export const phases = ['start', 'steady', 'timeline', 'settle', 'check'] as const;
export type Phase = (typeof phases)[number];

export interface PhaseRecord {
  readonly phase: Phase;
  readonly from: number;
  readonly to: number;
}

/** One injection of a fault, which is a band in the timeline. */
export interface FaultRecord {
  readonly id: string;
  readonly fault: string;
  readonly parameters: unknown;
  readonly nodes: readonly string[];
  /** The leader when the fault's nodes were chosen. */
  readonly leader?: string;
  /** Start of the injection. Operations that the fault disturbs are counted from here. */
  readonly injectedAt: number;
  /** Time when the fault was in effect. */
  readonly effectiveAt: number;
  /** Start and end of the heal. Absent if the fault does not last. A heal without evidence has no end. */
  readonly healedAt?: number;
  readonly healthyAt?: number;
  /** Time until every client could write again. 0 if no client was held up, null if some client never wrote again. */
  readonly recovery?: { readonly injection: number | null; readonly heal?: number | null };
  /** Whether the cluster showed the fault. It repeats `evidence.injection.seen`, which older records don't have. */
  readonly felt?: boolean;
  /**
   * What the cluster showed while the fault lasted, and after its heal. A run passes only if both were seen. `heal` is
   * absent if a run on its own cluster was interrupted, and the whole field if the fault could not be injected.
   */
  readonly evidence?: { readonly injection: Sighting; readonly heal?: Sighting };
  /** Details of the fault, such as the files and bytes that were changed. */
  readonly notes?: readonly string[];
  /** Reason why the fault could not be injected or undone. The run has then failed. */
  readonly error?: string;
}

/** The result of looking for evidence. */
export interface Sighting {
  readonly seen: boolean;
  /** What was observed, or what was observed instead, as a clause: "voter-1 did not respond". */
  readonly what: string;
  /** When it was seen, or when the runner gave up. */
  readonly at: number;
}

/**
 * The state of the cluster and its clients at one moment. Rates and latencies cover the time since the previous sample.
 */
export interface Sample {
  readonly at: number;
  readonly observation: Observation;
  readonly writes: OperationStats;
  readonly reads: OperationStats;
  /** Processor times since the previous sample. Absent in older records, and on systems other than Linux. */
  readonly processor?: ProcessorTimes;
}

/** How long this program, in which the clients run, has used a processor, and how long it has waited for one. */
export interface ProcessorTimes {
  readonly usedMs: number;
  readonly waitedMs: number;
}

export interface OperationStats {
  readonly ok: number;
  readonly failed: number;
  readonly perSecond: number;
  /** The clients' latency in milliseconds. Absent if nothing was answered. */
  readonly latency?: { readonly median: number; readonly p99: number; readonly max: number };
}

export interface WorkloadRecord {
  readonly workload: string;
  readonly label: string;
  readonly parameters: unknown;
  /** Path of the history file, relative to the run's folder. */
  readonly history: string;
  readonly ok: number;
  readonly maybe: number;
  readonly no: number;
  /**
   * Writes that took longer than this many milliseconds count as held up: the lowest and the highest limit of all
   * clients, based on their steady state. Absent in older records, which used 400.
   */
  readonly heldUpOver?: { readonly least: number; readonly most: number };
  /** Number of occurrences of each error. */
  readonly errors: Readonly<Record<string, number>>;
}

export interface AssertionRecord {
  readonly text: string;
  readonly measure: Assertion['measure'];
  /** The measured value. Null if there was nothing to measure, in which case the assertion fails. */
  readonly value: number | null;
  readonly holds: boolean;
}

export type CheckRecord = { readonly name: string; readonly summary: string } & Judgement;

export type Verdict =
  /** `notChecked`: one sentence for each property that could not be checked in this environment. */
  | { readonly kind: 'passed'; readonly notChecked?: readonly string[] }
  /** One sentence for each reason. */
  | { readonly kind: 'failed'; readonly because: readonly string[] }
  /** Stopped by the operator. This says nothing about the cluster. */
  | { readonly kind: 'interrupted' };
