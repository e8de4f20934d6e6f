import { expect, it } from 'vitest';
import type { NodeId } from '../../../src/raft/index.ts';
import { LoneDriver } from '../../harness/lone-driver.ts';

it('a stopped leader names no leader, because it would be sent its own requests forever', async () => {
  const driver = new LoneDriver();
  await driver.start({ voters: [3 as NodeId], learners: [], removed: [] });
  await driver.pass(5_000);
  expect(driver.node.status()).toMatchObject({ role: 'leader', leader: 3 });
  const stopped = driver.node[Symbol.asyncDispose]();
  await driver.pass(1_000);
  await stopped;
  const { role, leader, isCutOff } = driver.node.status();
  expect({ role, leader, isCutOff }).toEqual({
    role: 'stopped',
    leader: undefined,
    isCutOff: true,
  });
});
