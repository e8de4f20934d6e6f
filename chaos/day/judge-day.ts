import type { FaultRecord, RunRecord, Verdict } from '../runner/record.ts';
import { formatDuration } from '../scenario/units.ts';
import type { AlertResult, DayRecord, ExerciseResult } from './day-record.ts';
import type { PlannedExercise } from './plan-day.ts';
import type { AlertEpisode, AlertRule } from './prometheus.ts';

interface Alerts {
  readonly rules: readonly AlertRule[];
  readonly episodes: readonly AlertEpisode[];
}

/**
 * Adds the result of each exercise to a run. The verdict can only get worse: by an alert that stayed silent, by alerts
 * that could not be read, or by a planned exercise that was not played.
 */
export function judgeDay(
  record: RunRecord,
  planned: readonly PlannedExercise[],
  monitoring: Alerts | Error | undefined,
): DayRecord {
  const alerts = monitoring instanceof Error ? undefined : monitoring;
  const exercises = planned.map((one) => resultOf(one, planned, record, alerts));
  const unplayed = exercises.filter(
    ({ outcome, variant }) => variant !== undefined && outcome !== 'played',
  );
  const verdict = withFailures(record.verdict, [
    // A run that failed has its own reasons for these.
    ...(record.verdict.kind === 'passed' ? unplayed : []).map((one) => `${one.title}: ${one.text}`),
    ...(monitoring instanceof Error ? [`the alerts are unknown. ${monitoring.message}`] : []),
    ...exercises
      .flatMap((one) => one.alerts)
      .filter(({ outcome }) => outcome === 'missed')
      .map(({ name, text }) => `the alert ${name} ${text}`),
  ]);
  const day = {
    startedAt: record.startedAt,
    verdict: verdict.kind,
    cluster: record.target?.cluster ?? '',
    builds: [...new Set(record.builds?.map(({ build }) => build))].sort().join(', '),
    members: record.cluster.nodes.length,
    hasAlerts: alerts !== undefined,
    exercises,
  };
  return { ...record, verdict, day };
}

function withFailures(verdict: Verdict, more: readonly string[]): Verdict {
  if (more.length === 0 || verdict.kind === 'interrupted') return verdict;
  return {
    kind: 'failed',
    because: [...(verdict.kind === 'failed' ? verdict.because : []), ...more],
  };
}

function resultOf(
  exercise: PlannedExercise,
  planned: readonly PlannedExercise[],
  record: RunRecord,
  alerts: Alerts | undefined,
): ExerciseResult {
  const { title } = exercise;
  if ('skipped' in exercise)
    return { title, outcome: 'skipped', text: exercise.skipped, alerts: [] };
  const { step, action, alert } = exercise.variant;
  const about = { title, variant: `${step.fault} ${step.on}`, alerts: [] };
  // Each step waits for the previous one, so the faults are in the plan's order.
  const at = planned.filter((one) => 'variant' in one).indexOf(exercise);
  const fault = record.faults[at];
  if (fault === undefined) return { ...about, outcome: 'skipped', text: 'the day ended early' };
  const until = record.faults[at + 1]?.injectedAt ?? Number.POSITIVE_INFINITY;
  const clients = clientsBetween(record, fault.injectedAt, until);
  if (fault.evidence?.injection.seen !== true) {
    const text = fault.error ?? fault.evidence?.injection.what ?? 'the fault was not observed';
    return { ...about, outcome: 'unproven', text, clients };
  }
  const { heal } = fault.evidence;
  if (fault.error !== undefined || heal?.seen !== true) {
    const why = fault.error ?? heal?.what ?? 'the day ended early';
    const text = `the fault began on ${fault.nodes.join(', ')}, but was not seen to end as planned (${why})`;
    return { ...about, outcome: 'unproven', text, clients };
  }
  const { healedAt, effectiveAt } = fault;
  const length = healedAt === undefined ? '' : ` for ${formatDuration(healedAt - effectiveAt)}`;
  return {
    ...about,
    outcome: 'played',
    text: `${action}${length} (${fault.nodes.join(', ')})`,
    clients,
    alerts: alerts === undefined ? [] : alertsOf(fault, until, alert, alerts),
  };
}

function clientsBetween({ samples }: RunRecord, from: number, until: number) {
  const stats = samples
    .filter(({ at }) => at > from && at <= until)
    .flatMap(({ writes, reads }) => [writes, reads]);
  return {
    requests: stats.reduce((sum, one) => sum + one.ok + one.failed, 0),
    failed: stats.reduce((sum, one) => sum + one.failed, 0),
    slowestMs: Math.max(0, ...stats.map(({ latency }) => latency?.max ?? 0)),
  };
}

/** An alert belongs to the fault during which it became active, so one that was already firing proves nothing. */
function alertsOf(
  fault: FaultRecord,
  until: number,
  expected: string | undefined,
  { rules, episodes }: Alerts,
): AlertResult[] {
  const { injectedAt } = fault;
  const fired = new Map<string, AlertResult>();
  for (const { name, activeAt, firedAt } of episodes) {
    if (firedAt === undefined || activeAt < injectedAt || activeAt >= until) continue;
    const afterMs = Math.round(firedAt - injectedAt);
    const text = `fired after ${formatDuration(afterMs)}`;
    if (!fired.has(name)) fired.set(name, { name, outcome: 'fired', afterMs, text });
  }
  if (expected === undefined || fired.has(expected)) return [...fired.values()];
  const rule = rules.find(({ name }) => name === expected);
  const own = episodes.filter(
    ({ name, activeAt, lastAt }) => name === expected && lastAt >= injectedAt && activeAt < until,
  );
  return [{ name: expected, ...judgeSilence(fault, rule, own) }, ...fired.values()];
}

function judgeSilence(
  { injectedAt, effectiveAt, healedAt = effectiveAt, evidence }: FaultRecord,
  rule: AlertRule | undefined,
  episodes: readonly AlertEpisode[],
): Pick<AlertResult, 'outcome' | 'text'> {
  if (rule === undefined)
    return {
      outcome: 'missed',
      text: 'could not fire, because Prometheus does not have that rule',
    };
  const pendingBy = Math.max(effectiveAt + rule.lagMs, evidence?.injection.at ?? 0) + rule.slackMs;
  const since = (at: number) => formatDuration(at - injectedAt);
  const pending = episodes.find(({ activeAt }) => activeAt >= injectedAt);
  const note =
    episodes.length > 0 && !pending ? ' (it was active before, which does not count)' : '';
  if (pendingBy + rule.forMs <= healedAt) {
    const text = `should have fired within ${since(pendingBy + rule.forMs)}, and did not${note}`;
    return { outcome: 'missed', text };
  }
  if (pending !== undefined) {
    const text = `noticed the fault after ${since(pending.activeAt)}, but its rule waits ${formatDuration(rule.forMs)} before it fires`;
    return { outcome: 'pending', text };
  }
  if (pendingBy > healedAt)
    return {
      outcome: 'untested',
      text: 'was not tested, because the fault was too short for its rule',
    };
  const text = `should have noticed the fault within ${since(pendingBy)}, and did not${note}`;
  return { outcome: 'missed', text };
}
