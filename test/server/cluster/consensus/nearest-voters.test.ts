import { expect, test } from 'vitest';
import { StrongroomError } from '../../../../src/lib/index.ts';
import { NearestVoters } from '../../../../src/server/cluster/consensus/nearest-voters.ts';
import { forwardToLeader } from '../../../../src/server/serving/forwarding/forward-to-leader.ts';
import { SteppedClock } from '../../../harness/stepped-clock.ts';

const voters = ['east', 'east', 'asia'].map((region, at) => ({ node: at + 1, region }));
const chosenBy = (nearest: NearestVoters) => nearest.among(voters).map(({ node }) => node);

test.each([
  ['west', undefined, [1, 2]],
  ['west', 'asia', [3]],
  ['asia', undefined, [3]],
])('a replica in %s, with the preferred region %s, forwards to %j', (own, preferred, nodes) => {
  expect(chosenBy(new NearestVoters(own, () => preferred, new SteppedClock()))).toEqual(nodes);
});

test('a voter that cannot serve is avoided for a while, but not one that refuses a bad request', async () => {
  const clock = new SteppedClock();
  const nearest = new NearestVoters('west', () => 'asia', clock);
  const replica = { anotherWay: () => undefined, forwardFailed: nearest.failed.bind(nearest) };
  const fail = async (first: number, code: StrongroomError['code']) => {
    const send = () => Promise.reject(new StrongroomError(code, 'Refused'));
    await expect(forwardToLeader(replica, { first, self: 9 }, send)).rejects.toThrow('Refused');
    return chosenBy(nearest);
  };
  expect(await fail(3, 'request.invalid')).toEqual([3]);
  expect(await fail(3, 'seal.sealed')).toEqual([1, 2]);
  expect(await fail(1, 'replication.outcome-unknown')).toEqual([2]);
  expect(await fail(2, 'replication.unreachable')).toEqual([1, 2, 3]);
  clock.advance(30_000);
  expect(chosenBy(nearest)).toEqual([3]);
});
