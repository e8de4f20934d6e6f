import type { FaultRecord, RunRecord } from '../runner/record.ts';

/** The parts of a fault's record that the objectives need. */
export interface FaultResult {
  readonly fault: string;
  /** Whether the fault affected only the leader, which counts as a loss of the leader. */
  readonly tookLeader: boolean;
  readonly injection?: number | null;
  readonly heal?: number | null;
  readonly felt?: boolean;
}

/** The result of one run, with everything that the tables need. */
export interface RunResult {
  readonly scenario: string;
  readonly seed: number;
  /** `broke`: the run could not start or finish, so it has no record. */
  readonly verdict: 'passed' | 'failed' | 'broke';
  readonly because: readonly string[];
  readonly durationMs: number;
  readonly operations: number;
  readonly faults: readonly FaultResult[];
  readonly checks: readonly { readonly name: string; readonly kind: string }[];
  /** The scenario's own objectives. Absent in older results. */
  readonly objectives?: readonly { readonly text: string; readonly holds: boolean }[];
  /** Start of the run, in ISO 8601. */
  readonly startedAt?: string;
  /** All builds that the nodes ran. */
  readonly builds?: readonly string[];
  /** How operations were recognised as held up. If absent, the limit was 0.4 s for all clients. */
  readonly heldUpBy?: 'steady state';
  /** Folder of a failed run. */
  readonly folder?: string;
}

export function resultOf(record: RunRecord, folder: string): Omit<RunResult, 'durationMs'> {
  const { scenario, seed, verdict, workloads, faults, checks, objectives, startedAt } = record;
  const isFine = verdict.kind === 'passed';
  return {
    scenario: scenario.name,
    seed,
    verdict: isFine ? 'passed' : 'failed',
    because: verdict.kind === 'failed' ? verdict.because : [],
    operations: workloads.reduce((sum, one) => sum + one.ok, 0),
    faults: faults.map(faultResult),
    checks: checks.map(({ name, kind }) => ({ name, kind })),
    objectives: objectives.map(({ text, holds }) => ({ text, holds })),
    startedAt,
    builds: [...new Set((record.builds ?? []).map((one) => one.build))],
    heldUpBy: 'steady state',
    ...(isFine ? {} : { folder }),
  };
}

function faultResult({ fault, nodes, leader, recovery, felt }: FaultRecord): FaultResult {
  const [only, ...others] = nodes;
  return {
    fault,
    tookLeader: only !== undefined && others.length === 0 && only === leader,
    ...(recovery?.injection === undefined ? {} : { injection: recovery.injection }),
    ...(recovery?.heal === undefined ? {} : { heal: recovery.heal }),
    ...(felt === undefined ? {} : { felt }),
  };
}
