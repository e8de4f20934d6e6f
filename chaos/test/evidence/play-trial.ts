import { stringify } from 'yaml';
import { SeededRandom, sleep } from '../../../src/lib/index.ts';
import type { Capability } from '../../environments/capabilities.ts';
import type { Cluster, Environment } from '../../environments/environment.ts';
import { faultNamed } from '../../faults/catalogue.ts';
import type { Fault } from '../../faults/fault.ts';
import { untilHealthy } from '../../faults/healthy.ts';
import { HealPlan } from '../../heal/heal-plan.ts';
import { History } from '../../history/history.ts';
import type { InjectorParts } from '../../runner/injector.ts';
import { ScenarioRun } from '../../runner/scenario-run.ts';
import { parseScenario } from '../../scenario/parse-scenario.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { vocabulary } from '../../vocabulary.ts';
import { workloadNamed } from '../../workloads/catalogue.ts';
import { replacing, type Trial, type TrialGroup, withoutOwnHeal } from './trials.ts';

const WAIT_MS_MIN = 2_000;
const EARLY_END_MS = 6_000;
const { signal } = new AbortController();

export function scenarioOf(
  cluster: object,
  timeline: readonly object[],
  duration = '200ms',
): Scenario {
  const isSimulated = JSON.stringify(timeline).match(/power-cut|duplicate|reorder/) !== null;
  const text = stringify({
    name: 'trial',
    title: 'A trial',
    purpose: 'To see evidence.',
    cluster,
    grounds: [isSimulated ? 'simulation' : 'processes'],
    steady: { for: '100ms' },
    workloads: [{ use: 'register', with: { clients: 1, reads: 0, cas: 0, pause: '200ms' } }],
    duration,
    settle: '1s',
    timeline,
    checks: ['faults-felt'],
  });
  return parseScenario('trial.yaml', text, vocabulary);
}

export function needsOf({ trials, workloads = [] }: TrialGroup): ReadonlySet<Capability> {
  return new Set([
    ...trials.flatMap((trial) => faultNamed(trial.fault).needs(trial.with)),
    ...workloads.flatMap((name) => workloadNamed(name).needs ?? []),
  ]);
}

export async function startGroup(
  environment: Environment,
  group: TrialGroup,
  folder: string,
  seed = 1,
): Promise<Cluster> {
  const cluster = await environment.start(scenarioOf(group.cluster, []).cluster, {
    healPlan: new HealPlan(folder, { scenario: 'trial', ground: environment.name, startedAt: '' }),
    seed,
    workers: group.workers ?? 0,
    needs: needsOf(group),
    signal,
  });
  for (const label of group.workloads ?? []) {
    const workload = workloadNamed(label);
    const parameters = workload.parameters.parse({});
    const history = new History(cluster.clock, 0);
    const random = new SeededRandom(seed);
    await workload.prepare?.({ cluster, label, parameters, history, random, signal });
  }
  if (group.isBlind !== true) return cluster;
  const instruments = { callAt: cluster.instruments?.callAt };
  return replacing(cluster, { instruments, logSince: undefined });
}

export async function play(
  cluster: Cluster,
  scenario: Scenario,
  parts: Pick<InjectorParts, 'faultNamed' | 'waitMs'> & { readonly seed?: number } = {},
): Promise<ScenarioRun> {
  const names = cluster.nodes.map(({ name }) => name);
  await untilHealthy({ cluster, signal }, names);
  const deps = { seed: 1, signal, progress: () => {}, ...parts };
  const run = new ScenarioRun(scenario, cluster, new SeededRandom(deps.seed), deps);
  await run.go();
  return run;
}

/**
 * Plays a fault unchanged, without its injection, and without its heal. The last two runs wait longer for evidence than
 * the first one needed.
 * @returns the reasons of each verdict.
 */
export async function playTrial(cluster: Cluster, group: TrialGroup, trial: Trial) {
  const { heal: ownHeal, ...step } = trial;
  const fault = faultNamed(trial.fault);
  const times = { at: '0ms', ...(fault.lasting ? { for: '100ms' } : {}) };
  const scenario = scenarioOf(group.cluster, [{ ...times, ...step }]);
  const skipped: (() => Promise<void>)[] = [];
  // The skipped steps run when the evidence has been judged, so that the next trial finds a sound cluster.
  const shared = replacing(cluster, {
    async heal() {
      for (const action of skipped.splice(0)) await action();
      await cluster.heal();
    },
  });
  const playWith = async (inject: Fault['inject'], waitMs: InjectorParts['waitMs']) =>
    reasonOf(await play(shared, scenario, { faultNamed: () => ({ ...fault, inject }), waitMs }));
  const undoSteps: string[] = [];
  const recording: Fault['inject'] = (one) =>
    fault.inject({
      ...one,
      undo(what, action) {
        undoSteps.push(what);
        one.undo(what, action);
      },
    });
  const real = await play(cluster, scenario, {
    faultNamed: () => ({ ...fault, inject: recording }),
  });
  const unchanged = reasonOf(real);
  const [record] = real.faults;
  if (unchanged !== 'passed' || record?.evidence?.heal === undefined) return { unchanged };
  const { injection, heal } = record.evidence;
  const uninjected = await playWith(() => Promise.resolve(), {
    injection: WAIT_MS_MIN + Math.max(0, injection.at - record.effectiveAt),
    heal: WAIT_MS_MIN,
  });
  if (ownHeal === 'none' && undoSteps.length === 0)
    return { unchanged, uninjected, unhealed: 'it has no heal' };
  const unhealed = await playWith(
    (one) =>
      fault.inject({ ...withoutOwnHeal(one, trial), undo: (_, action) => skipped.unshift(action) }),
    {
      heal: WAIT_MS_MIN + heal.at - (record.healthyAt ?? injection.at),
      ...(ownHeal === undefined ? {} : { injection: WAIT_MS_MIN }),
    },
  );
  return { unchanged, uninjected, unhealed };
}

/** Plays a long fault that is undone, without the runner's knowledge, a while after it was seen. */
export async function playEarlyEnd(cluster: Cluster, group: TrialGroup, trial: Trial) {
  const fault = faultNamed(trial.fault);
  let lastedMs = Number.POSITIVE_INFINITY;
  const inject: Fault['inject'] = async (one) => {
    const actions: (() => Promise<void>)[] = [];
    await fault.inject({ ...one, undo: (_, action) => actions.unshift(action) });
    const startMs = cluster.clock.monotonicMs();
    const ending = (async () => {
      await one.isSeenWithin?.(Number.POSITIVE_INFINITY);
      await sleep(cluster.clock, EARLY_END_MS);
      lastedMs = cluster.clock.monotonicMs() - startMs;
      for (const action of actions) await action();
    })();
    one.undo('wait for the early end', () => ending);
  };
  const scenario = scenarioOf(group.cluster, [{ at: '0ms', for: '40s', ...trial }], '41s');
  const run = await play(cluster, scenario, { faultNamed: () => ({ ...fault, inject }) });
  const { effectiveAt = 0, healedAt = 0 } = run.faults[0] ?? {};
  return {
    reason: reasonOf(run),
    lastedMs,
    reportedMs: healedAt - effectiveAt,
  };
}

/** Patterns for the result of `playTrial`. */
export function reasonsFor({ fault, heal }: Trial) {
  return {
    uninjected: new RegExp(`^no evidence of ${fault}\\b`),
    unhealed: new RegExp(
      {
        undo: `^no evidence that ${fault}\\b.* was healed`,
        start: `no evidence that ${fault} .* was healed|${fault} .* not healthy`,
        retry: `^no evidence of ${fault}\\b`,
        none: '^it has no heal$',
      }[heal ?? 'undo'],
    ),
  };
}

export function reasonOf(run: ScenarioRun): string {
  const verdict = run.verdict();
  return verdict.kind === 'failed' ? verdict.because.join('\n') : verdict.kind;
}
