import type { Cancellation } from '../scheduling/cancellation.ts';
import type { Clock } from './clock.ts';

const SUSPEND_CHECK_MS = 30_000;

/** Waits `ms` on `clock`, or until the signal is aborted; never rejects. */
export function sleep(clock: Clock, ms: number, signal?: Cancellation): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) return resolve();
    const done = () => {
      timer.cancel();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = clock.after(Math.max(0, ms), done);
    signal?.addEventListener('abort', done, { once: true });
  });
}

/** Like `sleep`, but it also counts the time during which the machine is suspended. */
export async function sleepAcrossSuspend(
  clock: Clock,
  ms: number,
  signal: Cancellation,
): Promise<void> {
  const elapsedMs = stopwatch(clock);
  while (!signal.aborted && elapsedMs() < ms)
    await sleep(clock, Math.min(SUSPEND_CHECK_MS, ms - elapsedMs()), signal);
}

/**
 * Measures the time from now, by whichever clock advances more. The monotonic one stops while the machine is suspended,
 * and the wall clock may be set back.
 */
export function stopwatch(clock: Clock): () => number {
  const wallMs = clock.wallMs();
  const monotonicMs = clock.monotonicMs();
  return () => Math.max(clock.wallMs() - wallMs, clock.monotonicMs() - monotonicMs);
}
