import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { NodeReport } from '../../../src/server/cluster/peers/peer-request.ts';
import type { Member } from '../../../src/server/cluster/records/member.ts';
import { mayRetire } from '../../../src/server/members/removal/retire-surplus.ts';
import { isVoterExpected, obstacleOf } from '../../../src/server/members/stop-turn.ts';
import { surplusOf } from '../../../src/server/members/wanted-members.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

/** One letter for each voter: up, down, behind, just started, recovering, waiting or leaving. */
function reportsOf(states: string): readonly (NodeReport | undefined)[] {
  const phases: Record<string, string> = { w: 'waiting', l: 'leaving' };
  return Array.from(states, (state) => {
    const details = { completeAtMs: state === 's' ? 0 : 1, stopPhase: phases[state] };
    const role = state === 'r' ? 'recovering' : 'follower';
    const report = { role, leader: 1, lagMs: state === 'b' ? 5_000 : 0, details };
    return state === 'd' ? undefined : (report as NodeReport);
  });
}

describe('a voter that is asked to stop', () => {
  const waitOf = (states: string, own: number, waitedMs = 120_000) => {
    const voters = reportsOf(states).map((report, at) => ({ name: `pod-${at + 8}`, report }));
    return obstacleOf(`pod-${own + 8}`, voters, waitedMs)?.waitMsMax ?? 0;
  };

  it.each([
    ['alone', 'w', 0, 0],
    ['without a vote', 'udd', 3, 0],
    ['beside two others', 'uuw', 2, 0],
    ['beside three of four', 'duuuw', 4, 0],
    ['beside one that is down', 'duw', 2, Number.POSITIVE_INFINITY],
    ['beside one that is behind', 'buw', 2, Number.POSITIVE_INFINITY],
    ['beside one that has just started', 'suw', 2, Number.POSITIVE_INFINITY],
    ['beside one that has lost its disk', 'ruw', 2, Number.POSITIVE_INFINITY],
    ['beside one that is leaving', 'uwl', 1, Number.POSITIVE_INFINITY],
    ['before a higher number', 'uww', 1, 0],
    ['after a lower number', 'uww', 2, Number.POSITIVE_INFINITY],
    ['as one of two', 'uw', 1, 180_000],
    ['if all others stop, too', 'dww', 2, 180_000],
    ['if it supports no majority', 'ddb', 2, 30_000],
  ])('%s (%s, number %i) waits at most %d ms', (_, states, own, waitMs) => {
    expect(waitOf(states, own)).toBe(waitMs);
  });

  it('gives the leader time to remove it if others stop, too, unless all do', () => {
    expect(waitOf('uuuww', 3, 0)).toBe(Number.POSITIVE_INFINITY);
    expect(waitOf('uuuuw', 4, 0)).toBe(0);
    expect(waitOf('www', 0, 0)).toBe(0);
  });

  it.each([
    ['a learner that answers', 'b', [], '127.0.0.1', true],
    ['a silent learner whose name resolves', 'd', [], 'localhost', true],
    ['a silent learner without a name', 'd', [], '127.0.0.1', false],
    ['a missing voter whose name resolves', 'd', [0], 'localhost', true],
    ['a missing voter without a name', 'd', [0], '127.0.0.1', false],
    ['a voter that waits, too', 'w', [0], 'localhost', false],
  ])(
    'beside %s (%s, voters %j, at %s) expects another voter: %s',
    async (_, state, voters, host, is) => {
      const other = { node: 0, kind: 'voter', peerAddress: `${host}:1` } as const;
      expect(await isVoterExpected([other], voters, new Map(reportsOf(state).entries()))).toBe(is);
    },
  );

  it('still waits for the others once it has reported that it is leaving', () => {
    expect(waitOf('ull', 2)).toBe(Number.POSITIVE_INFINITY);
  });
});

describe('a member that is no longer wanted', () => {
  it.each([
    ['uuudd', 3, 4, true],
    ['duuww', 3, 4, true],
    ['dduww', 3, 4, false],
    ['uwd', 1, 2, true],
    ['uwd', 1, 1, false],
    ['dww', 1, 2, false],
    ['www', 0, 2, false],
    ['udd', 3, 7, true],
  ])('among %s, of which %i are wanted, may be number %i: %s', (states, count, node, may) => {
    const reports = new Map(reportsOf(states).entries());
    const voters = [...reports.keys()];
    const wanted = voters.slice(0, count).map((one) => ({ node: one, kind: 'voter' }) as const);
    expect(mayRetire(node, voters, wanted, reports)).toBe(may);
  });

  it('has an address of the file, with a number that is too high', async () => {
    const file = join(temporaryFolder(), 'members.json');
    const addresses = [
      'v-2.east:1',
      'v-3.east:1',
      'v-10.east:1',
      'v-3.west:1',
      'v-replica-3.east:1',
    ];
    const members = addresses.map((peerAddress) => ({ peerAddress }) as Member);
    writeFileSync(file, '{"v-*.east:1": 3}');
    expect(await surplusOf(members, file)).toEqual(members.slice(1, 3));
    for (const damaged of ['', '{"v-*.east:1": -1}', '{"*": 0}', '{"v-*.east:1": 3']) {
      writeFileSync(file, damaged);
      await expect(surplusOf(members, file)).rejects.toMatchObject({ code: 'config.invalid' });
    }
  });
});
