import type { History } from '../history/history.ts';
import type { Work, Workload } from '../workloads/workload.ts';
import type { WorkloadRecord } from './record.ts';
import type { WorkloadHistory } from './recovery.ts';
import { type HeldUpOver, heldUpOver } from './usual-latency.ts';

export interface WorkloadRun {
  readonly name: string;
  readonly label: string;
  readonly workload: Workload;
  readonly history: History;
  readonly work: Work;
}

/**
 * Prepares the history for recovery times. Usual latencies come only from the steady state, because later ones may be
 * the effect of a fault.
 */
export function recoveryHistory(use: WorkloadRun, steadyUntilMs: number): WorkloadHistory {
  const { workload, work, history } = use;
  return {
    entries: history.entries,
    heldUpOver: heldUpOver(history.entries, steadyUntilMs),
    readsFromLeader: workload.readsFromLeader?.(work.parameters) ?? false,
  };
}

/** Summarises the operations of the workload's clients for the record. */
export function workloadRecord(use: WorkloadRun, steadyUntilMs: number): WorkloadRecord {
  const { name, label, work, history } = use;
  const count = (outcome: string) =>
    history.entries.filter((entry) => entry.outcome === outcome).length;
  const errors: Record<string, number> = {};
  for (const { error } of history.entries)
    if (error !== undefined) errors[error] = (errors[error] ?? 0) + 1;
  return {
    workload: name,
    label,
    parameters: work.parameters,
    history: `histories/${label}.ndjson`,
    ok: count('ok'),
    maybe: count('maybe'),
    no: count('no'),
    ...writeBounds(history, heldUpOver(history.entries, steadyUntilMs)),
    errors,
  };
}

/** The lowest and the highest latency limit for writes among its clients. */
function writeBounds({ entries }: History, over: HeldUpOver): Pick<WorkloadRecord, 'heldUpOver'> {
  const writes = entries.filter((entry) => entry.effect === 'write');
  if (writes.length === 0) return {};
  const limits = [...new Set(writes.map((entry) => entry.client))].map((client) =>
    over({ client, effect: 'write' }),
  );
  return { heldUpOver: { least: Math.min(...limits), most: Math.max(...limits) } };
}
