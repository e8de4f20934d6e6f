import { expect, test } from 'vitest';
import { SystemRandom, utf8Bytes } from '../../../../src/lib/index.ts';
import { encodeMember, memberRecord } from '../../../../src/server/cluster/records/members.ts';
import type { SystemRecords } from '../../../../src/server/cluster/records/system-records.ts';
import { JoinTokens, joinTokenRecord } from '../../../../src/server/members/joining/join-tokens.ts';
import type { Revision } from '../../../../src/store/index.ts';
import { SteppedClock } from '../../../harness/stepped-clock.ts';

const HOUR_MS = 3_600_000;

function tokens() {
  const kept = new Map<string, Uint8Array>();
  const clock = new SteppedClock();
  clock.nowMs = 0;
  const records: Pick<SystemRecords, 'get' | 'list' | 'write'> = {
    get(name) {
      const value = kept.get(name);
      return value === undefined ? undefined : { value, revision: 1 as Revision };
    },
    list: async (prefix, limit) =>
      [...kept]
        .flatMap(([name, value]) => (name.startsWith(prefix) ? [{ name, value }] : []))
        .slice(0, limit),
    async write(changes) {
      for (const [name, value] of changes) {
        if (value === undefined) kept.delete(name);
        else kept.set(name, value);
      }
      return true;
    },
  };
  const all = new JoinTokens(records, clock, new SystemRandom());
  const make = (ttlMs = 0, name = '') =>
    all.create({ kind: '', region: '', ttlMs, name }, 'ab'.repeat(32));
  return { all, make, kept, clock };
}

test('join tokens are listed until they expire, after ten minutes by default', async () => {
  const { all, make, clock } = tokens();
  const short = await make(0, 'n4');
  const long = await make(2 * HOUR_MS);
  const listed = (await all.list()).map(({ id, name }) => ({ id, name }));
  expect(listed).toContainEqual({ id: short.id, name: 'n4' });
  clock.nowMs = 10 * 60_000 - 1;
  expect(await all.list()).toHaveLength(2);
  clock.nowMs += 1;
  expect((await all.list()).map(({ id }) => id)).toEqual([long.id]);
});

test('a revoked join token is gone, and revoking it again succeeds', async () => {
  const { all, make, kept } = tokens();
  const { id } = await make();
  await all.withdraw(id);
  await all.withdraw(id);
  expect(kept.size).toBe(0);
  await expect(all.withdraw('members/1')).rejects.toMatchObject({ code: 'request.invalid' });
});

test('a used join token is no longer listed, and is forgotten once no retry can need it', async () => {
  const { all, make, kept, clock } = tokens();
  const { id } = await make(24 * HOUR_MS);
  const ended = await make();
  const { record } = JSON.parse(Buffer.from(kept.get(joinTokenRecord(id)) ?? []).toString());
  const used = { record: { ...record, usedBy: 'k' }, node: 4, usedAtMs: 0 };
  kept.set(joinTokenRecord(id), utf8Bytes(JSON.stringify(used)));
  expect((await all.list()).map((one) => one.id)).toEqual([ended.id]);
  clock.nowMs = HOUR_MS - 1;
  await all.sweep();
  expect([...kept.keys()]).toEqual([joinTokenRecord(id)]);
  clock.nowMs = HOUR_MS;
  await all.sweep();
  expect(kept.size).toBe(0);
});

test('a join token without a region is for the region of the oldest voter, once the first node is gone', async () => {
  const { all, make, kept } = tokens();
  const member = { name: 'n', kind: 'voter', apiAddress: 'a:1', peerAddress: 'a:2' } as const;
  const rest = { metricsAddress: '', version: '' };
  for (const [node, region, kind] of [
    [10, 'east', 'voter'],
    [3, 'west', 'voter'],
    [2, 'south', 'replica'],
  ] as const) {
    kept.set(memberRecord(node), encodeMember({ ...member, ...rest, node, region, kind }));
  }
  await make();
  expect(await all.list()).toMatchObject([{ region: 'west' }]);
});

test('a join token expires with a doubtful jump of the clock, and is valid again after it', async () => {
  const { all, make, clock } = tokens();
  await make();
  clock.jumpBy(24 * HOUR_MS);
  await all.sweep();
  expect(await all.list()).toEqual([]);
  clock.jumpBy(0);
  expect(await all.list()).toHaveLength(1);
});
