import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { AgentCache } from '../../../src/delivery/agent/cache/agent-cache.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const HOUR = 3_600_000;
const log = { debug() {}, info() {}, warn() {}, error() {}, child: () => log };

async function cacheIn(path: string, clock: SteppedClock, owner = 'web'): Promise<AgentCache> {
  const keys = { accountFile: undefined, keyFile: undefined };
  const config = { path, keepsAfterImport: true, endsOnFailure: true, ...keys };
  const cache = await AgentCache.open({
    config,
    owner: async () => [owner],
    env: process.env,
    clock,
    log,
  });
  if (cache === undefined) throw new Error('There is no cache');
  return cache;
}

it("a copy's lifetime starts at the vault's last confirmation, however often the agent restarts", async () => {
  const clock = new SteppedClock();
  const path = join(temporaryFolder(), 'kept');
  const first = await cacheIn(path, clock);
  first.store('read', 'db', { password: 1 }, { lifeMs: HOUR, mount: 'secret' });
  const followed = { confirmedAtMs: clock.nowMs };
  first.hears('secret', followed);
  clock.advance(10 * HOUR);
  followed.confirmedAtMs = clock.nowMs;
  first[Symbol.dispose]();

  clock.advance(HOUR / 2);
  (await cacheIn(path, clock))[Symbol.dispose]();
  clock.advance(HOUR / 4);
  const third = await cacheIn(path, clock);
  expect(third.take('read', 'db')).toMatchObject({ value: { password: 1 }, leftMs: HOUR / 4 });
  third[Symbol.dispose]();
  clock.advance(HOUR / 4);
  expect((await cacheIn(path, clock)).take('read', 'db')).toBeUndefined();
});

it('a cache write that failed is repeated once the disk works', async () => {
  const clock = new SteppedClock();
  const path = join(temporaryFolder(), 'kept');
  const first = await cacheIn(path, clock);
  rmSync(path, { recursive: true });
  writeFileSync(path, 'no folder');
  first.store('read', 'db', 'late', { lifeMs: HOUR });
  rmSync(path);
  clock.advance(60_000);
  first[Symbol.dispose]();
  expect((await cacheIn(path, clock)).take('read', 'db')?.value).toBe('late');
});

it('another agent cannot read the cache, and leaves it in place', async () => {
  const clock = new SteppedClock();
  const path = join(temporaryFolder(), 'kept');
  (await cacheIn(path, clock)).store('answer', 'a', 'mine', { lifeMs: HOUR });
  writeFileSync(join(path, `${readdirSync(path)[0]}.12`), 'cut off');
  const other = await cacheIn(path, clock, 'other');
  expect(other.takeAll('answer')).toEqual([]);
  expect(readdirSync(path)).toHaveLength(1);
  expect((await cacheIn(path, clock)).takeAll('answer')).toMatchObject([{ value: 'mine' }]);
});
