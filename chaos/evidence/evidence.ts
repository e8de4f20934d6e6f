import { errorMessage, type Random } from '../../src/lib/index.ts';
import type { Cluster } from '../environments/environment.ts';
import type { Observation } from '../environments/observation.ts';
import type { LoadMeter } from './load-meter.ts';

/** The part of a cluster that evidence may use. It has no fault controls, because their success proves nothing. */
export type Observed = Pick<
  Cluster,
  'nodes' | 'clock' | 'observe' | 'client' | 'logSince' | 'instruments' | 'aftermath'
>;

export interface Finding {
  readonly seen: boolean;
  /** What was observed, as a clause: "voter-1 did not respond". */
  readonly what: string;
}

/** Looks once. The runner repeats it until it sees the evidence. A probe that throws has seen nothing. */
export type Probe = () => Promise<Finding>;

/** Measurements by node or link. */
export type Levels = ReadonlyMap<string, number>;

/** The circumstances of one injection. */
export interface Scene<Parameters = unknown> {
  readonly id: string;
  readonly cluster: Observed;
  /** The chosen nodes. Empty if the fault has no target. */
  readonly nodes: readonly string[];
  readonly parameters: Parameters;
  /** Returns the same values as the generator of the injection. */
  readonly random: Random;
  /** The cluster just before the injection. */
  readonly before: Observation;
  /** The planned time between the injection and the heal. */
  readonly plannedMs: number;
  /** Whether no other fault has overlapped with this one so far. */
  readonly isAlone: () => boolean;
  /** The result of `calibrate`. */
  readonly usual: Levels;
  /** Names of things that the injection has created. They say where to look, and prove nothing. */
  readonly clues: ReadonlyMap<string, string>;
  /** The requests of the injection's clients, and the responses to them. */
  readonly load: Omit<LoadMeter, 'attach'>;
}

export interface Probes {
  /** Sees the fault while it lasts. */
  readonly during: Probe;
  /**
   * Sees that the fault has ended before its heal, as when systemd restarts a killed node. It is first called when
   * `during` has seen the fault. Absent if nothing but the runner can end the fault.
   */
  readonly gone?: Probe;
  /** Sees that the fault is gone. It is first called after the heal. */
  readonly after: Probe;
}

/** The observations that prove a fault and its heal. */
export interface FaultEvidence<Parameters = unknown> {
  /** When `during` is first called. The default is the end of the injection. */
  readonly from?: 'start' | 'heal';
  /** Extra time for the probes and `calibrate`, if nodes notice the fault only in a periodic job. */
  readonly periodMs?: number;
  /** Whether a supervisor of a running cluster, such as systemd, may rightly end the fault before its heal. */
  readonly isSupervised?: boolean;
  /** Measures the steady cluster, before the first fault of the run. */
  readonly calibrate?: (cluster: Observed, parameters: Parameters) => Promise<Levels>;
  /** Called just before the injection, and again if it throws. */
  readonly watch: (scene: Scene<Parameters>) => Probes | Promise<Probes>;
}

export function finding(seen: boolean, ifSeen: string, otherwise: string): Finding {
  return { seen, what: seen ? ifSeen : otherwise };
}

/** Evidence of something that holds while the fault lasts, and not afterwards. */
export function condition(
  holds: (scene: Scene) => Promise<boolean>,
  ifSo: string,
  otherwise: string,
): FaultEvidence {
  return {
    watch: (scene) => ({
      during: async () => finding(await holds(scene), ifSo, otherwise),
      after: async () => finding(!(await holds(scene)), otherwise, ifSo),
    }),
  };
}

/** Calls a probe, and turns its failure into a finding. */
export function look(probe: Probe): Promise<Finding> {
  return probe().catch((error: unknown) => ({ seen: false, what: errorMessage(error) }));
}

export const namesOf = (cluster: Pick<Observed, 'nodes'>): readonly string[] =>
  cluster.nodes.map(({ name }) => name);

/** The chosen nodes, or all of them if the step names none. */
export function affected({ cluster, nodes }: Pick<Scene, 'cluster' | 'nodes'>): readonly string[] {
  return nodes.length > 0 ? nodes : namesOf(cluster);
}

/** Every probe must see its evidence, but not at the same moment, because other faults may hide each for a while. */
export function all(probes: readonly Probe[]): Probe {
  let found: readonly Finding[] = [];
  return async () => {
    if (probes.length === 0) return { seen: false, what: 'it affected no node' };
    found = await Promise.all(
      probes.map(async (probe, at) => (found[at]?.seen === true ? found[at] : await look(probe))),
    );
    const missing = found.filter(({ seen }) => !seen);
    return finding(missing.length === 0, joined(found), joined(missing));
  };
}

/** One of the probes must see its evidence. */
export function any(probes: readonly Probe[]): Probe {
  return async () => {
    const found = await Promise.all(probes.map(look));
    const hits = found.filter(({ seen }) => seen);
    return finding(hits.length > 0, joined(hits), joined(found));
  };
}

/** The probe must see its evidence at every look for this long, because the fault comes and goes. */
export function steadily({ clock }: Observed, forMs: number, probe: Probe): Probe {
  let sinceMs: number | undefined;
  return async () => {
    const found = await look(probe);
    const nowMs = clock.monotonicMs();
    sinceMs = found.seen ? (sinceMs ?? nowMs) : undefined;
    if (sinceMs === undefined) return found;
    return finding(nowMs - sinceMs >= forMs, found.what, `${found.what}, but not for long enough`);
  };
}

export const CONFIRM_MS = 500;

/** On a running cluster, a sign must last for a second look, because one request can mislead. */
export function confirmed(cluster: Observed, create: () => Probe): Probe {
  return cluster.aftermath === undefined
    ? create()
    : steadily(cluster, CONFIRM_MS, () => create()());
}

/** Measures all nodes at the same time. */
export async function levelsOf(
  cluster: Observed,
  measure: (node: string) => Promise<number>,
): Promise<Levels> {
  const levels = namesOf(cluster).map(async (node) => [node, await measure(node)] as const);
  return new Map(await Promise.all(levels));
}

const joined = (found: readonly Finding[]) =>
  [...new Set(found.map(({ what }) => what))].join('; ');
