import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import {
  CancelSource,
  type Life,
  Lifetime,
  SeededRandom,
  StrongroomError,
  sleepAcrossSuspend,
} from '../../../src/lib/index.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';

const MINUTE_MS = 60_000;
const hour = { ttlMs: 60 * MINUTE_MS, isRenewable: true };
const day = { ttlMs: 24 * hour.ttlMs, isRenewable: true };
const away = new StrongroomError('client.unreachable', 'no response');
const denied = new StrongroomError('auth.permission-denied', 'denied');
const badToken = new StrongroomError('auth.permission-denied', 'denied', {
  details: { because: 'bad-token' },
});

/** A lifetime whose renewals get these responses, and then none. */
function start(
  first: Life,
  responses: (Life | Error)[] = [],
  {
    check,
    token,
    clock = new SteppedClock(),
  }: { check?: () => Promise<boolean>; token?: Lifetime; clock?: SteppedClock } = {},
) {
  const beganMs = clock.nowMs;
  const renewedMs: number[] = [];
  const renew = async () => {
    renewedMs.push(clock.nowMs - beganMs);
    const response = responses.shift() ?? away;
    if (response instanceof Error) throw response;
    return response;
  };
  const lifetime = new Lifetime(first, { renew, check, clock, random: new SeededRandom(1) }, token);
  /** Lets time pass until a replacement is due, and returns that time. */
  const dueMs = async (stepMs = 5_000) => {
    const due = lifetime.untilDue(new CancelSource()).then(() => true);
    while (!(await Promise.race([due, setImmediate(false)]))) clock.advance(stepMs);
    return clock.nowMs - beganMs;
  };
  return { lifetime, clock, renewedMs, dueMs };
}

const between = (least: number, most: number) =>
  expect.toSatisfy((ms: number) => ms >= least * MINUTE_MS && ms <= most * MINUTE_MS);

it('a lease is renewed early, and replaced once a renewal grants less time', async () => {
  const { renewedMs, dueMs } = start(hour, [hour, { ...hour, ttlMs: 20 * MINUTE_MS }]);
  const endedMs = await dueMs();
  expect(renewedMs).toEqual([between(30, 40), between(60, 80)]);
  expect(endedMs - (renewedMs[1] ?? 0)).toEqual(between(10, 14));
});

it('a token is due before it expires if renewals fail, and stays if one succeeds after all', async () => {
  const responses: Life[] = [];
  const { lifetime, renewedMs, dueMs } = start(hour, responses);
  expect(await dueMs()).toEqual(between(44, 46));
  expect(renewedMs.length).toBeGreaterThan(5);
  responses.push(hour);
  lifetime.postpone(5_000);
  expect(await dueMs()).toEqual(between(88, 92));
});

it('a lease that is not renewable is never renewed, and is used for longer', async () => {
  const { renewedMs, dueMs } = start({ ...hour, isRenewable: false });
  expect(await dueMs()).toEqual(between(45, 54));
  expect(renewedMs).toEqual([]);
});

it.each([
  [denied, true],
  [badToken, false],
  [new StrongroomError('lease.not-found', 'gone'), false],
])('a refused renewal makes a replacement due: %#', async (refusal, isValid) => {
  const { lifetime, renewedMs, dueMs } = start(hour, [refusal]);
  expect([await dueMs()]).toEqual(renewedMs);
  expect(lifetime.isValid).toBe(isValid);
});

it('a lease is replaced at once when its last renewal leaves little time', async () => {
  const { renewedMs, dueMs } = start({ ...hour, ttlMs: 4_000 }, [{ ...hour, ttlMs: 1_000 }]);
  expect([await dueMs(100)]).toEqual(renewedMs);
});

it('a lease is never due within its first second', async () => {
  expect(await start({ ...hour, ttlMs: 0 }).dueMs(100)).toBe(1_000);
});

it('a lease is due when its token expires', async () => {
  const { lifetime: token, clock } = start(hour);
  expect(await start(day, [], { token, clock }).dueMs()).toBe(hour.ttlMs);
});

it('a lease is not replaced over and over if its token only seems to have expired', async () => {
  const { lifetime: token, clock } = start(hour);
  clock.wallErrorMs = day.ttlMs;
  expect(await start(hour, [], { token, clock }).dueMs()).toEqual(between(44, 46));
});

it('the lookup of a lease reveals a revoked token within 20 seconds', async () => {
  const { lifetime: token, clock } = start(hour);
  const { dueMs } = start(day, [], { token, clock, check: () => Promise.reject(badToken) });
  expect(await dueMs()).toBeLessThanOrEqual(20_000);
  expect(token.isRevoked).toBe(true);
});

it('a lookup that policies deny is not repeated, and the lease stays', async () => {
  let lookups = 0;
  const check = async () => {
    lookups++;
    throw denied;
  };
  expect(await start(hour, [], { check }).dueMs()).toEqual(between(44, 46));
  expect(lookups).toBe(1);
});

it('a clock that is set back delays no renewal', async () => {
  const { clock, renewedMs, dueMs } = start(hour, [denied]);
  clock.wallErrorMs = -day.ttlMs;
  await dueMs();
  expect(renewedMs).toEqual([between(30, 40)]);
});

it('a token is renewed instead of replaced after the clock has jumped past its expiry', async () => {
  const { clock, renewedMs, dueMs } = start(hour, [hour, denied]);
  clock.wallErrorMs = day.ttlMs;
  await dueMs();
  expect(renewedMs).toEqual([0, between(30, 40)]);
});

it('a wait notices within a minute that the machine has slept', async () => {
  const clock = new SteppedClock();
  const waited = sleepAcrossSuspend(clock, day.ttlMs, new CancelSource());
  clock.wallErrorMs = day.ttlMs;
  clock.advance(30_000);
  await expect(waited).resolves.toBeUndefined();
});
