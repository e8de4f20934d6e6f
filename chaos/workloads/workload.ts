import type { z } from 'zod';
import type { Random } from '../../src/lib/index.ts';
import type { Capability } from '../environments/capabilities.ts';
import type { Cluster } from '../environments/environment.ts';
import type { History } from '../history/history.ts';

/** The environment of one workload in a run. */
export interface Work<Parameters = unknown> {
  readonly cluster: Cluster;
  readonly parameters: Parameters;
  /** The workload's unique name in the run, and the prefix of all paths that it writes. */
  readonly label: string;
  readonly history: History;
  readonly random: Random;
  /** Aborted when the clients should not start anything new. Operations in flight are still recorded. */
  readonly signal: AbortSignal;
}

/** A kind of use of the vault, as declared in the catalogue. */
export interface Workload<Parameters = unknown> {
  readonly name: string;
  /** One line for `chaos list`. */
  readonly summary: string;
  readonly parameters: z.ZodType<Parameters>;
  /** Capabilities that the environment must have. Absent if it only needs to run a cluster. */
  readonly needs?: readonly Capability[];
  /**
   * Whether its reads need the leader, so that a slow read means that writes are not served either. The default is
   * false.
   */
  readonly readsFromLeader?: (parameters: Parameters) => boolean;
  /** Creates mounts and policies before the steady state is observed. */
  readonly prepare?: (work: Work<Parameters>) => Promise<void>;
  /** Runs the clients until the signal is aborted. Resolves when the last one has ended. */
  readonly run: (work: Work<Parameters>) => Promise<void>;
  /** Reads everything once more after all faults are healed. The operations are recorded as usual. */
  readonly conclude?: (work: Work<Parameters>) => Promise<void>;
}

/** Keeps a workload's parameters typed in its declaration. */
export function defineWorkload<Parameters>(workload: Workload<Parameters>): Workload {
  const typed = (work: Work) => work as Work<Parameters>;
  const { prepare, conclude } = workload;
  return {
    ...workload,
    ...(prepare === undefined ? {} : { prepare: (work) => prepare(typed(work)) }),
    run: (work) => workload.run(typed(work)),
    ...(conclude === undefined ? {} : { conclude: (work) => conclude(typed(work)) }),
  } as Workload;
}
