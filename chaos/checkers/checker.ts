import type { Cluster } from '../environments/environment.ts';
import type { Observation } from '../environments/observation.ts';
import type { Entry } from '../history/history.ts';

/** The history of one use of a workload. */
export interface JudgedHistory {
  readonly workload: string;
  readonly label: string;
  readonly parameters: unknown;
  readonly entries: readonly Entry[];
}

/** The part of an injected fault that checkers need. */
export interface InjectedFault {
  readonly id: string;
  readonly nodes: readonly string[];
  readonly fault?: string;
  readonly parameters?: unknown;
  /** It was in effect between these times, unless it has an error. */
  readonly effectiveAt?: number;
  readonly healedAt?: number;
  readonly error?: string;
}

/** Input of a checker: everything that was recorded, and the healed cluster, which still runs. */
export interface Evidence {
  /** The histories of the workloads that this checker judges. */
  readonly histories: readonly JudgedHistory[];
  readonly cluster: Cluster;
  /** Every injection of a fault, ordered by time. */
  readonly faults: readonly InjectedFault[];
  /** The cluster's state after the last heal and the settling time. */
  readonly final: Observation;
  readonly signal: AbortSignal;
}

export type Judgement =
  | {
      readonly kind: 'ok';
      /** What was proved, with figures: "1,204 operations on 3 keys". */
      readonly about: string;
    }
  | {
      readonly kind: 'violation';
      /** Why the check failed, in one sentence for the report. */
      readonly because: string;
      /** The smallest set of operations that shows the violation. */
      readonly history: readonly Entry[];
      /** Index in `history` of the operation whose answer no order explains. */
      readonly impossible?: number;
    }
  /** The budget ran out or there was nothing to judge. This is a failure, because nothing was proved. */
  | { readonly kind: 'undecided'; readonly because: string }
  /** This cluster does not give access to the data that the check needs. The verdict mentions it. */
  | { readonly kind: 'not-checked'; readonly because: string };

/** A property that every run must have. */
export interface Checker {
  readonly name: string;
  /** One line for `chaos list`: the property that holds if the check passes. */
  readonly summary: string;
  /** The workloads whose histories it judges. Empty if it inspects the cluster itself. */
  readonly judges: readonly string[];
  readonly check: (evidence: Evidence) => Promise<Judgement>;
}
