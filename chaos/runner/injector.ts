import { setMaxListeners } from 'node:events';
import { errorMessage, sleep } from '../../src/lib/index.ts';
import type { Levels } from '../evidence/evidence.ts';
import { faultNamed } from '../faults/catalogue.ts';
import type { Fault } from '../faults/fault.ts';
import { untilHealthy } from '../faults/healthy.ts';
import type { TimelineStep } from '../scenario/scenario.ts';
import { formatDuration } from '../scenario/units.ts';
import { FaultRun, type FaultRunParts, type Occurrence } from './fault-run.ts';
import type { FaultRecord } from './record.ts';
import { TimelineClock } from './timeline-clock.ts';

/** Shorter waits for earlier faults are not reported. */
const REPORTED_WAIT_MS_MIN = 1_000;
const LATE_POLL_MS = 100;
const CALIBRATIONS_MAX = 5;
const CALIBRATE_AGAIN_MS = 1_000;

/** Returns all injections of a timeline, ordered by time. The same seed gives the same result. */
export function occurrencesOf(
  timeline: readonly TimelineStep[],
  seed: number,
): readonly Occurrence[] {
  const all = timeline.flatMap((step) => {
    const times: number[] = [];
    for (let at = step.atMs; at < step.untilMs || at === step.atMs; at += step.everyMs ?? 0) {
      times.push(at);
      if (step.everyMs === undefined) break;
    }
    return times.map((atMs) => ({ step, atMs }));
  });
  const ordered = all.sort((a, b) => a.atMs - b.atMs);
  return ordered.map((one, at) => ({
    ...one,
    id: `${at + 1}-${one.step.fault}`,
    seed: one.step.draw ?? seed * 1_000 + at,
  }));
}

export interface InjectorParts
  extends Pick<FaultRunParts, 'cluster' | 'now' | 'progress' | 'interrupted' | 'waitMs'> {
  /** Replaces the catalogue of faults. */
  readonly faultNamed?: ((name: string) => Fault) | undefined;
}

/** Injects the faults of a timeline and undoes them, whatever happens. */
export class Injector {
  readonly records: FaultRecord[] = [];
  readonly #parts: InjectorParts;
  readonly #faultNamed: (name: string) => Fault;

  constructor(parts: InjectorParts) {
    this.#parts = parts;
    this.#faultNamed = parts.faultNamed ?? faultNamed;
  }

  /**
   * Injects each fault at its time. Resolves after `durationMs`, or when the signal is aborted, as soon as every fault
   * is undone and its evidence is judged. The timeline pauses while a fault waits for its evidence or for the heal of
   * earlier ones, so everything after it is delayed by the same time, including the end. A heal without evidence ends
   * the timeline, because further faults would hit a cluster that is already harmed.
   */
  async run(
    occurrences: readonly Occurrence[],
    durationMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { cluster } = this.#parts;
    const usual = new Map<TimelineStep, Levels | string>();
    for (const step of new Set(occurrences.map((one) => one.step)))
      if (!signal.aborted) usual.set(step, await this.#calibrate(step, signal));
    const ended = new AbortController();
    const over = AbortSignal.any([signal, ended.signal]);
    // Every injection listens to these signals.
    setMaxListeners(0, over, signal);
    const timeline = new TimelineClock(cluster.clock);
    const active = new Set<FaultRun>();
    const { records } = this;
    const parts = { ...this.#parts, records, timeline, active, over, aborted: signal };
    const done: Promise<void>[] = [];
    try {
      for (const one of occurrences) {
        const { step } = one;
        await timeline.until(one.atMs, over);
        // The limits of a running cluster assume that a fault is gone after its planned time.
        const isLate = () => !over.aborted && [...active].some((run) => run.endsBefore(one.atMs));
        while (cluster.aftermath !== undefined && isLate())
          await timeline.pauseFor(sleep(cluster.clock, LATE_POLL_MS, over));
        if (cluster.aftermath !== undefined && [...active].every((run) => run.isHealing))
          await timeline.pauseFor(Promise.all(done));
        const obstacle = step.afterHealed
          ? await timeline.pauseFor(this.#untilHealed(step, done, over))
          : undefined;
        if (over.aborted) break;
        const run = new FaultRun(one, this.#faultNamed(step.fault), parts);
        const levels = obstacle ?? usual.get(step) ?? new Map<string, number>();
        if (typeof levels === 'string') run.fail(`It was left out, for ${levels}`);
        else done.push(run.run(levels).then((isHealed) => (isHealed ? undefined : ended.abort())));
      }
      await timeline.until(durationMs, over);
    } finally {
      ended.abort();
      await Promise.all(done);
    }
  }

  /** @returns the usual levels of what the fault changes, or why they cannot be measured. */
  async #calibrate(step: TimelineStep, signal: AbortSignal): Promise<Levels | string> {
    const { cluster } = this.#parts;
    const { calibrate, periodMs = 0 } = this.#faultNamed(step.fault).evidence;
    const periodEndMs = cluster.clock.monotonicMs() + periodMs;
    for (let attempt = 1; ; attempt++) {
      try {
        return (await calibrate?.(cluster, step.parameters)) ?? new Map();
      } catch (error) {
        const isLast = attempt >= CALIBRATIONS_MAX && cluster.clock.monotonicMs() >= periodEndMs;
        if (isLast || signal.aborted)
          return `its effect cannot be measured: ${errorMessage(error)}`;
      }
      await sleep(cluster.clock, CALIBRATE_AGAIN_MS, signal);
    }
  }

  /**
   * Waits until the earlier faults are healed and every node serves again.
   * @returns the reason if the cluster did not recover.
   */
  async #untilHealed(
    step: TimelineStep,
    before: readonly Promise<void>[],
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { cluster, now, progress } = this.#parts;
    const startedAt = now();
    try {
      await Promise.all(before);
      await untilHealthy(
        { cluster, signal },
        cluster.nodes.map((node) => node.name),
      );
    } catch (error) {
      return `the faults before it had not healed: ${errorMessage(error)}`;
    }
    const waitedMs = Math.round(now() - startedAt);
    if (waitedMs >= REPORTED_WAIT_MS_MIN && !signal.aborted)
      progress({
        kind: 'remark',
        text: `${step.fault} waited ${formatDuration(waitedMs)} until all before it was healed`,
      });
    return undefined;
  }
}
