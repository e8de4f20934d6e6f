import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/index.ts';
import { VoterSpace } from '../../../../src/server/cluster/leadership/voter-space.ts';

const never = new AbortController().signal;
const FULL = 'the volume of its data folder has 5 MiB left, 8 are needed';

function leaderOf(voters: readonly number[] | undefined) {
  const state = { nowMs: 0, voters, silent: new Set<number>(), lacks: new Map<number, string>() };
  const bytes = new Map<number, number>();
  const room = new VoterSpace({
    self: 1,
    voters: () => state.voters,
    async query(node) {
      if (state.silent.has(node)) throw new Error('It does not answer');
      const roomBytes = bytes.get(node);
      const lacksRoom = state.lacks.get(node);
      const details = { certificateEndsMs: 0 };
      return {
        details: {
          ...details,
          ...(roomBytes === undefined ? {} : { roomBytes }),
          ...(lacksRoom === undefined ? {} : { lacksRoom }),
        },
      };
    },
    clock: { ...systemClock, monotonicMs: () => state.nowMs },
  });
  return { state, bytes, room };
}

it('a leader continues while a majority has space, and otherwise names the full voters', async () => {
  const { state, room } = leaderOf([1, 2, 3]);
  state.lacks.set(2, FULL);
  await room.check(never);
  expect(room.lack).toBeUndefined();
  state.lacks.set(3, FULL);
  await room.check(never);
  expect(room.lack).toBe(`too few voters have space on their disks: of node 2 and 1 more, ${FULL}`);
  state.lacks.delete(2);
  await room.check(never);
  expect(room.lack).toBeUndefined();
});

it('an unreachable voter cannot accept an entry, so the full one would have to', async () => {
  const { state, room } = leaderOf([1, 2, 3]);
  state.lacks.set(2, FULL);
  state.silent.add(3);
  await room.check(never);
  expect(room.lack).toContain('of node 2, ');
  // A voter that was slow only once still counts.
  state.silent.delete(3);
  await room.check(never);
  state.silent.add(3);
  await room.check(never);
  expect(room.lack).toBeUndefined();
  state.nowMs = 11_000;
  await room.check(never);
  expect(room.lack).toContain('of node 2, ');
});

it('an unreachable node does not count as full, and only the leader queries the others', async () => {
  const { state, room } = leaderOf([1, 2, 3]);
  state.silent = new Set([2, 3]);
  await room.check(never);
  expect(room.lack).toBeUndefined();
  const follower = leaderOf(undefined);
  follower.state.lacks.set(2, FULL);
  await follower.room.check(never);
  expect(follower.room.lack).toBeUndefined();
});

it('the voter with the least space is named if something does not fit', async () => {
  const { bytes, room } = leaderOf([1, 2, 3]);
  bytes.set(2, 500).set(3, 400);
  await room.check(never);
  expect(room.without(400)).toBeUndefined();
  expect(room.without(600)).toEqual({ node: 3, bytes: 400 });
});
