import { expect, test } from 'vitest';
import { switchRegion } from '../../src/client/index.ts';
import { StrongroomError } from '../../src/lib/index.ts';

test('a switch finishes a begun promotion, waits for its node, and notices a transfer that succeeded late', async () => {
  const east = { node: 1, name: 'e', region: 'east', kind: 'voter', role: 'leader' };
  const west = { node: 2, name: 'w', region: 'west', kind: 'voter', role: 'learner' };
  const changes: string[] = [];
  const call = async (operation: string) => {
    if (operation === 'cluster.status') return structuredClone({ members: [east, west] });
    const isRepeated = changes.includes(operation);
    changes.push(operation);
    if (operation !== 'cluster.stepDown') return {};
    if (!isRepeated) throw new StrongroomError('cluster.change-refused', 'It has just started');
    east.role = 'follower';
    west.role = 'leader';
    throw new StrongroomError('raft.transfer-failed', 'It did not take over in time');
  };
  await switchRegion({ call }, 'west');
  expect(changes).toEqual([
    'cluster.promote',
    'cluster.stepDown',
    'cluster.stepDown',
    'cluster.demote',
  ]);
});
