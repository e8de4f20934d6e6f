import type { z } from 'zod';
import type { Random } from '../../src/lib/index.ts';
import type { Capability } from '../environments/capabilities.ts';
import type { Cluster } from '../environments/environment.ts';
import type { FaultControls } from '../environments/fault-controls.ts';
import type { FaultEvidence } from '../evidence/evidence.ts';
import type { LoadMeter } from '../evidence/load-meter.ts';

/**
 * How dangerous a fault is to a production cluster. Operators choose what a game day may use.
 * - `mild`: clients notice little.
 * - `disruptive`: service may stop while the fault lasts.
 * - `destructive`: a node may lose its data, which the cluster must restore.
 */
export type Danger = 'mild' | 'disruptive' | 'destructive';

export interface Injection<Parameters = unknown> {
  /** Unique in the run. Names the network layers and undo steps of this injection. */
  readonly id: string;
  readonly cluster: Cluster;
  /** The chosen nodes. Empty if the fault has no target. */
  readonly nodes: readonly string[];
  readonly parameters: Parameters;
  readonly random: Random;
  /** The leader at the time of the injection, if there is one. */
  readonly leader: string | undefined;
  readonly signal: AbortSignal;
  /** Names of created things, by which the fault's evidence finds them. Absent if no evidence is sought. */
  readonly clues?: Map<string, string>;
  /** Counts a client's requests as evidence. Absent if none is sought. */
  readonly load?: Pick<LoadMeter, 'attach'>;
  /** Looks for the fault's evidence once, in a state that is about to end. Absent if none is sought. */
  readonly lookNow?: () => Promise<unknown>;
  /** Waits for the fault's evidence. Absent if none is sought. */
  readonly isSeenWithin?: (ms: number) => Promise<boolean>;
  /** Adds details to the record that the parameters do not show, such as which bytes were changed. */
  readonly note: (what: string) => void;
  /**
   * Registers an undo step, and must be called before the step that it undoes. All undo steps run in reverse order,
   * even if one fails. Each must be safe to run twice, and safe to run if its step never happened.
   */
  readonly undo: (what: string, action: () => Promise<void>) => void;
}

/** A type of fault, as declared in the catalogue. */
export interface Fault<Parameters = unknown> {
  readonly name: string;
  /** One line for `chaos list`. */
  readonly summary: string;
  readonly danger: Danger;
  readonly targets: 'nodes' | 'maybe' | 'none';
  /** Whether the fault lasts until it is healed. */
  readonly lasting: boolean;
  readonly parameters: z.ZodType<Parameters>;
  /** Capabilities that the environment must have. */
  readonly needs: (parameters: Parameters) => readonly Capability[];
  /** What must be observable while the fault lasts, and after its heal. A run without it does not pass. */
  readonly evidence: FaultEvidence<NoInfer<Parameters>>;
  /** Injects the fault and resolves when it is in effect. */
  readonly inject: (injection: Injection<Parameters>) => Promise<void>;
}

/** Keeps a fault's parameters typed in its declaration, while the catalogue stores all faults as one type. */
export function defineFault<Parameters>(fault: Fault<Parameters>): Fault {
  return {
    ...fault,
    evidence: fault.evidence as FaultEvidence,
    needs: (parameters) => fault.needs(parameters as Parameters),
    inject: (injection) => fault.inject(injection as Injection<Parameters>),
  };
}

/**
 * Returns a fault control that the fault lists in `needs`.
 * @throws Error if the environment does not have it.
 */
export function control<Name extends keyof FaultControls>(
  cluster: Cluster,
  name: Name,
): NonNullable<FaultControls[Name]> {
  const found = cluster.controls[name];
  if (found === undefined) throw new Error(`The ground has no control "${name}"`);
  return found as NonNullable<FaultControls[Name]>;
}

const ATTEMPTS_MAX = 5;
const ATTEMPT_SEEN_MS = 5_000;

/** Repeats an action that can miss by chance. The fault's evidence must be sought `from: 'start'`. */
export async function repeatUntilSeen(
  { isSeenWithin, signal }: Injection,
  action: () => Promise<unknown>,
): Promise<void> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX && !signal.aborted; attempt++) {
    await action();
    if ((await isSeenWithin?.(ATTEMPT_SEEN_MS)) !== false) return;
  }
}
