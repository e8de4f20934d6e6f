import { expect, it, onTestFinished } from 'vitest';
import { AbsentSecret, type Answer } from '../../../src/delivery/agent/reads/found.ts';
import { Reading } from '../../../src/delivery/agent/reads/reading.ts';
import { deferred, Lifetime, SeededRandom } from '../../../src/lib/index.ts';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';

it('a missing secret is noticed as soon as it is created, however long it was missing', async () => {
  const place = { mount: 'secret', path: 'late', revision: 7 };
  const read: (number | undefined)[] = [];
  const followed = deferred<(revision: number) => void>();
  const found = deferred<void>();
  const over = new AbortController();
  onTestFinished(() => over.abort());
  const reading = new Reading(
    'late',
    {
      async read(since): Promise<Answer> {
        read.push(since);
        if (since === undefined) throw new AbsentSecret('nothing is there', place);
        return { found: { data: 'here' }, followed: { ...place, revision: since } };
      },
      lifetimeOf: () => expect.unreachable(),
      follow(asked, changed) {
        expect(asked).toEqual(place);
        followed.resolve(changed);
        return { confirmedAtMs: 0, [Symbol.dispose]: () => {} };
      },
      everyMs: 300_000,
      // The time doesn't pass, so only the change can cause another read.
      clock: new SteppedClock(),
      random: new SeededRandom(1),
      log: quietLogger,
    },
    over.signal,
  );
  reading.add(() => reading.found !== undefined && found.resolve());
  void reading.run();
  const tell = await followed.promise;
  tell(9);
  await found.promise;
  expect(read).toEqual([undefined, 9]);
});

const followed = { mount: 'secret', path: 'db', revision: 7 };
const lease = { id: 'a', token: 't', ttlMs: 7_200_000, isRenewable: true };

it.each([
  ['whose watch is confirmed', { followed }, (nowMs: number) => nowMs, 86_400_000, undefined],
  ['whose watch is silent', { followed }, () => 1, 30_000, 1],
  ['of a server without watches', { followed }, () => 0, 330_000, 1],
  ['whose lease is not due', { lease }, () => 0, 3_000_000, undefined],
])(
  'a secret %s is stale only when a response is overdue',
  async (_, more, watched, freshMs, staleMs) => {
    const clock = new SteppedClock();
    const startMs = clock.nowMs;
    const reading = new Reading(
      'db',
      {
        read: async () => ({ found: 'value', ...more }),
        lifetimeOf: (life) =>
          new Lifetime(life, {
            renew: () => new Promise(() => {}),
            clock,
            random: new SeededRandom(1),
          }),
        follow: () => ({
          get confirmedAtMs() {
            return watched(clock.nowMs);
          },
          [Symbol.dispose]: () => {},
        }),
        everyMs: 300_000,
        clock,
        random: new SeededRandom(1),
        log: quietLogger,
      },
      new AbortController().signal,
    );
    onTestFinished(() => reading.close());
    void reading.run();
    await expect.poll(() => reading.found).toBe('value');
    clock.advance(freshMs);
    expect(reading.stale).toBeUndefined();
    clock.advance(1);
    expect(reading.stale?.confirmedAtMs).toBe(staleMs === undefined ? undefined : startMs);
  },
);

it('a watched secret is read again at its time of deletion, which no watch reports', async () => {
  const clock = new SteppedClock();
  const deletedAtMs = clock.wallMs() + 3_600_000;
  const metadata = { deletion_time: new Date(deletedAtMs).toISOString() };
  const over = new AbortController();
  onTestFinished(() => over.abort());
  const reading = new Reading(
    'ending',
    {
      async read(): Promise<Answer> {
        if (clock.wallMs() >= deletedAtMs) throw new AbsentSecret('it was deleted', followed);
        return { found: { data: { data: {}, metadata } }, followed };
      },
      lifetimeOf: () => expect.unreachable(),
      follow: () => ({ confirmedAtMs: 0, [Symbol.dispose]: () => {} }),
      everyMs: 300_000,
      clock,
      random: new SeededRandom(1),
      log: quietLogger,
    },
    over.signal,
  );
  void reading.run();
  const failureAfter = async (ms: number) => {
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(ms);
    await new Promise((resolve) => setImmediate(resolve));
    return reading.failure?.message;
  };
  expect([await failureAfter(3_599_000), await failureAfter(1_000)]).toEqual([
    undefined,
    'it was deleted',
  ]);
});
