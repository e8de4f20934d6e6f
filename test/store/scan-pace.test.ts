import { expect, it } from 'vitest';
import { ScanPace } from '../../src/store/scan-pace.ts';
import { json, SteppedClock, startVault } from '../harness/vault.ts';

function afterSecondOf(arrivals: number) {
  const clock = new SteppedClock();
  const scans = new ScanPace(clock);
  scans.arrived(arrivals);
  clock.advance(1000);
  return { clock, scans };
}

it('a scan takes a quarter of the time of a quiet node, and a thirtieth of that of a busy one', () => {
  expect(afterSecondOf(10).scans.restMs(1)).toBe(3);
  const { clock, scans } = afterSecondOf(1000);
  expect(scans.restMs(1)).toBe(29);
  clock.advance(1000);
  expect(scans.restMs(1)).toBe(3);
});

it('two scans after a start together take a quarter of the time', () => {
  const { clock, scans } = afterSecondOf(0);
  const startMs = clock.monotonicMs();
  const dueMs = [startMs, startMs];
  for (let step = 0; step < 100; step++) {
    clock.advance(Math.max(0, (dueMs[step % 2] ?? 0) - clock.monotonicMs()) + 1);
    dueMs[step % 2] = clock.monotonicMs() + scans.sharedRestMs(1);
  }
  expect(Math.max(...dueMs) - startMs).toBe(400);
});

it('a scan on an overloaded node is not punished for the time that it waited for its turn', () => {
  expect(afterSecondOf(10_000).scans.restMs(100)).toBe(300);
  expect(afterSecondOf(10_000).scans.restMs(3_600_000)).toBe(1_000);
});

it('reads make a node busy, although they add nothing to the log', async () => {
  await using v = await startVault();
  await v.call('kv.put', { mount: 'secret', path: 'db', data: json({ password: 'x' }) });
  const isBusyAfterSecond = () => {
    v.clock.advance(1000);
    return v.store.scans.isBusy;
  };
  isBusyAfterSecond();
  expect(isBusyAfterSecond()).toBe(false);
  for (let at = 0; at < 100; at++) await v.call('kv.get', { mount: 'secret', path: 'db' });
  expect(isBusyAfterSecond()).toBe(true);
});
