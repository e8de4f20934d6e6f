import { describe, expect, it } from 'vitest';
import { earliestMs, latestMs } from '../../../../src/lib/index.ts';
import { clockFault } from '../../../../src/server/cluster/clock/clock-fault.ts';
import { ClusterClock, DOUBT_MS } from '../../../../src/server/cluster/clock/cluster-clock.ts';
import { SteppedClock } from '../../../harness/stepped-clock.ts';

const DAY_MS = 86_400_000;
const FAR_MS = 400 * DAY_MS;

/** A voter. @param offMs how long ago it last noted the time. */
function voter(count: number, { errorMs = 0, offMs = 0 } = {}) {
  const machine = new SteppedClock();
  machine.wallErrorMs = errorMs;
  const clock = new ClusterClock(machine, machine.nowMs - offMs);
  clock.voters = () => ({ count, includesSelf: true });
  /** How far the time in use, and the time by which it deletes, are ahead of the true time. */
  const errors = () => [clock.wallMs() - machine.nowMs, earliestMs(clock) - machine.nowMs];
  return { machine, clock, errors };
}

type Voter = ReturnType<typeof voter>;

/** Lets each of these voters ask the others, twice. */
function compare(...voters: readonly Voter[]): void {
  for (const one of [...voters, ...voters]) {
    const others = voters.filter((other) => other !== one);
    one.clock.compare(
      others.map(({ clock }) => ({
        leadMs: clock.machineMs() - one.clock.monotonicMs(),
        standing: clock.standing(),
      })),
    );
  }
}

function three(): readonly [Voter, Voter, Voter] {
  const all = [voter(3), voter(3), voter(3)] as const;
  compare(...all);
  return all;
}

describe('a voter among others', () => {
  it.each([FAR_MS, -FAR_MS, 31_000])(
    'never uses a jump of %d ms that the others contradict',
    (ms) => {
      const [a, b, c] = three();
      a.machine.wallErrorMs = ms;
      expect(a.errors()).toEqual([0, 0]);
      for (const one of [a, b, c]) one.machine.advance(2 * DOUBT_MS);
      compare(a, b, c);
      expect([a, b, c].map((one) => one.errors())).toEqual([
        [0, 0],
        [0, 0],
        [0, 0],
      ]);
      expect([a, b, c].map(({ clock }) => clock.errorMs())).toEqual([ms, 0, 0]);
      a.machine.wallErrorMs = 0;
      expect([clockFault(a.clock), a.clock.standing()]).toEqual(['', 'steady']);
    },
  );

  it('calls a forward jump undecided until the voters confirm or contradict it', () => {
    const all = three();
    const undecided = () => all.map(({ clock }) => clock.undecidedJump()?.aheadMs ?? 0);
    all[0].machine.wallErrorMs = -FAR_MS;
    expect(undecided()).toEqual([0, 0, 0]);
    compare(...all);
    for (const { machine } of all) machine.wallErrorMs += DAY_MS;
    compare(all[1]);
    expect(undecided()).toEqual([DAY_MS, DAY_MS, DAY_MS]);
    compare(...all);
    expect(undecided()).toEqual([0, 0, 0]);
  });

  it('follows a small correction at once', () => {
    const [a] = three();
    a.machine.wallErrorMs = -20_000;
    expect([a.errors(), a.clock.standing()]).toEqual([[-20_000, -20_000], 'steady']);
  });

  it("takes the others' time if its clock is wrong at the start, and its own again when that is corrected", () => {
    const [, b, c] = three();
    const a = voter(3, { errorMs: 30 * DAY_MS });
    expect(a.errors()[1]).toBe(0);
    compare(a, b, c);
    expect(a.errors()).toEqual([0, 0]);
    expect(clockFault(a.clock)).toBe("its clock is 30 days ahead of the cluster's time");
    a.machine.wallErrorMs = 0;
    expect([a.errors(), a.clock.standing()]).toEqual([[0, 0], 'steady']);
  });

  it('follows its jump without doubt if steady clocks confirm it, as after a suspension', () => {
    const [a, b, c] = three();
    for (const one of [b, c]) one.machine.advance(DAY_MS);
    a.machine.wallErrorMs = DAY_MS;
    compare(a, b, c);
    expect([a.errors(), a.clock.standing()]).toEqual([[DAY_MS, DAY_MS], 'steady']);
  });

  it('trusts the steady one of two clocks while the third voter is down', () => {
    const [a, b] = three();
    a.machine.wallErrorMs = FAR_MS;
    const restarted = voter(3, { errorMs: -DAY_MS });
    compare(a, b);
    compare(restarted, b);
    expect([a, b, restarted].map((one) => one.errors())).toEqual([
      [0, 0],
      [0, 0],
      [0, 0],
    ]);
  });

  it('follows its jump in the end if no voter answers and it does not lead, and then doubts it', () => {
    const [a] = three();
    a.machine.wallErrorMs = DAY_MS;
    compare(a);
    expect(a.errors()).toEqual([0, 0]);
    a.machine.advance(DOUBT_MS);
    a.clock.compare([], true);
    expect(a.errors()).toEqual([0, 0]);
    compare(a);
    expect(a.errors()).toEqual([DAY_MS, 0]);
  });

  it('does not pass a jump that nobody has confirmed on to a voter that starts', () => {
    const [a] = three();
    a.machine.wallErrorMs = FAR_MS;
    const restarted = voter(3);
    for (let round = 0; round < 2; round++) {
      compare(a);
      for (const one of [a, restarted]) one.machine.advance(DOUBT_MS);
    }
    compare(a);
    compare(restarted, a);
    expect(restarted.errors()).toEqual([0, 0]);
  });

  it('deletes nothing by its clock while the only other voter contradicts it, if both have just started', () => {
    const [a, b] = [voter(2, { errorMs: 30 * DAY_MS }), voter(2)];
    for (let round = 0; round < 4; round++) {
      compare(a, b);
      for (const one of [a, b]) one.machine.advance(DOUBT_MS / 2);
    }
    expect([a.errors()[1], b.errors()]).toEqual([0, [0, 0]]);
  });
});

it('a replica follows the voters, and its own clock is no vote', () => {
  const { clock, machine, errors } = voter(3);
  clock.voters = () => ({ count: 3, includesSelf: false });
  const at = (leadMs: number) => ({ leadMs, standing: 'started' }) as const;
  machine.wallErrorMs = FAR_MS;
  expect(clock.compare([at(FAR_MS), at(0)])).toBe(false);
  expect(clock.compare([at(FAR_MS), at(0), at(0)])).toBe(true);
  expect([errors(), clock.errorMs()]).toEqual([[0, 0], FAR_MS]);
});

describe('all voters', () => {
  it('use a time to which they have jumped together, but delete by the earlier one for a while', () => {
    const all = three();
    for (const one of all) one.machine.wallErrorMs = FAR_MS;
    compare(...all);
    for (const one of all) expect(one.errors()).toEqual([FAR_MS, 0]);
    // A restart forgets the jump, but does not make its clock a reference.
    const restarted = voter(3, { errorMs: FAR_MS });
    compare(restarted, all[1], all[2]);
    for (const one of [restarted, ...all]) expect(one.errors()).toEqual([FAR_MS, 0]);
    for (const one of all) one.machine.advance(DOUBT_MS);
    for (const one of all) expect(one.errors()).toEqual([FAR_MS, FAR_MS]);
  });

  it('have no doubt left when their clocks come back one by one', () => {
    const all = three();
    for (const errorMs of [FAR_MS, 0]) {
      for (const one of all) {
        one.machine.wallErrorMs = errorMs;
        compare(...all);
        for (const each of all) expect(each.errors()[1]).toBe(0);
      }
    }
    expect(all.map(({ clock }) => clock.standing())).toEqual(['steady', 'steady', 'steady']);
  });

  it('go on at once after they were off for a month', () => {
    const all = [1, 2, 3].map(() => voter(3, { offMs: 30 * DAY_MS }));
    compare(...all);
    for (const one of all) expect([one.errors(), one.clock.standing()]).toEqual([[0, 0], 'steady']);
  });
});

describe('a sole voter', () => {
  it('uses a jump at once, and doubts it until the clock comes back', () => {
    const a = voter(1);
    a.machine.wallErrorMs = FAR_MS;
    compare(a);
    expect([a.errors(), clockFault(a.clock)]).toEqual([[FAR_MS, 0], '']);
    a.machine.wallErrorMs = -FAR_MS;
    expect([a.errors(), latestMs(a.clock)]).toEqual([[-FAR_MS, -FAR_MS], a.machine.nowMs]);
    a.machine.wallErrorMs = 0;
    expect(a.clock.jump()).toBeUndefined();
  });

  it('doubts the time for a while after a long pause, but not after a restart', () => {
    const [a, restarted] = [voter(1, { offMs: 30 * DAY_MS }), voter(1, { offMs: 600_000 })];
    compare(a);
    expect([a.errors(), restarted.errors()]).toEqual([
      [0, -30 * DAY_MS],
      [0, 0],
    ]);
    a.machine.advance(DOUBT_MS);
    expect(a.errors()).toEqual([0, 0]);
  });
});

it('a worker uses a jump only when its main process does', () => {
  const machine = new SteppedClock();
  const clock = new ClusterClock(machine);
  machine.wallErrorMs = FAR_MS;
  expect(clock.wallMs()).toBe(machine.nowMs);
  clock.follow(FAR_MS);
  expect(clock.wallMs()).toBe(machine.nowMs);
  clock.follow(0);
  expect(clock.wallMs()).toBe(machine.nowMs + FAR_MS);
});

it('a worker that starts on a wrong machine never takes the time of that machine for possible', () => {
  const machine = new SteppedClock();
  machine.wallErrorMs = FAR_MS;
  const clock = new ClusterClock(machine);
  clock.follow(FAR_MS);
  // Otherwise it would accept the tokens that a wrong clock has issued, which its main process refuses.
  expect(latestMs(clock)).toBe(machine.nowMs);
});

describe('an isolated node', () => {
  function demote({ clock }: Voter): void {
    clock.voters = () => ({ count: 2, includesSelf: false });
  }

  it.each([
    [[45_000], 45_000],
    [[-20_000], 0],
    [[-FAR_MS], 0],
    [[-FAR_MS, 0], 0],
    [[DAY_MS, 0, DAY_MS, 0], DAY_MS],
    [[-DAY_MS, -DAY_MS + 60_000], 60_000],
  ])('whose clock is off by %j in turn adds %d ms to its time and its age', (errorsMs, addedMs) => {
    const [a, b, c] = three();
    demote(a);
    a.clock.setIsolated(true);
    for (const errorMs of errorsMs) {
      a.machine.wallErrorMs = errorMs;
      compare(a);
      for (const one of [a, b, c]) one.machine.advance(2 * DOUBT_MS);
      compare(a);
    }
    expect(a.clock.wallMs() - a.machine.nowMs).toBe(addedMs);
    expect(a.clock.elapsedMs() - a.machine.nowMs).toBe(addedMs);
    expect(a.clock.undecidedJump()).toBeUndefined();
    a.machine.wallErrorMs = 0;
    a.clock.setIsolated(false);
    compare(a, b, c);
    expect(a.errors()).toEqual([0, 0]);
  });

  it('follows a step from just before the outage, but not one that the voters have contradicted', () => {
    const [a, b, c] = three();
    demote(a);
    a.machine.wallErrorMs = FAR_MS;
    compare(a, b, c);
    a.machine.wallErrorMs += 45_000;
    a.clock.setIsolated(true);
    expect(a.errors()).toEqual([45_000, 0]);
  });

  it('continues the time of its previous process, unless the voters have decided', () => {
    const [a, b] = [voter(3), voter(3)];
    for (const { clock, machine } of [a, b]) clock.resume(machine.nowMs + DAY_MS, DAY_MS);
    compare(b, voter(3));
    for (const one of [a, b]) demote(one);
    for (const { clock } of [a, b]) clock.setIsolated(true);
    expect([a.errors()[0], b.errors()[0]]).toEqual([DAY_MS, 0]);
    expect([a.clock.unjudgedMs, b.clock.unjudgedMs]).toEqual([DAY_MS, 0]);
  });

  function afterStep() {
    const [a, b, c] = three();
    demote(a);
    a.clock.setIsolated(true);
    a.machine.wallErrorMs = DAY_MS;
    a.clock.wallMs();
    for (const { machine } of [a, b, c]) machine.advance(2 * DOUBT_MS);
    return [a, b, c] as const;
  }

  it('holds writes and deletes nothing by its step once it votes, until the voters decide', () => {
    const [a, b, c] = afterStep();
    a.clock.voters = b.clock.voters;
    const jump = { aheadMs: 0, sinceMs: a.machine.nowMs };
    expect(a.clock.undecidedJump()).toEqual(jump);
    a.clock.setIsolated(false);
    for (const { machine } of [a, b, c]) machine.advance(1_000);
    expect(a.clock.undecidedJump()).toEqual(jump);
    expect(a.errors()).toEqual([DAY_MS, 0]);
    compare(a, b, c);
    expect(a.clock.undecidedJump()).toBeUndefined();
    expect(a.errors()).toEqual([0, 0]);
  });

  it("returns to its machine's clock if no voter responds after healing", () => {
    const [a] = afterStep();
    a.clock.setIsolated(false);
    compare(a);
    expect(a.clock.undecidedJump()).toBeDefined();
    a.machine.advance(DOUBT_MS);
    compare(a);
    expect(a.clock.undecidedJump()).toBeUndefined();
  });

  it('lets no worker issue anything by an unjudged step', () => {
    const [{ clock, machine }] = afterStep();
    const worker = new ClusterClock(machine);
    worker.follow(clock.offsetMs(), clock.isIsolated, clock.unjudgedMs);
    expect(worker.wallMs()).toBe(clock.wallMs());
    expect(worker.undecidedJump()).toBeDefined();
  });
});
