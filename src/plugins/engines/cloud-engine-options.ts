import type { Clock, Random } from '../../lib/index.ts';

/** Settings of the node that engines for clouds need. */
export interface CloudEngineOptions {
  readonly random?: Random;
  /** The clock for pauses between retries. */
  readonly clock?: Clock;
  /** The environment variables in which the node's own cloud identity is found. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
}
