import { expect, it } from 'vitest';
import { IGNORED_MS } from '../../../src/raft/driver/ignored-peers.ts';
import type { NodeId } from '../../../src/raft/index.ts';
import { founders, LoneDriver, voteRequest } from '../../harness/lone-driver.ts';

it('a member that broke a rule is ignored for a while, or until it is a new process', async () => {
  const driver = new LoneDriver();
  await driver.start(founders);
  const heartbeat = { kind: 'heartbeat', from: 1, term: 1, commit: 0, context: 0 } as const;
  expect(await driver.hears(heartbeat, 'heartbeat-response')).toHaveLength(1);
  expect(await driver.hears({ ...heartbeat, from: 2 }, 'heartbeat-response')).toEqual([]);

  const transfer = { ...voteRequest(2, 2, { index: 0, term: 0 }), transfer: true };
  expect(await driver.hears(transfer, 'vote-response')).toEqual([]);
  expect(driver.node.status()).toMatchObject({ leader: 1, term: 1 });

  driver.handlers.restarted(2 as NodeId);
  const granted = [{ to: 2, reject: false }];
  expect(await driver.hears(transfer, 'vote-response')).toMatchObject(granted);

  await driver.hears({ ...heartbeat, term: 2 }, 'heartbeat-response');
  await driver.hears({ ...heartbeat, from: 2, term: 2 }, 'heartbeat-response');
  expect(await driver.hears({ ...transfer, term: 3 }, 'vote-response')).toEqual([]);
  await driver.pass(IGNORED_MS);
  expect(await driver.hears({ ...transfer, term: 4 }, 'vote-response')).toMatchObject(granted);
});
