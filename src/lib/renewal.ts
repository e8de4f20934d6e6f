import type { Cancellation } from './cancellation.ts';
import type { Clock } from './clock.ts';
import type { Random } from './random.ts';
import { sleep } from './sleep.ts';

/** The lifetime of a token, or of a login at another server. */
export interface Life {
  readonly ttlMs: number;
  readonly isRenewable: boolean;
}

/** The new lifetime; undefined if there was no response; `cut-off` if the node cannot reach the leader. */
export type Renewal = Life | 'cut-off' | undefined;

/** The result of a token's renewal that has failed for a temporary reason. */
export function missedRenewal({ code }: { readonly code: string }): Renewal {
  return code === 'replication.unreachable' ? 'cut-off' : undefined;
}

export interface RenewalPorts {
  /**
   * Renews the token or login once.
   * @throws the error with which the renewal was refused.
   */
  renew(): Promise<Renewal>;
  /** Resolves at that wall time, or earlier if there is nothing left to renew. */
  wait(untilMs: number): Promise<void>;
  isOver(): boolean;
  readonly clock: Clock;
  readonly random: Pick<Random, 'below'>;
}

const PAUSE_MS_MIN = 1_000;
/** A renewal that returns less than this part of the previous lifetime is close to the maximum lifetime. */
const SHORTENED = 0.9;
/** Timers pause while the machine sleeps, so the wall time is checked this often. */
const CHECK_INTERVAL_MS = 30_000;

/**
 * Renews a token or login for as long as the server allows it.
 *
 * @returns while some of its lifetime is left, so that it can be replaced; or when it has expired.
 * @throws the error with which a renewal was refused: it may have expired.
 */
export async function keepRenewed(first: Life, ports: RenewalPorts): Promise<void> {
  const { clock, random } = ports;
  let { ttlMs, isRenewable } = first;
  let endsAtMs = clock.wallMs() + ttlMs;
  let isLast = false;
  while (!ports.isOver()) {
    const leftMs = endsAtMs - clock.wallMs();
    // Renews after between a half and two thirds of the remaining time, so that there is time to retry. If it could
    // never be renewed, it is used for longer.
    const part = (first.isRenewable ? 0.5 : 0.75) + random.below(150) / 1_000;
    // Returns early, because the caller needs a moment to switch to a replacement.
    if (isLast && leftMs * part < PAUSE_MS_MIN) return;
    await ports.wait(clock.wallMs() + Math.max(PAUSE_MS_MIN, leftMs * part));
    if (ports.isOver() || !isRenewable || clock.wallMs() >= endsAtMs) return;
    const renewed = await ports.renew();
    if (renewed === undefined) continue;
    if (renewed === 'cut-off') {
      // The node may still accept a login, which has to happen before the token expires.
      if (endsAtMs - clock.wallMs() < Math.max(ttlMs / 4, 5 * PAUSE_MS_MIN)) return;
      continue;
    }
    isRenewable = renewed.isRenewable && renewed.ttlMs >= ttlMs * SHORTENED;
    isLast = !isRenewable;
    ttlMs = renewed.ttlMs;
    endsAtMs = clock.wallMs() + ttlMs;
  }
}

/** Waits until that wall time or the signal; never rejects. It notices soon if the machine has slept. */
export async function sleepUntil(
  clock: Clock,
  untilMs: number,
  signal: Cancellation,
): Promise<void> {
  while (!signal.aborted) {
    const leftMs = untilMs - clock.wallMs();
    if (leftMs <= 0) return;
    await sleep(clock, Math.min(CHECK_INTERVAL_MS, leftMs), signal);
  }
}
