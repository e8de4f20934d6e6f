/**
 * Slows the long work and the bursts of a tenant with a profile while others send requests. A small request needs several
 * turns of the event loop, and would otherwise wait for that work in each of them.
 */

import { setTimeout } from 'node:timers';

/** A rest lasts this many times as long as the work before it. */
const REST_FACTOR = 2;
/** Shorter work is added up, because a timer cannot wait for less than a millisecond. */
const WORK_MS_MIN = 2;
const REST_MS_MAX = 50;
/** A request waits only if it is ahead of its tenant's pace by more than this. */
const BURST_MS = 10;
/** At least 400 requests of a burst begin in a second, however low the rate limit is. */
const GAP_MS_MAX = 2.5;
const DELAY_MS_MAX = 500;
/** A tenant counts as active for this long after a request. */
const ACTIVE_MS = 1_000;

interface Pace {
  /** The time of the tenant's slices since its last rest. */
  workedMs: number;
  isResting: boolean;
  /** When the latest request of a burst may begin. */
  dueAtMs: number;
}

/** The pace of each tenant with a profile that has sent a request. A deleted tenant's few bytes stay until a restart. */
const paces = new Map<string | undefined, Pace>();
/** The tenant of the latest request, and the times of the latest requests by it and by any other. */
const latest = { tenant: '', ownAtMs: -Infinity, otherAtMs: -Infinity };

/** Records that a tenant is active. The root namespace counts as the tenant "". */
export function noteRequestOf(tenant: string, hasProfile: boolean): void {
  if (!hasProfile) paces.delete(tenant);
  else if (!paces.has(tenant)) paces.set(tenant, { workedMs: 0, isResting: false, dueAtMs: 0 });
  if (tenant !== latest.tenant) latest.otherAtMs = latest.ownAtMs;
  latest.tenant = tenant;
  latest.ownAtMs = performance.now();
}

/**
 * Spreads a burst of requests out, to twice the tenant's rate limit.
 * @returns a promise to await if the request has to wait.
 */
export function burstDelayOf(tenant: string, perSecond: number): Promise<void> | undefined {
  const pace = paceBesideOthers(tenant);
  if (pace === undefined) return undefined;
  const nowMs = performance.now();
  const gapMs = Math.min(GAP_MS_MAX, 1_000 / (2 * perSecond));
  const delayMs = Math.min(Math.max(pace.dueAtMs - nowMs, -BURST_MS) + gapMs, DELAY_MS_MAX);
  pace.dueAtMs = nowMs + delayMs;
  return delayMs > 0 ? new Promise((resolve) => setTimeout(resolve, delayMs)) : undefined;
}

export function isResting(tenant: string | undefined): boolean {
  return paces.get(tenant)?.isResting === true;
}

/** Counts a slice, and begins a rest if the tenant has worked long enough. */
export function restIfDue(tenant: string | undefined, sliceMs: number, onEnd: () => void): void {
  const pace = paceBesideOthers(tenant);
  if (pace === undefined) return;
  pace.workedMs += sliceMs;
  if (pace.workedMs < WORK_MS_MIN) return;
  const end = () => {
    pace.isResting = false;
    onEnd();
  };
  setTimeout(end, Math.min(pace.workedMs * REST_FACTOR, REST_MS_MAX));
  pace.isResting = true;
  pace.workedMs = 0;
}

/** A tenant's pace; undefined if it has no profile, or if no other tenant is active. */
function paceBesideOthers(tenant: string | undefined): Pace | undefined {
  const othersAtMs = tenant === latest.tenant ? latest.otherAtMs : latest.ownAtMs;
  return performance.now() - othersAtMs > ACTIVE_MS ? undefined : paces.get(tenant);
}
