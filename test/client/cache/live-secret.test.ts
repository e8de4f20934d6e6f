import fc from 'fast-check';
import { expect, test } from 'vitest';
import { FRESH_MS, LiveSecret } from '../../../src/client/cache/live-secret.ts';
import type { ReadSecret } from '../../../src/client/cache/read-secret.ts';
import type { SecretChange } from '../../../src/client/index.ts';
import { SeededRandom, StrongroomError } from '../../../src/lib/index.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';

/** A vault with one secret, and a client process that can hang. */
class World {
  readonly clock = new SteppedClock();
  readonly copy: LiveSecret;
  version = 1;
  isAway = false;
  reads = 0;
  expiresAtMs: number | undefined;
  ttlMs = 60_000;
  /** When each version was replaced. */
  readonly replacedAtMs = new Map<number, number>();
  /** The last time at which the vault is known to have answered. */
  answeredAtMs = this.clock.nowMs;
  #confirmedAtMs = 0;
  #told = 1;
  #awayAtMs = Number.NEGATIVE_INFINITY;
  #onChange: ((change: SecretChange) => void) | undefined;

  constructor() {
    this.copy = new LiveSecret({
      clock: this.clock,
      random: new SeededRandom(3),
      read: async () => {
        this.reads++;
        if (this.isAway) throw new StrongroomError('client.unreachable', 'It is away');
        this.answeredAtMs = this.clock.nowMs;
        return { ...this.#held(), expiresAtMs: this.expiresAtMs };
      },
      follow: (_held, onChange) => {
        this.#onChange = onChange;
        this.#told = this.version;
        this.#confirmedAtMs = this.clock.nowMs;
        const confirmed = () => this.#confirmedAtMs;
        return {
          get confirmedAtMs() {
            return confirmed();
          },
          close() {},
        };
      },
      isAway: () => this.wasAway,
      wentAway: () => {
        this.#awayAtMs = this.clock.nowMs;
      },
      onRead: () => {
        this.#awayAtMs = Number.NEGATIVE_INFINITY;
      },
    });
  }

  /** It didn't answer a moment ago, so the client doesn't try again yet. */
  get wasAway(): boolean {
    return this.clock.nowMs - this.#awayAtMs < 5_000;
  }

  write(): void {
    this.replacedAtMs.set(this.version, this.clock.nowMs);
    this.version++;
  }

  /** The process runs, and receives the vault's notifications every second. */
  async run(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      this.clock.advance(1_000);
      this.#hear();
      await settled();
    }
  }

  /** The process hangs, and its timers with it. */
  freeze(ms: number): void {
    this.clock.nowMs += ms;
  }

  async get(): Promise<number | 'none'> {
    return await this.copy.get().then(
      ({ copy }) => copy.version,
      () => 'none' as const,
    );
  }

  #hear(): void {
    if (this.isAway || this.#onChange === undefined) return;
    this.#confirmedAtMs = this.clock.nowMs;
    this.answeredAtMs = this.clock.nowMs;
    if (this.#told === this.version) return;
    this.#told = this.version;
    this.#onChange({ kind: 'changed', version: this.version, revision: this.version });
  }

  #held(): ReadSecret {
    const copy = { data: {}, version: this.version, revision: this.version };
    const place = { mount: 'secret', path: 'a', bytes: 1 };
    return { copy, ...place, requestedAtMs: this.clock.nowMs, offlineTtlMs: this.ttlMs };
  }
}

const settled = () => new Promise((resolve) => setImmediate(resolve));

test('a copy is never older than the vault allows, and is available while it may be used', async () => {
  const step = fc.oneof(
    { weight: 3, arbitrary: fc.record({ run: fc.integer({ min: 1, max: 20 }) }) },
    { weight: 2, arbitrary: fc.record({ freeze: fc.integer({ min: 1, max: 100_000 }) }) },
    { weight: 3, arbitrary: fc.constant('write' as const) },
    { weight: 2, arbitrary: fc.constantFrom('away' as const, 'back' as const) },
    { weight: 6, arbitrary: fc.constant('get' as const) },
  );
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 40 }), async (steps) => {
      const world = new World();
      expect(await world.get()).toBe(1);
      for (const one of steps) {
        if (one === 'write') {
          // Writes aren't possible while the vault is unreachable.
          if (!world.isAway) world.write();
        } else if (one === 'away') world.isAway = true;
        else if (one === 'back') world.isAway = false;
        else if (one === 'get') await check(world);
        else if ('run' in one) await world.run(one.run);
        else world.freeze(one.freeze);
      }
    }),
  );
});

async function check(world: World): Promise<void> {
  const sinceMs = world.clock.nowMs - world.answeredAtMs;
  const { wasAway } = world;
  const version = await world.get();
  const isTooOld = sinceMs > Math.max(world.ttlMs, FRESH_MS);
  // While the vault answers, a replaced version may only be used for as long as a watch may be silent.
  const replacedAtMs = world.replacedAtMs.get(Number(version)) ?? Number.POSITIVE_INFINITY;
  const isReplaced = world.clock.nowMs - replacedAtMs > FRESH_MS;
  const isRight =
    version === 'none'
      ? world.isAway && sinceMs > world.ttlMs
      : world.isAway
        ? !isTooOld
        : wasAway || !isReplaced;
  expect({ version, isRight }).toEqual({ version, isRight: true });
}

test('a copy is served without a request while the vault confirms that nothing has changed', async () => {
  const world = new World();
  for (let minute = 0; minute < 10; minute++) {
    expect(await world.get()).toBe(1);
    await world.run(60);
  }
  expect(world.reads).toBe(1);
  world.write();
  await world.run(1);
  expect([await world.get(), world.reads]).toEqual([2, 2]);
});

test('a process that was paused for an hour checks its copy before use, once for all callers', async () => {
  const world = new World();
  await world.get();
  world.write();
  world.freeze(3_600_000);
  const all = await Promise.all(Array.from({ length: 1_000 }, () => world.get()));
  expect(new Set(all)).toEqual(new Set([2]));
  expect(world.reads).toBe(2);
});

test('programs keep their secret while the vault is down for an hour, unless the secret forbids it', async () => {
  const world = new World();
  world.ttlMs = 2 * 3_600_000;
  await world.get();
  await world.run(20);
  world.isAway = true;
  await world.run(3_600);
  const before = world.reads;
  expect(await world.get()).toBe(1);
  expect(await world.get()).toBe(1);
  // The client tries once, and then waits for a while.
  expect(world.reads).toBe(before + 1);

  const strict = new World();
  strict.ttlMs = 0;
  await strict.get();
  strict.isAway = true;
  await strict.run(10);
  expect(await strict.get()).toBe('none');
  strict.isAway = false;
  expect(await strict.get()).toBe(1);
});

test('a copy is not used after its version has expired, even offline', async () => {
  const world = new World();
  world.expiresAtMs = world.clock.wallMs() + 2_000;
  await world.copy.get();
  await world.run(1);
  await world.copy.get();
  expect(world.reads).toBe(1);
  await world.run(1);
  world.isAway = true;
  await expect(world.copy.get()).rejects.toThrow('It is away');
});
