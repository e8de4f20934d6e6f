import { setMaxListeners } from 'node:events';
import { errorMessage, SeededRandom, sleep } from '../../src/lib/index.ts';
import type { Cluster } from '../environments/environment.ts';
import { faultNamed } from '../faults/catalogue.ts';
import { untilHealthy } from '../faults/healthy.ts';
import type { TimelineStep } from '../scenario/scenario.ts';
import { formatDuration } from '../scenario/units.ts';
import { chooseNodes } from './choose-nodes.ts';
import { FaultTrace } from './fault-trace.ts';
import type { Progress } from './progress.ts';
import type { FaultRecord } from './record.ts';

/** How long a fault waits for its target, because there may be no leader at the moment. */
const CHOOSE_MS = 60_000;
const CHOOSE_EVERY_MS = 100;
/** How much longer a fault may last, beyond its planned time, until a node has felt it. */
const FELT_MS = 30_000;
/** How long to wait for a node's log entry after the heal. */
const LOG_WAIT_MS = 2_000;
/** Shorter waits for earlier faults are not reported. */
const REPORTED_WAIT_MS_MIN = 1_000;
/** The longest time that a Node timer supports. The end of the timeline always comes earlier. */
const FOREVER_MS = 2 ** 31 - 1;

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** One planned injection of a fault. */
export interface Occurrence {
  readonly id: string;
  readonly step: TimelineStep;
  readonly atMs: number;
  /** A separate seed, so the random choices of this fault do not depend on anything else in the run. */
  readonly seed: number;
}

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

interface InjectorParts {
  readonly cluster: Cluster;
  readonly now: () => number;
  readonly progress: Progress;
}

/** Injects the faults of a timeline and undoes them, whatever happens. */
export class Injector {
  readonly records: FaultRecord[] = [];
  readonly #parts: InjectorParts;

  constructor(parts: InjectorParts) {
    this.#parts = parts;
  }

  /**
   * Injects each fault at its time. Resolves after `durationMs`, or when the signal is aborted, as soon as every fault
   * is undone. The timeline pauses while a fault waits for the heal of earlier ones, so everything after it is delayed
   * by the same time, including the end.
   */
  async run(
    occurrences: readonly Occurrence[],
    durationMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#parts.cluster;
    const over = new AbortController();
    // Every injection listens to this signal.
    setMaxListeners(0, over.signal);
    const end = () => over.abort();
    signal.addEventListener('abort', end, { once: true });
    if (signal.aborted) end();
    const done: Promise<void>[] = [];
    let startedAt = clock.monotonicMs();
    const until = (atMs: number) =>
      sleep(clock, Math.max(0, startedAt + atMs - clock.monotonicMs()), over.signal);
    try {
      for (const one of occurrences) {
        await until(one.atMs);
        if (over.signal.aborted) break;
        if (one.step.afterHealed) {
          const heldAt = clock.monotonicMs();
          const isWell = await this.#untilHealed(one, done, over.signal);
          startedAt += clock.monotonicMs() - heldAt;
          if (!isWell) continue;
        }
        done.push(this.#doOne(one, over.signal));
      }
      await until(durationMs);
    } finally {
      end();
      await Promise.all(done);
      signal.removeEventListener('abort', end);
    }
  }

  /**
   * Waits until the earlier faults are undone and every node serves again.
   * @returns false if the timeline is over, or if the cluster did not recover. The latter is recorded as an error of
   * the fault that was left out.
   */
  async #untilHealed(
    { id, step }: Occurrence,
    before: readonly Promise<void>[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { cluster, now, progress } = this.#parts;
    const startedAt = now();
    try {
      await Promise.all(before);
      await untilHealthy(
        { cluster, signal },
        cluster.nodes.map((node) => node.name),
      );
      const waitedMs = Math.round(now() - startedAt);
      if (waitedMs >= REPORTED_WAIT_MS_MIN)
        progress({
          kind: 'remark',
          text: `${step.fault} waited ${formatDuration(waitedMs)} until all before it was healed`,
        });
      return !signal.aborted;
    } catch (error) {
      this.records.push({
        id,
        fault: step.fault,
        parameters: step.parameters,
        nodes: [],
        injectedAt: now(),
        effectiveAt: now(),
        error: `It was left out, for the faults before it had not healed: ${errorMessage(error)}`,
      });
      return false;
    }
  }

  async #doOne(occurrence: Occurrence, over: AbortSignal): Promise<void> {
    const { cluster, now, progress } = this.#parts;
    const { step, id } = occurrence;
    const fault = faultNamed(step.fault);
    const undos: { readonly what: string; readonly action: () => Promise<void> }[] = [];
    const random = new SeededRandom(occurrence.seed);
    const trace = new FaultTrace(cluster, fault);
    const record: Mutable<FaultRecord> = {
      id,
      fault: step.fault,
      parameters: step.parameters,
      nodes: [],
      injectedAt: now(),
      effectiveAt: now(),
    };
    try {
      const chosen = await this.#choose(step, random, over);
      if (chosen === undefined) return;
      const { nodes, leader } = chosen;
      record.nodes = nodes;
      if (leader !== undefined) record.leader = leader;
      record.injectedAt = now();
      this.records.push(record);
      await trace.begin(nodes);
      progress({ kind: 'fault', what: 'injected', fault: step.fault, nodes, at: now() });
      await fault.inject({
        id,
        cluster,
        nodes,
        leader,
        random,
        parameters: step.parameters,
        signal: over,
        witness: (isFelt) => {
          record.felt = isFelt;
        },
        note: (what) => {
          record.notes = [...(record.notes ?? []), what];
          progress({ kind: 'remark', text: what });
        },
        undo: (what, action) => undos.push({ what, action }),
      });
      record.effectiveAt = now();
      if (fault.lasting) {
        await sleep(cluster.clock, step.forMs ?? FOREVER_MS, over);
        // On a slow machine a node may not have felt the fault yet, so the heal waits for it within reason.
        await trace.wasFelt(FELT_MS, over);
      }
    } catch (error) {
      record.error = errorMessage(error);
      if (!this.records.includes(record)) this.records.push(record);
    }
    if (fault.lasting && undos.length > 0) record.healedAt = now();
    for (const { what, action } of undos.reverse()) {
      try {
        await action();
      } catch (error) {
        // The remaining undo steps still run.
        record.error ??= `Cannot ${what}: ${errorMessage(error)}`;
      }
    }
    if (record.healedAt !== undefined) record.healthyAt = now();
    progress({ kind: 'fault', what: 'healed', fault: step.fault, nodes: record.nodes, at: now() });
    const felt = await trace.wasFelt(LOG_WAIT_MS, over);
    if (felt !== undefined) record.felt = felt;
    if (record.felt === false)
      progress({
        kind: 'fault',
        what: 'not felt',
        fault: step.fault,
        nodes: record.nodes,
        at: now(),
      });
  }

  async #choose(step: TimelineStep, random: SeededRandom, over: AbortSignal) {
    const { cluster, now } = this.#parts;
    const deadline = now() + CHOOSE_MS;
    while (!over.aborted) {
      const observation = await cluster.observe();
      const { leader } = observation;
      const nodes =
        step.on === undefined ? [] : chooseNodes(step.on, cluster.nodes, observation, random);
      if (nodes !== undefined) return { nodes, leader };
      if (now() > deadline)
        throw new Error(`There was no ${step.on?.kind ?? 'node'} within ${CHOOSE_MS} ms`);
      await sleep(cluster.clock, CHOOSE_EVERY_MS, over);
    }
    return undefined;
  }
}
