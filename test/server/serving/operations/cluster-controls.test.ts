import { expect, test } from 'vitest';
import {
  type ClusterControlsDeps,
  createClusterControls,
} from '../../../../src/server/serving/operations/cluster-controls.ts';

const context = { signal: new AbortController().signal } as never;

/** The leader of three nodes after node 4 was removed. */
function portAfterRemoval() {
  const membership = { voters: [1, 2, 3], learners: [], removed: [4] };
  return createClusterControls({
    self: { clusterId: 'c', node: 1 },
    raft: { status: () => ({ membership }) },
    members: { get: () => undefined },
    keeper: () => undefined,
  } as unknown as ClusterControlsDeps);
}

test('repeating a completed removal succeeds, and removing an unknown node does not', async () => {
  const port = portAfterRemoval();
  await expect(port.remove(context, { node: 4 })).resolves.toEqual({});
  await expect(port.remove(context, { node: 5 })).rejects.toMatchObject({
    code: 'cluster.unknown-member',
  });
});

test('a member that waits for its seal is not listed as healthy, and says what it waits for', async () => {
  const seal = { state: 'waiting', reason: 'waiting for slot hsm (unavailable): no PIN' };
  const report = { healthy: true, reason: '', seal, details: {} };
  const member = { node: 1, name: 'a', kind: 'voter' };
  const port = createClusterControls({
    self: { clusterId: 'c', node: 1 },
    members: { all: () => [member] },
    records: { get: () => undefined },
    contacts: { of: () => undefined },
    leader: () => 1,
    report: () => report,
    reports: async () => new Map([[1, report]]),
  } as unknown as ClusterControlsDeps);
  const { members } = await port.status(context);
  expect(members).toMatchObject([
    { healthy: false, reason: 'it is sealed: waiting for slot hsm (unavailable): no PIN' },
  ]);
});
