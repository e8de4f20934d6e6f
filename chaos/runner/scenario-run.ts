import { setMaxListeners } from 'node:events';
import { errorMessage, type Random, sleep } from '../../src/lib/index.ts';
import { checkerNamed } from '../checkers/catalogue.ts';
import type { Judgement } from '../checkers/checker.ts';
import { differingBuilds } from '../environments/differing-builds.ts';
import type { Cluster } from '../environments/environment.ts';
import { back } from '../evidence/nodes.ts';
import { History } from '../history/history.ts';
import type { Assertion } from '../scenario/assertion.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { workloadNamed } from '../workloads/catalogue.ts';
import { buildsOf, changesBuilds } from './builds.ts';
import { Injector, type InjectorParts, occurrencesOf } from './injector.ts';
import { Lookout } from './lookout.ts';
import { judgeAssertion, type Measured } from './measure.ts';
import type { Progress } from './progress.ts';
import type {
  AssertionRecord,
  BuildRecord,
  CheckRecord,
  FaultRecord,
  Phase,
  PhaseRecord,
  Sample,
  Sighting,
  Verdict,
  WorkloadRecord,
} from './record.ts';
import { withRecoveries } from './recovery.ts';
import { Sampler } from './sampler.ts';
import { verdictOf } from './verdict.ts';
import { recoveryHistory, type WorkloadRun, workloadRecord } from './workload-run.ts';

/** Number of attempts to observe a steady state. Each takes as long as the scenario says. */
const STEADY_LOOKS = 5;

/** Time limit for the final reads of all workloads. */
const CONCLUDE_MS = 120_000;

/** How long the members may take to come back after the settling time. It is short if a heal was awaited in vain. */
const ENDING_MS = { healed: 120_000, unhealed: 10_000 };

export type PhaseTimes = readonly PhaseRecord[];

interface RunDeps extends Pick<InjectorParts, 'faultNamed' | 'waitMs'> {
  readonly seed: number;
  readonly signal: AbortSignal;
  readonly progress: Progress;
  readonly mayMixBuilds?: boolean;
  readonly workers?: number | undefined;
}

/** One run of a scenario: steady state, faults, settling and checks. The results stay readable afterwards. */
export class ScenarioRun {
  readonly uses: readonly WorkloadRun[];
  steadyState: readonly AssertionRecord[] = [];
  objectives: readonly AssertionRecord[] = [];
  readonly checks: CheckRecord[] = [];
  faults: readonly FaultRecord[] = [];
  aborted: AssertionRecord | undefined;
  ending: Sighting | undefined;
  workerReads = 0;
  readonly #scenario: Scenario;
  readonly #cluster: Cluster;
  readonly #parts: RunDeps;
  readonly #sampler: Sampler;
  readonly #phases: PhaseRecord[] = [];
  #unlikeAtFirst: string | undefined;
  readonly #startedAt: number;
  readonly #workOver = new AbortController();
  /** Ends the timeline after an interruption or an abort condition. */
  readonly #timelineOver = new AbortController();

  constructor(scenario: Scenario, cluster: Cluster, random: Random, parts: RunDeps) {
    this.#scenario = scenario;
    this.#cluster = cluster;
    this.#parts = parts;
    this.#startedAt = cluster.clock.monotonicMs();
    // Every client listens to this signal.
    setMaxListeners(0, this.#workOver.signal);
    this.uses = scenario.workloads.map(({ workload: name, label, parameters }) => {
      const history = new History(cluster.clock, this.#startedAt);
      const work = { cluster, parameters, label, history, random, signal: this.#workOver.signal };
      return { name, label, workload: workloadNamed(name), history, work };
    });
    this.#sampler = new Sampler(
      cluster,
      this.uses.map((use) => use.history),
      () => this.#now(),
    );
  }

  get samples(): readonly Sample[] {
    return this.#sampler.samples;
  }

  /** Runs the scenario to its end. An interruption ends it early, and everything is healed. */
  async go(): Promise<PhaseTimes> {
    const interrupt = () => this.#timelineOver.abort();
    this.#parts.signal.addEventListener('abort', interrupt, { once: true });
    if (this.#parts.signal.aborted) interrupt();
    const samplingOver = new AbortController();
    let background: Promise<unknown> = Promise.resolve();
    try {
      await this.#phase('start', async () => {
        for (const { workload, work } of this.uses) await workload.prepare?.(work);
      });
      background = Promise.all([
        this.#sampler.run(samplingOver.signal, (sample) => this.#sampled(sample)),
        ...this.uses.map(({ workload, work }) => workload.run(work)),
      ]);
      // The promise is awaited below. Until then, its rejection must not end the process.
      background.catch(() => this.#timelineOver.abort());
      await this.#phase('steady', () => this.#watchSteadyState());
      if (this.#isSteady()) {
        await this.#phase('timeline', () => this.#doFaults());
        await this.#phase('settle', () => this.#settle());
      }
    } finally {
      this.#parts.signal.removeEventListener('abort', interrupt);
      this.#workOver.abort();
      samplingOver.abort();
      await background;
    }
    if (this.#isSteady() && !this.#interrupted) await this.#phase('check', () => this.#check());
    return this.#phases;
  }

  get builds(): readonly BuildRecord[] {
    return buildsOf(this.samples);
  }

  /**
   * Describes nodes with different builds if the scenario expects a single one. The results of the run are then not
   * about one program.
   */
  get unlikeBuilds(): string | undefined {
    if (this.#parts.mayMixBuilds === true || changesBuilds(this.#scenario)) return undefined;
    return differingBuilds(this.builds);
  }

  get broken(): string | undefined {
    return this.#cluster.broken?.();
  }

  verdict(): Verdict {
    return verdictOf(this, { interrupted: this.#interrupted });
  }

  workloadRecords(): readonly WorkloadRecord[] {
    return this.uses.map((use) => workloadRecord(use, this.#steadyUntil));
  }

  get #steadyUntil(): number {
    return this.#phases.find((one) => one.phase === 'steady')?.to ?? 0;
  }

  get #interrupted(): boolean {
    return this.#parts.signal.aborted;
  }

  /** Ends the waits for evidence of heals. A running cluster stays, so its heals are awaited also after Ctrl-C. */
  get #healsAbandoned(): AbortSignal {
    return this.#cluster.aftermath === undefined
      ? this.#parts.signal
      : new AbortController().signal;
  }

  #isSteady(): boolean {
    // No faults are injected if the nodes unexpectedly run different builds.
    return this.steadyState.every((one) => one.holds) && this.#unlikeAtFirst === undefined;
  }

  async #phase(phase: Phase, what: () => Promise<void>): Promise<void> {
    const from = this.#now();
    this.#parts.progress({ kind: 'phase', phase, at: from });
    try {
      await what();
      if ((this.#parts.workers ?? 0) > 0)
        this.workerReads = (await this.#cluster.workerReads?.()) ?? 0;
    } finally {
      this.#phases.push({ phase, from, to: this.#now() });
    }
  }

  /** Waits for a steady state. Tries several times, because a new cluster or a busy machine may need a while. */
  async #watchSteadyState(): Promise<void> {
    for (let attempt = 1; attempt <= STEADY_LOOKS; attempt++) {
      const from = this.#now();
      await sleep(this.#cluster.clock, this.#scenario.steadyMs, this.#timelineOver.signal);
      if (this.#interrupted) return;
      this.#unlikeAtFirst = this.unlikeBuilds;
      this.steadyState = this.#judge('steady state', this.#scenario.steadyState, from);
      // Waiting does not help if the builds differ.
      if (this.#isSteady() || this.#unlikeAtFirst !== undefined) return;
      if (this.#timelineOver.signal.aborted) return;
    }
  }

  async #doFaults(): Promise<void> {
    const { timeline, durationMs } = this.#scenario;
    const injector = new Injector({
      cluster: this.#cluster,
      now: () => this.#now(),
      progress: this.#parts.progress,
      interrupted: this.#healsAbandoned,
      faultNamed: this.#parts.faultNamed,
      waitMs: this.#parts.waitMs,
    });
    const occurrences = occurrencesOf(timeline, this.#parts.seed);
    try {
      await injector.run(occurrences, durationMs, this.#timelineOver.signal);
    } finally {
      this.faults = injector.records;
      // Heals everything that an undo step may have missed, because the environment tracks all changes.
      await this.#cluster.heal();
    }
  }

  async #settle(): Promise<void> {
    const { signal, waitMs } = this.#parts;
    await sleep(this.#cluster.clock, this.#scenario.settleMs, signal);
    const abandoned = this.#healsAbandoned;
    if (abandoned.aborted || (this.#interrupted && this.faults.length === 0)) return;
    const isUnhealed = this.faults.some(
      ({ evidence, healedAt, healthyAt }) =>
        evidence?.heal?.seen === false || (healedAt !== undefined && healthyAt === undefined),
    );
    const deadline = this.#now() + (waitMs?.heal ?? ENDING_MS[isUnhealed ? 'unhealed' : 'healed']);
    using lookout = new Lookout(this.#cluster.clock, () => this.#now());
    lookout.start(back(this.#cluster));
    const ending = await lookout.until(() => deadline, abandoned);
    if (!abandoned.aborted) this.ending = ending;
  }

  async #check(): Promise<void> {
    await this.#conclude();
    const final = await this.#cluster.observe();
    const histories = this.uses.map((use) => recoveryHistory(use, this.#steadyUntil));
    this.faults = withRecoveries(this.faults, histories, this.#now());
    const from = this.#phases.find((one) => one.phase === 'timeline')?.from ?? 0;
    this.objectives = this.#judge('objective', this.#scenario.objectives, from);
    for (const name of this.#scenario.checks) {
      const checker = checkerNamed(name);
      const judge = checker.check({
        histories: this.uses
          .filter((use) => checker.judges.includes(use.name))
          .map(({ name: workload, label, work, history }) => ({
            workload,
            label,
            parameters: work.parameters,
            entries: history.entries,
          })),
        cluster: this.#cluster,
        faults: this.faults,
        final,
        signal: this.#parts.signal,
      });
      // A check that throws has proved nothing, and the remaining checks still run.
      const judgement = await judge.catch((error: unknown): Judgement => {
        return { kind: 'undecided', because: `the check itself failed: ${errorMessage(error)}` };
      });
      const result = { name, summary: checker.summary, ...judgement };
      this.checks.push(result);
      this.#parts.progress({ kind: 'check', result });
    }
  }

  /**
   * Runs the final reads of all workloads at the same time. If the cluster never answers them, this is reported after a
   * timeout.
   */
  async #conclude(): Promise<void> {
    const { clock } = this.#cluster;
    const isOver = new AbortController();
    const open = new Set(this.uses);
    const reads = this.uses.map(async (use) => {
      await use.workload.conclude?.(use.work);
      open.delete(use);
    });
    const all = Promise.all(reads).finally(() => isOver.abort());
    await Promise.race([all, sleep(clock, CONCLUDE_MS, isOver.signal)]);
    // The promise is no longer awaited, so its rejection must not end the process.
    all.catch(() => undefined);
    if (open.size === 0) return;
    const result = {
      name: 'last-reads',
      summary: 'the healed cluster answers what workloads ask in the end',
      kind: 'undecided',
      because: `no answer within ${CONCLUDE_MS} ms to ${[...open].map((use) => use.label).join(', ')}`,
    } as const;
    this.checks.push(result);
    this.#parts.progress({ kind: 'check', result });
  }

  #judge(what: string, assertions: readonly Assertion[], fromMs: number) {
    return assertions.map((assertion) => {
      const result = judgeAssertion(assertion, this.#measured(fromMs));
      this.#parts.progress({ kind: 'assertion', what, result });
      return result;
    });
  }

  #measured(fromMs: number): Measured {
    return {
      fromMs,
      toMs: this.#now(),
      samples: this.samples,
      entries: this.uses.flatMap((use) => use.history.entries),
      faults: this.faults,
    };
  }

  #sampled(sample: Sample): void {
    this.#parts.progress({ kind: 'sample', sample });
    const timelineRuns = this.#phases.at(-1)?.phase === 'steady' && this.#isSteady();
    if (!timelineRuns || this.aborted !== undefined) return;
    const sinceFaults = this.#now() - (this.#phases.at(-1)?.to ?? 0);
    for (const assertion of this.#scenario.aborts) {
      const forMs = assertion.forMs ?? 0;
      if (sinceFaults < forMs) continue;
      const result = judgeAssertion(assertion, this.#measured(this.#now() - Math.max(1, forMs)));
      if (!result.holds) continue;
      this.aborted = result;
      this.#parts.progress({ kind: 'assertion', what: 'abort', result });
      this.#timelineOver.abort();
      return;
    }
  }

  #now(): number {
    return this.#cluster.clock.monotonicMs() - this.#startedAt;
  }
}
