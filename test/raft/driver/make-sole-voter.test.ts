import { describe, expect, test } from 'vitest';
import { DigestMachine, DigestStorage } from '../../../chaos/simulation/index.ts';
import { utf8Bytes } from '../../../src/lib/index.ts';
import { type LogIndex, makeSoleVoter, type NodeId, type Term } from '../../../src/raft/index.ts';
import { appendOf, LoneDriver } from '../../harness/lone-driver.ts';

const ids = (...nodes: readonly number[]) => nodes.map((node) => node as NodeId);
const lost = ids(1, 2);

/** Makes node 3 the only voter, after all others were lost. */
async function leftAlone(driver: LoneDriver) {
  const stateMachine = new DigestMachine({ storage: driver.state });
  const { committed, term, membership } = await makeSoleVoter({
    identity: { clusterId: '0f'.repeat(16), groupId: 1, node: 3 as NodeId },
    disk: driver.log.attach(),
    sidecarDisk: driver.sidecar.attach(),
    stateMachine,
    gone: lost,
  });
  const applied = stateMachine.applied().index;
  const index = (applied + 1_000) as LogIndex;
  driver.state = new DigestStorage({ index, term, membership, digest: 0 });
  return { committed, applied };
}

async function becomesLeader(driver: LoneDriver) {
  await driver.start();
  await driver.pass(5_000);
  const { role, membership } = driver.node.status();
  expect({ role, membership }).toEqual({
    role: 'leader',
    membership: { voters: [3], learners: [], removed: lost },
  });
  const proposed = driver.node.propose(utf8Bytes('after'));
  await driver.pass(1_000);
  return proposed;
}

describe('a node without a vote, after all voters are lost,', () => {
  test('leads with the state that it has if it was a read replica, and continues from there', async () => {
    const driver = new LoneDriver();
    const membership = { voters: lost, learners: [], removed: [] };
    driver.state = new DigestStorage({
      index: 50 as LogIndex,
      term: 4 as Term,
      membership,
      digest: 7,
    });
    await leftAlone(driver);
    // It crashes before its start, and the command runs again.
    await leftAlone(driver);
    const { index, term } = await becomesLeader(driver);
    expect(index).toBeGreaterThan(50);
    expect(term).toBeGreaterThan(4);
    driver.kill();
    await becomesLeader(driver);
  });

  test('keeps the uncommitted entries of its log if it was a learner', async () => {
    const driver = new LoneDriver();
    const membership = { voters: lost, learners: ids(3), removed: [] };
    driver.state = new DigestStorage({
      index: 0 as LogIndex,
      term: 0 as Term,
      membership,
      digest: 0,
    });
    await driver.start();
    driver.isReminded(1, { index: 0, term: 0 });
    await driver.hears(appendOf(1, 2, ['a', 'b', 'c']), 'append-response');
    expect(driver.node.status()).toMatchObject({ lastIndex: 3, commit: 0 });
    driver.kill();
    expect(await leftAlone(driver)).toEqual({ committed: 0, applied: 3 });
    await becomesLeader(driver);
  });
});
