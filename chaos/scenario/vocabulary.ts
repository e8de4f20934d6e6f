import type { z } from 'zod';
import type { EnvironmentName } from './scenario.ts';

/** The properties of a fault that the scenario parser needs. */
export interface FaultSyntax {
  readonly name: string;
  readonly parameters: z.ZodType;
  /** `nodes`: `on` is required. `maybe`: `on` is optional. `none`: `on` is not allowed. */
  readonly targets: 'nodes' | 'maybe' | 'none';
  /** Whether the fault lasts until it is healed. Only then may it have `for`. */
  readonly lasting: boolean;
}

export interface WorkloadSyntax {
  readonly name: string;
  readonly parameters: z.ZodType;
}

export interface CheckerSyntax {
  readonly name: string;
  /** Workloads whose histories it can judge. Empty if it inspects the cluster itself. */
  readonly judges: readonly string[];
}

/** The names that scenarios may use. They are passed in, so the parser does not depend on any implementation. */
export interface Vocabulary {
  readonly faults: readonly FaultSyntax[];
  readonly workloads: readonly WorkloadSyntax[];
  readonly checkers: readonly CheckerSyntax[];
  /** Returns the reason if `ground` does not support `fault` with these parameters, otherwise undefined. */
  readonly impossible: (
    fault: string,
    parameters: unknown,
    environment: EnvironmentName,
  ) => string | undefined;
}
