import { expect, it } from 'vitest';
import { NOT_CONFIGURED } from '../../../../src/seal/index.ts';
import { markRegional } from '../../../../src/server/serving/operations/regional-slots.ts';

const absent = { name: 'hsm', health: 'unknown', reason: NOT_CONFIGURED };
const works = { name: 'hsm', health: 'ok', reason: '' };
const untried = { name: 'hsm', health: 'unknown', reason: 'not tried yet' };
const broken = { name: 'hsm', health: 'unreachable', reason: 'the token is missing' };

it.each([
  ['the whole region does without it, and it works in another', absent, absent, works, true],
  ['a neighbour has it', absent, works, works, undefined],
  ['it works nowhere', absent, absent, broken, undefined],
  ['the node has not tried it yet', untried, absent, works, undefined],
])('a slot belongs to another region, or not, if %s', (_, own, neighbour, remote, expected) => {
  const nodes = [
    { region: 'west', slots: [own] },
    { region: 'west', slots: [neighbour] },
    { region: 'east', slots: [remote] },
  ];
  expect(markRegional([own], 'west', nodes)[0]?.isOfOtherRegion).toBe(expected);
});
