import { expect, it } from 'vitest';
import { DigestStorage } from '../../../chaos/simulation/index.ts';
import { deferred } from '../../../src/lib/index.ts';
import { DEFAULT_TUNING } from '../../../src/raft/index.ts';
import {
  appendOf,
  founders,
  LoneDriver,
  snapshotFrom,
  voteRequest,
} from '../../harness/lone-driver.ts';

/** The node has acknowledged two entries of term 1, and has lost its log, but not the mark beside it. */
async function withLostLog(): Promise<LoneDriver> {
  const driver = new LoneDriver();
  await driver.start(founders);
  await driver.hears(appendOf(1, 1, ['one', 'two']), 'append-response');
  // The mark may be a fifth of a second behind the log.
  await driver.pass(500);
  driver.kill();
  driver.log.wipe();
  await driver.start();
  expect(driver.node.status().role).toBe('recovering');
  return driver;
}

it('a voter that lost its log gives no vote while a snapshot has brought it the state alone', async () => {
  const driver = await withLostLog();
  const heartbeat = { kind: 'heartbeat', from: 1, term: 1, commit: 0, context: 0 } as const;
  // The first message is a greeting without a question.
  const asked = await driver.hears(heartbeat, 'read-index');
  const question = asked.find(({ context }) => context > 0);
  const target = { context: question?.context, index: 2 };
  await driver.hears({ kind: 'read-index-response', from: 1, term: 1, ...target }, 'vote-response');

  // The term changes while the snapshot is being sent, so the log doesn't begin after it.
  const { message, bytes } = snapshotFrom(1, 1, 2, 1);
  const arrival = deferred<void>();
  const chunks = async function* () {
    await arrival.promise;
    yield bytes;
  };
  const installed = driver.handlers.snapshot(message, chunks());
  await driver.hears({ ...heartbeat, from: 2, term: 2 }, 'heartbeat-response');
  arrival.resolve();
  await installed;
  await driver.pass(100);
  expect(driver.node.status()).toMatchObject({ applied: 2, lastIndex: 0, role: 'recovering' });
  const shorter = voteRequest(1, 3, { index: 1, term: 1 });
  expect(await driver.hears(shorter, 'vote-response')).toEqual([]);

  // The new leader sends the snapshot again, and now the log begins there.
  const again = snapshotFrom(2, 2, 2, 1);
  await driver.handlers.snapshot(again.message, (async function* () {})());
  await driver.pass(100);
  expect(driver.node.status()).toMatchObject({ lastIndex: 2, role: 'follower' });
  expect(await driver.hears(shorter, 'vote-response')).toEqual([]);
});

it('a voter that forgot everything confirms no leader before enough others have reported later terms', async () => {
  const driver = new LoneDriver();
  await driver.start(founders);
  const two = { ...appendOf(1, 1, ['one', 'two']), commit: 2 };
  await driver.hears(two, 'append-response');
  await driver.pass(500);
  driver.kill();
  driver.log.wipe();
  driver.sidecar.wipe();
  await driver.start();
  // Its state contains the voters, but not the promises from the lost log.
  const end = { index: 2, term: 1 };
  driver.isReminded(2, end, { index: 0, term: 0 });
  await driver.pass(DEFAULT_TUNING.electionTicks * DEFAULT_TUNING.tickMs);
  const three = { ...appendOf(2, 1, ['one', 'two', 'three']), commit: 2 };
  const heartbeat = { kind: 'heartbeat', from: 2, term: 1, commit: 2, context: 7 } as const;
  expect(await driver.hears(three, 'append-response')).toMatchObject([{ index: 2 }]);
  expect(await driver.hears(heartbeat, 'heartbeat-response')).toMatchObject([{ context: 0 }]);

  // The other node followed a later leader, and this node may have done so, too.
  driver.isReminded(1, { index: 3, term: 4 }, { index: 0, term: 0 });
  expect(await driver.hears(heartbeat, 'heartbeat-response')).toEqual([]);
  const later = { ...heartbeat, from: 1, term: 4 };
  expect(await driver.hears(later, 'heartbeat-response')).toMatchObject([{ context: 7 }]);
});

it('a voter that forgot even the membership votes once it has learned that, and all others have answered', async () => {
  const driver = new LoneDriver();
  await driver.start(founders);
  driver.kill();
  driver.log.wipe();
  driver.sidecar.wipe();
  driver.state = new DigestStorage();
  await driver.start();
  const end = { index: 2, term: 1 };
  const asked = { ...voteRequest(1, 2, end), transfer: true };
  driver.isReminded(1, end, { index: 0, term: 0 });
  expect(await driver.hears(asked, 'vote-response')).toEqual([]);
  driver.isReminded(2, end, { index: 0, term: 0 });
  expect(await driver.hears(asked, 'vote-response')).toMatchObject([{ to: 1, reject: false }]);
});
