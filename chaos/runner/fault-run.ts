import { errorMessage, SeededRandom, sleep } from '../../src/lib/index.ts';
import type { Cluster } from '../environments/environment.ts';
import { type Levels, look, type Probe, type Probes } from '../evidence/evidence.ts';
import { LoadMeter } from '../evidence/load-meter.ts';
import type { Fault } from '../faults/fault.ts';
import type { TimelineStep } from '../scenario/scenario.ts';
import { formatDuration } from '../scenario/units.ts';
import { chooseNodes } from './choose-nodes.ts';
import { Lookout } from './lookout.ts';
import type { Progress } from './progress.ts';
import type { FaultRecord, Sighting } from './record.ts';
import type { TimelineClock } from './timeline-clock.ts';

/** How long a fault waits for its target, because there may be no leader at the moment. */
const CHOOSE_MS = 60_000;
const CHOOSE_EVERY_MS = 100;
/** The longest time that a Node timer supports. The end of the timeline always comes earlier. */
const FOREVER_MS = 2 ** 31 - 1;
/** How long the cluster may take to show a fault beyond its planned time, and to show its heal. */
const WAIT_MS = { injection: 30_000, heal: 120_000 };

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** One planned injection of a fault. */
export interface Occurrence {
  readonly id: string;
  readonly step: TimelineStep;
  readonly atMs: number;
  /** A separate seed, so the random choices of this fault do not depend on anything else in the run. */
  readonly seed: number;
}

/** What all injections of a timeline share. */
export interface FaultRunParts {
  readonly cluster: Cluster;
  readonly now: () => number;
  readonly progress: Progress;
  readonly records: FaultRecord[];
  readonly timeline: TimelineClock;
  /** The injections that have begun, and are not undone yet. */
  readonly active: Set<FaultRun>;
  /** Ends the planned time of every fault. */
  readonly over: AbortSignal;
  /** Heals every fault at once, seen or not. */
  readonly aborted: AbortSignal;
  /** Also ends the wait for evidence of heals. */
  readonly interrupted: AbortSignal;
  /** Replaces the time limits for evidence. */
  readonly waitMs?: Partial<typeof WAIT_MS> | undefined;
}

/** One injection, from the choice of its nodes to the evidence of its heal. No other code judges evidence of faults. */
export class FaultRun {
  readonly #occurrence: Occurrence;
  readonly #fault: Fault;
  readonly #parts: FaultRunParts;
  readonly #record: Mutable<FaultRecord>;
  readonly #undos: { readonly what: string; readonly action: () => Promise<void> }[] = [];
  readonly #clues = new Map<string, string>();
  readonly #load = new LoadMeter();
  readonly #overlapping = new Set<FaultRun>();
  /** Whether the fault ends without any progress of the timeline or of its own evidence. */
  #endsByItself = true;

  constructor(occurrence: Occurrence, fault: Fault, parts: FaultRunParts) {
    const { id, step } = occurrence;
    this.#occurrence = occurrence;
    this.#fault = fault;
    this.#parts = parts;
    const times = { injectedAt: parts.now(), effectiveAt: parts.now() };
    this.#record = { id, fault: step.fault, parameters: step.parameters, nodes: [], ...times };
  }

  /** Whether the fault is planned to be over before this time of the timeline. */
  endsBefore(ms: number): boolean {
    const { atMs, step } = this.#occurrence;
    return atMs + (this.#fault.lasting ? (step.forMs ?? FOREVER_MS) : 0) < ms;
  }

  get isHealing(): boolean {
    return this.#record.healedAt !== undefined;
  }

  /** Records why the fault could not be injected. */
  fail(error: string): void {
    const { records } = this.#parts;
    this.#record.error = error;
    if (!records.includes(this.#record)) records.push(this.#record);
  }

  /** @returns false if the cluster did not show the heal. */
  async run(usual: Levels): Promise<boolean> {
    const { active, interrupted } = this.#parts;
    const record = this.#record;
    for (const other of active) {
      other.#overlapping.add(this);
      this.#overlapping.add(other);
    }
    active.add(this);
    const probes = await this.#inject(usual).catch((error: unknown) => {
      this.fail(errorMessage(error));
      return undefined;
    });
    this.#endsByItself = true;
    await this.#undo();
    active.delete(this);
    // A running cluster may still have the fault, so it must not get another one.
    if (record.error !== undefined && this.#parts.cluster.aftermath !== undefined) return false;
    if (probes === undefined || record.error !== undefined || interrupted.aborted) return true;
    const injection =
      record.evidence?.injection ?? this.#judge(await this.#await(probes.during, 'injection'));
    const heal = await this.#await(probes.after, 'heal');
    if (interrupted.aborted) return true;
    record.evidence = { injection, heal };
    if (heal.seen) return true;
    delete record.healthyAt;
    this.#report('not healed');
    return false;
  }

  /** Injects the fault, and resolves when its heal is due. */
  async #inject(usual: Levels): Promise<Probes | undefined> {
    const { cluster, now, progress, records, aborted, over } = this.#parts;
    const { id, step } = this.#occurrence;
    const { lasting, evidence, inject } = this.#fault;
    const record = this.#record;
    const prepared = await this.#prepare(usual);
    if (prepared === undefined || aborted.aborted) return undefined;
    const { probes, ...choice } = prepared;
    record.nodes = choice.nodes;
    if (choice.leader !== undefined) record.leader = choice.leader;
    record.injectedAt = now();
    records.push(record);
    this.#report('injected');
    using lookout = new Lookout(cluster.clock, now);
    using earlyEnd = new Lookout(cluster.clock, now);
    const watch = () =>
      lookout.start(probes.during, () => {
        if (probes.gone !== undefined) earlyEnd.start(probes.gone);
      });
    if (evidence.from === 'start') watch();
    await inject({
      ...choice,
      id,
      cluster,
      parameters: step.parameters,
      signal: aborted,
      clues: this.#clues,
      load: this.#load,
      lookNow: () => look(probes.during),
      async isSeenWithin(ms) {
        const deadline = now() + ms;
        return (await lookout.until(() => deadline, aborted)).seen;
      },
      note(what) {
        record.notes = [...(record.notes ?? []), what];
        progress({ kind: 'remark', text: what });
      },
      undo: (what, action) => this.#undos.push({ what, action }),
    });
    record.effectiveAt = now();
    if (evidence.from === undefined) watch();
    this.#endsByItself = step.forMs !== undefined;
    if (lasting) await sleep(cluster.clock, step.forMs ?? FOREVER_MS, over);
    if (evidence.from !== 'heal') await this.#hold(lookout);
    if (earlyEnd.sighting !== undefined) this.#endedEarly(earlyEnd.sighting);
    return probes;
  }

  /** The timeline pauses during each attempt, so that a later fault with quicker readings does not overtake this one. */
  async #prepare(usual: Levels) {
    const { cluster, now, aborted, timeline } = this.#parts;
    const deadline = now() + CHOOSE_MS;
    while (!aborted.aborted) {
      try {
        return await timeline.pauseFor(this.#chooseAndWatch(usual));
      } catch (error) {
        if (now() > deadline) throw error;
      }
      await sleep(cluster.clock, CHOOSE_EVERY_MS, aborted);
    }
    return undefined;
  }

  /** Chooses the nodes, and takes the readings with which the evidence is compared. */
  async #chooseAndWatch(usual: Levels) {
    const { cluster } = this.#parts;
    const { id, step, seed } = this.#occurrence;
    const before = await cluster.observe();
    const choose = () => {
      const random = new SeededRandom(seed);
      const nodes =
        step.on === undefined ? [] : chooseNodes(step.on, cluster.nodes, before, random);
      if (nodes !== undefined) return { nodes, random };
      throw new Error(`There was no ${step.on?.kind ?? 'node'} within ${CHOOSE_MS} ms`);
    };
    const probes = await this.#fault.evidence.watch({
      ...choose(),
      id,
      cluster,
      parameters: step.parameters,
      before,
      plannedMs: step.forMs ?? FOREVER_MS,
      isAlone: () => this.#overlapping.size === 0,
      usual,
      clues: this.#clues,
      load: this.#load,
    });
    return { ...choose(), leader: before.leader, probes };
  }

  /** Keeps the fault in effect until it is seen. The timeline waits, so that no unplanned overlap arises. */
  async #hold(lookout: Lookout): Promise<void> {
    const { active, timeline, aborted } = this.#parts;
    const { longestMs = FOREVER_MS } = this.#occurrence.step;
    this.#endsByItself = false;
    const allowedUntil = this.#record.effectiveAt + (this.#fault.lasting ? longestMs : FOREVER_MS);
    const deadline = this.#deadline('injection', () =>
      [...active].some((one) => one.#endsByItself),
    );
    const waiting = lookout.until(() => Math.min(deadline(), allowedUntil), aborted);
    const sighting = await (lookout.sighting === undefined ? timeline.pauseFor(waiting) : waiting);
    if (sighting.seen || sighting.at < allowedUntil) this.#judge(sighting);
    else this.#judge({ ...sighting, what: `${sighting.what}, and the target allows no more time` });
  }

  /** A fault that did not last does not count, unless that was to be expected. Its record then has the real length. */
  #endedEarly({ what, at }: Sighting): void {
    const record = this.#record;
    const { nodes, effectiveAt, evidence } = record;
    const text = `it ended after ${formatDuration(Math.round(at - effectiveAt))}, before its heal: ${what}`;
    const isShared = (others: readonly string[]) =>
      others.length === 0 || nodes.length === 0 || others.some((node) => nodes.includes(node));
    const isExpected =
      (this.#fault.evidence.isSupervised === true && this.#parts.cluster.aftermath !== undefined) ||
      [...this.#overlapping].some((other) => isShared(other.#record.nodes));
    record.healedAt = at;
    if (isExpected && evidence !== undefined)
      this.#judge({ ...evidence.injection, what: `${evidence.injection.what}; ${text}` });
    else this.#judge({ seen: false, what: text, at });
  }

  #judge(injection: Sighting): Sighting {
    this.#record.evidence = { injection };
    this.#record.felt = injection.seen;
    if (!injection.seen) this.#report('not felt');
    return injection;
  }

  async #undo(): Promise<void> {
    const { now, records } = this.#parts;
    const record = this.#record;
    if (!records.includes(record)) return;
    if (this.#fault.lasting && this.#undos.length > 0) record.healedAt ??= now();
    let isUndone = true;
    for (const { what, action } of this.#undos.reverse()) {
      try {
        await action();
      } catch (error) {
        // The remaining undo steps still run.
        isUndone = false;
        record.error ??= `Cannot ${what}: ${errorMessage(error)}`;
      }
    }
    if (isUndone && record.healedAt !== undefined) record.healthyAt = now();
    this.#report(isUndone ? 'healed' : 'not healed');
  }

  async #await(probe: Probe, of: keyof typeof WAIT_MS): Promise<Sighting> {
    const { cluster, now, active, interrupted } = this.#parts;
    using lookout = new Lookout(cluster.clock, now);
    lookout.start(probe);
    return await lookout.until(
      this.#deadline(of, () => active.size > 0),
      interrupted,
    );
  }

  /** The time limit starts again as long as another fault may hide the evidence. */
  #deadline(of: keyof typeof WAIT_MS, mayBeHidden: () => boolean): () => number {
    const { now, waitMs } = this.#parts;
    const limitMs = waitMs?.[of] ?? WAIT_MS[of] + (this.#fault.evidence.periodMs ?? 0);
    let fromMs = now();
    return () => {
      if (mayBeHidden()) fromMs = now();
      return fromMs + limitMs;
    };
  }

  #report(what: 'injected' | 'healed' | 'not healed' | 'not felt'): void {
    const { fault, nodes } = this.#record;
    this.#parts.progress({ kind: 'fault', what, fault, nodes, at: this.#parts.now() });
  }
}
