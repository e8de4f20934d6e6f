import type { Clock, Random } from '../lib/index.ts';
import type { Logger, Metrics } from '../lib/telemetry/index.ts';
import type { PinGuard } from './pin-guard.ts';
import type { PrestartedProcesses } from './prestarted-processes.ts';
import type { TokenDeadlines } from './token.ts';

export const defaultDeadlines: TokenDeadlines = {
  openMs: 15_000,
  loginMs: 10_000,
  generateMs: 100_000,
  callMs: 2_000,
};

export interface TokenOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** The PIN guard, which all tokens of the process share. */
  readonly guard: PinGuard;
  readonly deadlines?: Partial<TokenDeadlines>;
  /** HSM processes that were started in advance, one of which this token may use. */
  readonly prestarted?: PrestartedProcesses;
}
