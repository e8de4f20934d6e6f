import { expect, test } from 'vitest';
import { StandbyConnections } from '../../../src/raft/driver/standby-connections.ts';
import type { NodeId } from '../../../src/raft/index.ts';

const ids = (...numbers: number[]) => numbers as NodeId[];

test('a voter keeps connections to all others, and a node without a vote keeps none', () => {
  const prepared: NodeId[] = [];
  const link = { prepare: (to: NodeId) => void prepared.push(to) };
  const ways = new StandbyConnections(2 as NodeId, 3);
  for (let tick = 0; tick < 5; tick++) ways.tick(link, ids(1, 2, 3));
  expect(prepared).toEqual([1, 3]);
  for (let tick = 0; tick < 5; tick++) ways.tick(link, ids(1, 3, 4));
  expect(prepared).toEqual([1, 3]);
});
