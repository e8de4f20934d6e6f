import { describe, expect, test } from 'vitest';
import type { NodeId } from '../../../../src/raft/index.ts';
import { LEADER_IS_ALIVE, survey } from '../../../../src/server/cluster/lost-majority/survey.ts';
import type { NodeReport } from '../../../../src/server/cluster/peers/peer-request.ts';
import type { Member } from '../../../../src/server/cluster/records/member.ts';

interface Answer {
  readonly role?: string;
  readonly term?: number;
  readonly index: number;
  readonly lagMs?: number;
}

/** The result of node `self`'s survey. `answers` are by node, and all others are silent. */
function look(
  self: number,
  kinds: Readonly<Record<number, Member['kind']>>,
  answers: Readonly<Record<number, Answer>>,
) {
  const members = Object.entries(kinds).map(([node, kind]): Member => {
    const names = { name: `n${node}`, region: 'local', apiAddress: `n${node}:1` };
    const more = { peerAddress: `n${node}:2`, metricsAddress: '', version: '1' };
    return { node: Number(node), kind, ...names, ...more };
  });
  const reports = new Map(
    Object.entries(answers).map(
      ([node, { role = 'follower', term = 3, index, lagMs = 60_000 }]) => [
        Number(node),
        {
          role,
          node: Number(node),
          applied: index,
          lagMs,
          seal: {},
          details: { logTerm: term, logIndex: index, completeAtMs: 1 },
        },
      ],
    ),
  ) as unknown as ReadonlyMap<number, NodeReport>;
  const voters = members.filter(({ kind }) => kind === 'voter').map(({ node }) => node as NodeId);
  return survey(self, { voters, firstRevision: 0 }, members, reports);
}

const three = { 1: 'voter', 2: 'voter', 3: 'voter', 4: 'replica' } as const;
const five = { 1: 'voter', 2: 'voter', 3: 'voter', 4: 'voter', 5: 'voter' } as const;

describe('the other voters may be written off by', () => {
  test('the last voter', () => {
    const found = look(3, three, { 3: { index: 9 }, 4: { index: 9 } });
    expect(found.refusal).toBeUndefined();
    expect(found.nodes.map(({ node, answers }) => [node, answers])).toEqual([
      [1, false],
      [2, false],
      [3, true],
    ]);
  });

  test('nobody while a leader that is out of reach still confirms a survivor', () => {
    const found = look(3, three, { 3: { index: 9 }, 4: { index: 9, lagMs: 200 } });
    expect(found.refusal).toBe(LEADER_IS_ALIVE);
  });

  test('nobody while there is a leader, or a majority that will have one', () => {
    expect(look(3, three, { 1: { index: 9, role: 'leader' }, 3: { index: 9 } }).refusal).toContain(
      'node 1 is the leader',
    );
    expect(look(3, three, { 1: { index: 9 }, 3: { index: 9 } }).refusal).toContain('a majority');
  });

  test('the one of two voters that knows more: a later term, then a longer log', () => {
    const answers = { 4: { index: 20, term: 3 }, 5: { index: 12, term: 4 } };
    expect(look(4, five, answers).refusal).toContain('node 5 (n5, n5:1) has more data');
    expect(look(5, five, answers).refusal).toBeUndefined();
    expect(look(4, five, { 4: { index: 20 }, 5: { index: 21 } }).refusal).toContain('node 5');
    expect(look(4, five, { 4: { index: 21 }, 5: { index: 21 } }).refusal).toBeUndefined();
  });

  test('a read replica that has writes which the last voter lacks', () => {
    const answers = { 3: { index: 9 }, 4: { index: 12 } };
    expect(look(3, three, answers).refusal).toContain('node 4 (n4, n4:1) has more data');
    expect(look(4, three, answers).refusal).toBeUndefined();
  });

  test('nobody while a voter cannot say how long its log is', () => {
    const answers = { 4: { index: 9 }, 5: { index: 0, role: 'rebuilding' } };
    expect(look(4, five, answers).refusal).toContain('is rebuilding');
  });

  test('a read replica if no voter is left, and then the one with the most data', () => {
    const kinds = { ...three, 5: 'replica' } as const;
    const left = { 4: { index: 12, term: 0 }, 5: { index: 13, term: 0 } };
    expect(look(4, kinds, { ...left, 3: { index: 13 } }).refusal).toContain('run this on node 3');
    expect(look(4, kinds, left).refusal).toContain('node 5');
    const found = look(5, kinds, left);
    expect(found.refusal).toBeUndefined();
    expect(found.nodes.map(({ node }) => node)).toEqual([1, 2, 3, 4, 5]);
  });

  test('no node whose own disk was lost, nor one beside a node that can agree to nothing', () => {
    const lost = { index: 2, role: 'recovering' };
    expect(look(3, three, { 3: lost }).refusal).toContain('its own disk');
    expect(look(2, three, { 2: { index: 9 }, 3: lost }).refusal).toContain('stop it');
    expect(look(4, five, { 4: { index: 9 }, 5: lost }).refusal).toContain('stop it');
  });
});
