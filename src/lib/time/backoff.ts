import type { Random } from '../random.ts';

/** A pause that doubles with each failure in a row. */
export interface Backoff {
  /** The pause after the first failure. */
  readonly minMs: number;
  readonly maxMs: number;
}

/** How long to wait after this many failures in a row. */
export function backoffMs({ minMs, maxMs }: Backoff, failures: number): number {
  return Math.min(maxMs, minMs * 2 ** Math.max(0, failures - 1));
}

/** Like {@link backoffMs}, with jitter, so that clients that lost the same server do not all return at once. */
export function spreadBackoffMs(
  backoff: Backoff,
  failures: number,
  random: Pick<Random, 'below'>,
): number {
  const mostMs = backoffMs(backoff, failures);
  const sureMs = Math.floor(mostMs / 2);
  return sureMs + 1 + random.below(Math.ceil(mostMs - sureMs));
}
