import { expect, it } from 'vitest';
import { StrongroomError } from '../../../../src/lib/index.ts';
import { forwardToLeader } from '../../../../src/server/serving/forwarding/forward-to-leader.ts';

const refusal = () => new StrongroomError('raft.no-leader', 'It is cut off');

/** A read replica that knows voters 1 to 3, but not which one leads. */
const replica = {
  anotherWay: (tried: ReadonlySet<number>) => [1, 2, 3].find((voter) => !tried.has(voter)),
};

it('a voter that is cut off is skipped for the next one', async () => {
  const asked: number[] = [];
  const answer = await forwardToLeader(replica, { first: 2, self: 9 }, async (node) => {
    asked.push(node);
    if (node !== 3) throw refusal();
    return 'written';
  });
  expect(answer).toBe('written');
  expect(asked).toEqual([2, 1, 3]);
});

it('each voter is tried once, and the last answer counts', async () => {
  let asked = 0;
  const answer = forwardToLeader(replica, { first: 1, self: 9 }, async () => {
    asked += 1;
    throw refusal();
  });
  await expect(answer).rejects.toMatchObject({ code: 'raft.no-leader' });
  expect(asked).toBe(3);
});

it('a request with an unknown outcome is left to the caller, who has the request id', async () => {
  let asked = 0;
  const answer = forwardToLeader(replica, { first: 1, self: 9 }, async () => {
    asked += 1;
    throw new StrongroomError('replication.outcome-unknown', 'The connection was lost');
  });
  await expect(answer).rejects.toMatchObject({ code: 'replication.outcome-unknown' });
  expect(asked).toBe(1);
});

it('a node that became the leader meanwhile answers by itself', async () => {
  const voter = { anotherWay: () => 9 };
  const answer = await forwardToLeader(voter, { first: 1, self: 9 }, async () => {
    throw refusal();
  });
  expect(answer).toBeUndefined();
});

it('a refused retry goes on to the next node, although its first attempt has an unknown outcome', async () => {
  const details = { mayBeApplied: true };
  const response = forwardToLeader({ anotherWay: () => 2 }, { first: 1, self: 3 }, async (node) => {
    if (node === 1)
      throw new StrongroomError('replication.outcome-unknown', 'Cut off', { details });
    return node;
  });
  expect(await response).toBe(2);
});
