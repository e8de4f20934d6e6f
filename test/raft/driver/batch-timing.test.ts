import { describe, expect, it } from 'vitest';
import { BatchTiming } from '../../../src/raft/driver/batch-timing.ts';

const BYTES_MAX = 1_000;
const gathered = (count: number, bytes = count) => ({ count, bytes });
const nothing = { writingMs: undefined, resultsMs: undefined };
const writing = (forMs: number) => ({ writingMs: forMs, resultsMs: forMs });
const committing = (forMs: number) => ({ writingMs: undefined, resultsMs: forMs });

/** The timing of a node that has had this load for a while. */
function batchTimingAt(load: number): BatchTiming {
  const batchTiming = new BatchTiming(BYTES_MAX);
  for (let tick = 0; tick < 20; tick++) batchTiming.tick(load);
  return batchTiming;
}

describe('a batch of proposals', () => {
  it('with one proposal is appended after an idle turn of the event loop', () => {
    for (const batchTiming of [batchTimingAt(0), batchTimingAt(1)]) {
      expect(batchTiming.waitsFor(gathered(1), nothing)).toBe('turn');
      expect(batchTiming.waitsFor(gathered(1), nothing)).toBeUndefined();
      // The next one waits, too, because the first has left no state.
      expect(batchTiming.waitsFor(gathered(1), nothing)).toBe('turn');
      expect(batchTiming.waitsFor(gathered(1), nothing)).toBeUndefined();
    }
  });

  it('schedules no turn while it is empty', () => {
    const batchTiming = batchTimingAt(1);
    expect(batchTiming.waitsFor(gathered(0), nothing)).toBeUndefined();
    expect(batchTiming.waitsFor(gathered(0), writing(1))).toBeUndefined();
  });

  it('stays open while the previous one is written, and is appended when that is done', () => {
    const batchTiming = batchTimingAt(0);
    for (let turn = 1; turn < 50; turn++) {
      expect(batchTiming.waitsFor(gathered(turn), writing(1))).toBe('write');
    }
    expect(batchTiming.waitsFor(gathered(50), committing(1))).toBe('turn');
    expect(batchTiming.waitsFor(gathered(50), committing(1))).toBeUndefined();
  });

  it('stays open until the previous one has its results if the processor is the limit', () => {
    const batchTiming = batchTimingAt(0.8);
    for (let turn = 1; turn < 50; turn++) {
      expect(batchTiming.waitsFor(gathered(turn), committing(1))).toBe('results');
    }
    expect(batchTiming.waitsFor(gathered(50), nothing)).toBe('turn');
    expect(batchTiming.waitsFor(gathered(50), nothing)).toBeUndefined();
  });

  it('waits for no disk that hangs, and for no majority that is far away', () => {
    const batchTiming = batchTimingAt(1);
    expect(batchTiming.waitsFor(gathered(1), writing(19))).toBe('write');
    expect(batchTiming.waitsFor(gathered(1), committing(19))).toBe('results');
    for (const underWay of [writing(60), committing(60)]) {
      expect(batchTiming.waitsFor(gathered(1), underWay)).toBe('turn');
      expect(batchTiming.waitsFor(gathered(1), underWay)).toBeUndefined();
    }
  });

  it('is appended after a few turns, even if each brings more', () => {
    const batchTiming = batchTimingAt(0);
    let turns = 1;
    while (batchTiming.waitsFor(gathered(turns), nothing) !== undefined) turns += 1;
    expect(turns).toBeLessThan(10);
  });

  it('is appended at once when it has as many bytes as one message takes', () => {
    const batchTiming = batchTimingAt(1);
    expect(batchTiming.waitsFor(gathered(3, BYTES_MAX), writing(1))).toBeUndefined();
    expect(batchTiming.waitsFor(gathered(3, BYTES_MAX), nothing)).toBeUndefined();
  });
});

describe('a commit index that could be sent with the next batch', () => {
  const send = (batchTiming: BatchTiming) => {
    while (batchTiming.waitsFor(gathered(1), nothing) !== undefined);
  };

  it('waits for one, a tick at most, if the processor is the limit', () => {
    const batchTiming = batchTimingAt(1);
    expect(batchTiming.expectsMore).toBe(false);
    send(batchTiming);
    expect(batchTiming.expectsMore).toBe(true);
    batchTiming.tick(1);
    expect(batchTiming.expectsMore).toBe(false);
  });

  it('is sent at once otherwise', () => {
    const batchTiming = batchTimingAt(0.3);
    send(batchTiming);
    expect(batchTiming.expectsMore).toBe(false);
  });
});
