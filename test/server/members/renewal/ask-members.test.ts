import { expect, it } from 'vitest';
import type { MemberStatement } from '../../../../src/server/cluster/peers/expired-callers.ts';
import { weigh } from '../../../../src/server/members/renewal/ask-members.ts';

const YEAR_MS = 365 * 86_400_000;
const from = (node: number, more: Partial<MemberStatement> = {}) => ({
  name: `n${node}`,
  response: { node, wallMs: 0, isCertified: true, logins: {}, ...more },
});

it('a voter that missed removals counts the voters that a member reports, if they include it', () => {
  const after = (voters: number[]) => weigh(3, [2, 3, 4, 5], [from(1, { voters })], 0).obstacle;
  expect(after([1, 3])).toBeUndefined();
  expect(after([1])).toContain('a majority of the voters');
});

it('an outdated list of voters does not overrule those that report another time', () => {
  const outdated = from(2, { wallMs: YEAR_MS, voters: [1, 2, 3] });
  const statements = [outdated, from(3), from(4), from(5)];
  expect(weigh(1, [1, 2, 3, 4, 5], statements, YEAR_MS).isContradicted).toBe(true);
  expect(weigh(1, [1, 2, 3], [from(2, { voters: [1] })], YEAR_MS).obstacle).toContain('differs');
});

it('a member without a vote does not confirm the time', () => {
  expect(weigh(1, [1, 2, 3], [from(4)], 0).obstacle).toContain('a majority of the voters');
  expect(weigh(1, [1, 2, 3], [from(2)], 0).obstacle).toBeUndefined();
});

it('shares renew a certificate without other members, but not against them', () => {
  expect(weigh(1, [1, 2, 3], [], 0).isContradicted).toBe(false);
  expect(weigh(1, [1, 2, 3], [from(2), from(3)], YEAR_MS).isContradicted).toBe(true);
  const refusal = 'cluster.removed';
  expect(weigh(1, [1, 2, 3], [from(2, { refusal })], 0).isContradicted).toBe(true);
});

it('only voters with valid certificates make a node retire', () => {
  const by = (isCertified: boolean) =>
    [2, 3].map((node) => from(node, { refusal: 'cluster.removed', isCertified }));
  expect(weigh(1, [1, 2, 3], by(true), 0).isRemoved).toBe(true);
  expect(weigh(1, [1, 2, 3], by(false), 0).isRemoved).toBe(false);
});
