import { stringify } from 'yaml';
import { errorMessage, hasCode, StrongroomError } from '../../src/lib/index.ts';
import type { Target } from '../environments/live/target.ts';
import { fitScenario } from '../runner/fit-scenario.ts';
import { parseScenario } from '../scenario/parse-scenario.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { vocabulary } from '../vocabulary.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import { type Exercise, exercises, type Variant } from './exercises.ts';
import type { AlertRule } from './prometheus.ts';

export const DAY_NAME = 'standard-day';
/** The longest that a fault is held for its alert. Four such faults leave the day under fifteen minutes. */
const HOLD_MS_MAX = 150_000;
const BETWEEN_MS = 10_000;

interface Playable {
  readonly title: string;
  readonly variant: Variant;
  readonly holdMs: number;
}

export type PlannedExercise = Playable | { readonly title: string; readonly skipped: string };

export interface DayPlan {
  /** One step for each exercise that is not skipped. It is not yet fitted to the target. */
  readonly scenario: Scenario;
  readonly exercises: readonly PlannedExercise[];
}

interface Setting {
  readonly facts: ClusterFacts;
  readonly target: Target | undefined;
  readonly rules: readonly AlertRule[];
}

/**
 * Writes the standard day as an ordinary scenario, so that it is limited, judged, stopped and healed like any other.
 * @throws StrongroomError `cli.usage` if no exercise can be played.
 */
export function planDay(setting: Setting): DayPlan {
  const planned = exercises.map((exercise) => planExercise(exercise, setting));
  const playable = planned.filter((one) => 'variant' in one);
  if (playable.length > 0) return { scenario: scenarioOf(playable, setting), exercises: planned };
  const lines = planned.flatMap((one) => ('skipped' in one ? `${one.title}: ${one.skipped}` : []));
  throw new StrongroomError(
    'cli.usage',
    `Nothing was done, because no exercise can be played:\n${lines.join('\n')}`,
  );
}

function planExercise({ title, variants }: Exercise, setting: Setting): PlannedExercise {
  const reasons = new Set<string>();
  for (const variant of variants) {
    let why = variant.needs && setting.facts.lacks[variant.needs];
    if (why === undefined)
      for (const holdMs of holdsOf(variant, setting.rules)) {
        why = refusal({ title, variant, holdMs }, setting);
        if (why === undefined) return { title, variant, holdMs };
      }
    if (why !== undefined) reasons.add(why);
  }
  return { title, skipped: [...reasons].join('; ') };
}

/** A fault should last until its alert fires, or else until the alert is pending. */
function holdsOf({ alert, holdsMs, onsetMs = 0 }: Variant, rules: readonly AlertRule[]) {
  const rule = rules.find(({ name }) => name === alert);
  if (rule === undefined) return holdsMs;
  const pendingMs = Math.max(onsetMs, rule.lagMs) + rule.slackMs + BETWEEN_MS;
  const isUseful = (ms: number) => ms > Math.max(...holdsMs) && ms <= HOLD_MS_MAX;
  return [...[pendingMs + rule.forMs, pendingMs].filter(isUseful), ...holdsMs];
}

function refusal(exercise: Playable, setting: Setting): string | undefined {
  if (setting.target === undefined) return undefined;
  const scenario = scenarioOf([exercise], setting);
  try {
    fitScenario(scenario, setting.target);
    return undefined;
  } catch (error) {
    if (!hasCode(error, 'config.invalid')) throw error;
    // Keeps the first problem, without its position in a file that nobody wrote.
    return errorMessage(error).replace(/^\S+ |\n.*/gs, '');
  }
}

function scenarioOf(played: readonly Playable[], { facts, target }: Setting): Scenario {
  const seconds = (ms: number) => `${Math.ceil(ms / 1_000)}s`;
  let atMs = 1_000;
  const timeline = played.map(({ variant, holdMs }) => {
    const at = seconds(atMs);
    atMs += holdMs + BETWEEN_MS;
    return { at, after: 'healed', for: holdMs > 0 ? seconds(holdMs) : undefined, ...variant.step };
  });
  const file = {
    name: DAY_NAME,
    title: 'The standard game day',
    purpose: 'Parts of the vault are broken on purpose, one at a time, while test clients use it.',
    cluster: {
      voters: 3,
      replicas: facts.lacks.replica === undefined ? { west: 1 } : {},
      seal: facts.slotKinds.includes('pkcs11') ? 'pkcs11' : 'dev',
    },
    grounds: [target === undefined ? 'processes' : 'live'],
    steady: {
      for: '10s',
      expect: ['leaders == 1', 'down-nodes == 0', 'sealed-nodes == 0', 'write-rate > 1/s'],
    },
    workloads: ['register', 'set', 'session'].map((use) => ({
      use,
      with: { clients: 3, pause: '200ms' },
    })),
    duration: seconds(atMs + BETWEEN_MS),
    settle: '5s',
    timeline,
    objectives: ['error-rate < 2%'],
    // A client waits for each response, so an outage causes few errors. It shows in the rate.
    aborts: ['write-rate < 0.1/s for 15s'],
    checks: ['linearizable', 'set-elements', 'session-guarantees', 'same-state'],
  };
  return parseScenario(`${DAY_NAME}.yaml`, stringify(file), vocabulary);
}
