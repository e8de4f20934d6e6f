import { type Clock, oldestKeys } from '../../lib/index.ts';
import type { RateQuota } from '../records/quota-record.ts';

/** Maximum number of counters over all quotas. Beyond it, the oldest are dropped, so their clients start again. */
const COUNTED_MAX = 100_000;

interface Count {
  /** When the present interval ends, in monotonic time. */
  endsAtMs: number;
  left: number;
  /** All requests are refused until then, whatever is left. */
  blockedUntilMs: number;
}

/** The number of requests that a client has left. */
export interface Allowance {
  readonly quota: string;
  readonly isAllowed: boolean;
  readonly limit: number;
  readonly left: number;
  /** The time until the allowance is refilled. */
  readonly resetMs: number;
}

/** Counts requests by quota and group of clients. Each node counts for itself, in memory. */
export class RateLimiter {
  readonly #clock: Clock;
  /** The counters by quota and group of clients, the oldest first. */
  readonly #counts = new Map<string, Count>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Counts one request against a quota. @param who the group of clients; "" for all of them together. */
  take(quota: Pick<RateQuota, 'name' | 'rate' | 'intervalMs' | 'blockMs'>, who: string): Allowance {
    const nowMs = this.#clock.monotonicMs();
    const limit = Math.ceil(quota.rate);
    // A changed quota starts to count again.
    const key = `${quota.name}\n${quota.rate}\n${quota.intervalMs}\n${who}`;
    let count = this.#counts.get(key);
    if (count === undefined || (count.endsAtMs <= nowMs && count.blockedUntilMs <= nowMs)) {
      // The counter is moved to the end, so that the oldest ones are those that aren't used any more.
      this.#counts.delete(key);
      if (this.#counts.size >= COUNTED_MAX)
        for (const oldest of oldestKeys(this.#counts)) this.#counts.delete(oldest);
      count = { endsAtMs: nowMs + quota.intervalMs, left: limit, blockedUntilMs: 0 };
      this.#counts.set(key, count);
    }
    const isBlocked = count.blockedUntilMs > nowMs;
    const isAllowed = count.left > 0 && !isBlocked;
    if (isAllowed) count.left--;
    else if (!isBlocked && quota.blockMs > 0) count.blockedUntilMs = nowMs + quota.blockMs;
    const resetMs = Math.max(isAllowed ? 0 : count.blockedUntilMs, count.endsAtMs) - nowMs;
    return { quota: quota.name, isAllowed, limit, left: count.left, resetMs };
  }
}
