import { expect, it } from 'vitest';
import { CallDeadlines } from '../../src/api/calls/call-scope.ts';
import { SteppedClock } from '../harness/vault.ts';

it('calls end at their deadline, not earlier and not after they have finished', () => {
  const clock = new SteppedClock();
  const deadlines = new CallDeadlines(clock);
  const ended: string[] = [];
  deadlines.after(1_000, () => ended.push('short'));
  deadlines.after(1_000, () => ended.push('done')).cancel();
  deadlines.after(30_000, () => ended.push('long'));
  const pass = (ms: number) => {
    for (let left = ms; left > 0; left -= 250) clock.advance(250);
    return [...ended];
  };
  expect(pass(750)).toEqual([]);
  expect(pass(500)).toEqual(['short']);
  expect(pass(28_000)).toEqual(['short']);
  expect(pass(1_000)).toEqual(['short', 'long']);
  // Without open calls, the timer stops. It starts again with the next call.
  pass(1_000);
  deadlines.after(500, () => ended.push('next'));
  expect(pass(750)).toEqual(['short', 'long', 'next']);
});
