import type { ChaosConsole, DayOptions } from '../../src/cli/index.ts';
import { errorMessage, StrongroomError } from '../../src/lib/index.ts';
import { liveFacts, localFacts } from '../day/cluster-facts.ts';
import type { DayRecord } from '../day/day-record.ts';
import { latestDay, readDay } from '../day/earlier-day.ts';
import { judgeDay } from '../day/judge-day.ts';
import { planDay } from '../day/plan-day.ts';
import { Prometheus } from '../day/prometheus.ts';
import { readTarget } from '../environments/live/read-target.ts';
import type { RunRecord } from '../runner/record.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { formatDuration } from '../scenario/units.ts';
import { vocabulary } from '../vocabulary.ts';

/** Adds the day's results to its run. `nowMs` returns the time since the start of the run. */
export type ConcludeDay = (record: RunRecord, nowMs: () => number) => Promise<DayRecord>;

/** Plans the day and prints the plan. It reads every input first, so that a mistake in one costs no faults. */
export async function prepareDay(
  options: DayOptions,
  runs: string,
  console: ChaosConsole,
): Promise<{ readonly scenario: Scenario; readonly conclude: ConcludeDay }> {
  const { live, compare } = options;
  if (live.target === undefined && (options.prometheus ?? live.yes) !== undefined)
    throw new StrongroomError(
      'cli.usage',
      '--prometheus and --yes are for a running cluster: name it with --target',
    );
  const faults = vocabulary.faults.map(({ name }) => name);
  const target = live.target === undefined ? undefined : await readTarget(live.target, faults);
  const earlierDay =
    compare === undefined ? await latestDay(runs, target?.clusterId ?? '') : await readDay(compare);
  const prometheus = options.prometheus && (await Prometheus.open(options.prometheus));
  const rules = prometheus?.rules ?? [];
  const facts = target === undefined ? localFacts() : await liveFacts(target);
  const { scenario, exercises } = planDay({ facts, target, rules });

  for (const one of exercises) {
    if ('skipped' in one) console.say(`${one.title}: will not be played: ${one.skipped}`);
    else {
      const length = one.holdMs === 0 ? '' : ` for ${formatDuration(one.holdMs)}`;
      console.say(`${one.title}: ${one.variant.step.fault} on ${one.variant.step.on}${length}`);
    }
  }
  console.say(`The day takes about ${Math.round(scenario.durationMs / 60_000) + 1} minutes`);

  const conclude: ConcludeDay = async (record, nowMs) => {
    const alerts = await prometheus?.episodes(nowMs).then(
      (episodes) => ({ rules, episodes }),
      (error: unknown) => new Error(errorMessage(error)),
    );
    return { ...judgeDay(record, exercises, alerts), earlierDay };
  };
  return { scenario, conclude };
}
