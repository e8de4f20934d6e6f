import { createHistogram, performance } from 'node:perf_hooks';
import { Gauge, type Registry } from 'prom-client';
import { type Clock, systemClock } from '../index.ts';

/** How often the loop is woken to measure its delay. An idle loop is woken rarely. */
const SAMPLE_MS = { busy: 50, idle: 1_000 } as const;
/**
 * Above this load, the loop counts as busy. Even an idle node reaches a tenth if other processes use the processor,
 * because waiting for it counts as working.
 */
const BUSY_LOAD = 0.25;
const NS_PER_MS = 1e6;
const NS_PER_SECOND = 1e9;

interface Delays {
  readonly min: number;
  readonly max: number;
  readonly mean: number;
  readonly stddev: number;
  percentile(percent: number): number;
}

/** The statistics of event loop delay, by prom-client's names, in nanoseconds. */
const QUANTITIES: Readonly<Record<string, (delays: Delays) => number>> = {
  min: ({ min }) => min,
  max: ({ max }) => max,
  mean: ({ mean }) => mean,
  stddev: ({ stddev }) => stddev,
  p50: (delays) => delays.percentile(50),
  p90: (delays) => delays.percentile(90),
  p99: (delays) => delays.percentile(99),
};

/** Reports how late the event loop ran its timers since the last scrape. */
export function reportLoopDelay(registry: Registry, clock: Clock = systemClock): void {
  const delays = createHistogram();
  let before = performance.eventLoopUtilization();
  const sample = (everyMs: number) => {
    const dueMs = clock.monotonicMs() + everyMs;
    clock.after(everyMs, () => {
      const lateNs = Math.round((clock.monotonicMs() - dueMs) * NS_PER_MS);
      // The histogram throws above 104 days, which a machine that was suspended can reach.
      delays.record(Math.min(Math.max(1, lateNs), Number.MAX_SAFE_INTEGER));
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, before);
      before = now;
      sample(utilization > BUSY_LOAD ? SAMPLE_MS.busy : SAMPLE_MS.idle);
    });
  };
  sample(SAMPLE_MS.busy);
  const gauges = Object.entries(QUANTITIES).map(([quantity, of]) => {
    const name = `nodejs_eventloop_lag_${quantity}_seconds`;
    // Node's own monitor would wake the loop at a fixed rate, even when it is idle.
    registry.removeSingleMetric(name);
    const help = `How late the event loop was since the last scrape: ${quantity}`;
    // The registry calls the first gauge before the others, so it sets all of them.
    const collect = quantity === 'min' ? reportAll : undefined;
    const gauge = new Gauge({ name, help, registers: [registry], ...(collect && { collect }) });
    return { gauge, of };
  });

  function reportAll(): void {
    for (const { gauge, of } of gauges)
      gauge.set(delays.count === 0 ? 0 : of(delays) / NS_PER_SECOND);
    delays.reset();
  }
}
