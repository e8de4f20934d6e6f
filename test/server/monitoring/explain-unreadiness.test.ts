import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { promMetrics } from '../../../src/lib/telemetry/index.ts';
import { explainUnreadiness } from '../../../src/server/monitoring/explain-unreadiness.ts';
import { recordingLogger } from '../../harness/seal.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';

it('a node logs each lasting reason for not being ready, repeats it rarely, and says when it is over', async () => {
  const { log, lines } = recordingLogger();
  const clock = new SteppedClock();
  let reason = '';
  await using _job = explainUnreadiness({ clock, log, metrics: promMetrics() }, () => reason);
  const linesDuring = async (seconds: number, reasonAt: (second: number) => string) => {
    for (let second = 0; second < seconds; second++) {
      reason = reasonAt(second);
      clock.advance(1_000);
      await setImmediate();
    }
    return lines.splice(0);
  };
  expect(await linesDuring(8, (second) => (second < 3 ? 'it is sealed' : ''))).toEqual([]);
  expect(await linesDuring(10, () => 'it is sealed')).toEqual([
    'This node is not ready {"because":"it is sealed"}',
  ]);
  expect(await linesDuring(400, (second) => `it has been behind for ${second} s`)).toHaveLength(2);
  expect(await linesDuring(3, () => '')).toEqual(['This node is ready {}']);
});
