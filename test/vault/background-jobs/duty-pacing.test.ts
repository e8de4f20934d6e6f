import { describe, expect, it } from 'vitest';
import {
  Pace,
  patiently,
  promptly,
  type Throttling,
} from '../../../src/vault/background-jobs/duty-pacing.ts';
import { SteppedClock } from '../../harness/vault.ts';

/** The final pause after each 4 ms of work, if this part of a second was busy. */
async function restAfter(
  busyPart: number,
  lateMs = 0,
  patience: Throttling = promptly,
): Promise<number> {
  const clock = new SteppedClock();
  const loop = { active: 0, idle: 0 };
  const pace = new Pace(clock, patience, () => ({ ...loop }));
  pace.isLate(lateMs);
  let restedMs = 0;
  for (let times = 0; times < 50; times++) {
    loop.active += 8 + 992 * busyPart;
    loop.idle += 992 * (1 - busyPart);
    pace.took(4);
    let goesOn = false;
    const turn = pace.turn().then(() => {
      goesOn = true;
    });
    for (restedMs = 0; ; restedMs++) {
      await new Promise((resolve) => setImmediate(resolve));
      if (goesOn) break;
      clock.advance(1);
    }
    await turn;
  }
  return restedMs;
}

describe('background expiry', () => {
  it('yields to requests, and hardly pauses when there are none', async () => {
    expect(await restAfter(0)).toBeLessThanOrEqual(12);
    expect(await restAfter(1)).toBeGreaterThanOrEqual(70);
  });

  it('does not fall behind forever on a node that is always busy', async () => {
    expect(await restAfter(1, 3_600_000)).toBeLessThanOrEqual(12);
  });

  it('waits longer for records that only use space, and less with each minute that it is late', async () => {
    const minutes = [0, 1, 2, 4, 10];
    const rests: number[] = [];
    for (const late of minutes) rests.push(await restAfter(1, late * 60_000, patiently));
    expect(rests[0]).toBeGreaterThan(2 * (await restAfter(1)));
    expect(rests).toEqual([...rests].sort((a, b) => b - a));
    expect(rests.at(-1)).toBeLessThanOrEqual(15);
    expect(await restAfter(0, 0, patiently)).toBeLessThanOrEqual(12);
  });

  it('does little in one turn of the event loop, however much runs at once', async () => {
    const clock = new SteppedClock();
    const pace = new Pace(clock, promptly);
    let turn = 0;
    const inTurn = new Map<number, number>();
    const part = () => {
      inTurn.set(turn, (inTurn.get(turn) ?? 0) + 1);
      clock.advance(0.5);
    };
    const work = async () => {
      await pace.begin();
      part();
      await pace.goOn();
      part();
    };
    let isDone = false;
    const all = Promise.all(Array.from({ length: 20 }, work)).then(() => {
      isDone = true;
    });
    for (; !isDone; turn++) await new Promise((resolve) => setImmediate(resolve));
    await all;
    expect([...inTurn.values()].reduce((sum, parts) => sum + parts, 0)).toBe(40);
    expect(Math.max(...inTurn.values())).toBeLessThanOrEqual(4);
  });

  it('continues even if other work takes long in each turn', async () => {
    const clock = new SteppedClock();
    const pace = new Pace(clock, promptly);
    let done = 0;
    for (let at = 0; at < 5; at++)
      void pace
        .begin()
        .then(() => pace.goOn())
        .then(() => done++);
    for (let turn = 0; turn < 100; turn++) {
      const others = Array.from(
        { length: 3 },
        () => new Promise((resolve) => setImmediate(resolve)),
      );
      for (const other of others) void other.then(() => clock.advance(10));
      await Promise.all(others);
    }
    expect(done).toBe(5);
  });
});
