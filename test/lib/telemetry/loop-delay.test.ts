import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import type { Clock } from '../../../src/lib/index.ts';
import { reportLoopDelay } from '../../../src/lib/telemetry/loop-delay.ts';

it('the delay of the event loop is exported once, in seconds, even after a year', async () => {
  let nowMs = 0;
  let run = () => {};
  const clock = {
    monotonicMs: () => nowMs,
    after(ms: number, callback: () => void) {
      run = () => {
        nowMs += ms;
        callback();
      };
      return { cancel: () => {} };
    },
  } as unknown as Clock;
  const registry = new Registry();
  reportLoopDelay(registry, clock);
  const shown = async (quantity: string) => {
    const metric = registry.getSingleMetric(`nodejs_eventloop_lag_${quantity}_seconds`);
    return (await metric?.get())?.values[0]?.value;
  };
  run();
  nowMs += 200;
  run();
  await registry.metrics();
  expect(await shown('max')).toBeCloseTo(0.2, 2);
  expect(await shown('p50')).toBeLessThan(0.001);
  await registry.metrics();
  expect(await shown('max')).toBe(0);
  nowMs += 365 * 86_400_000;
  run();
  await registry.metrics();
  expect(await shown('max')).toBeGreaterThan(100 * 86_400);
});
