import { readdirSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SystemRandom, systemClock, utf8Bytes } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import {
  type LogIndex,
  logBegins,
  type NodeId,
  nodeDisk,
  startRaftNode,
  type Transport,
} from '../../../../src/raft/index.ts';
import {
  firstRecentEntry,
  recallRequests,
} from '../../../../src/server/cluster/consensus/recall-requests.ts';
import { encodeTransaction, openStore } from '../../../../src/store/index.ts';
import { reached } from '../../../harness/peer-cluster.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const nobody: Transport = {
  attach: () => ({
    send: () => {},
    sendPledges: () => {},
    sendSnapshot: async () => {},
    detach: () => {},
  }),
};
const id = (number: number) => utf8Bytes(`request ${number}`.padEnd(16));

async function startVoter(folder: string) {
  const parts = { clock: systemClock, log: quietLogger, metrics: quietMetrics };
  const history = { requestRevisions: 20, changeRevisions: 10 };
  const store = await openStore({ directory: join(folder, 'state'), history, ...parts });
  const raft = await startRaftNode({
    id: 1 as NodeId,
    clusterId: '0f'.repeat(16),
    groupId: 0,
    disk: await nodeDisk(join(folder, 'log')),
    random: new SystemRandom(),
    transport: nobody,
    stateMachine: store,
    bootstrap: { voters: [1 as NodeId], learners: [], removed: [] },
    tuning: { tickMs: 5, segmentBytesMax: 500 },
    ...parts,
  });
  return { store, raft };
}

it('a restarted voter knows from its log which requests its last process received', async () => {
  const folder = temporaryFolder();
  const first = await startVoter(folder);
  await reached(first.raft, ({ role }) => role === 'leader');
  for (let number = 1; number <= 60; number++) {
    const requestId = id(number);
    await first.raft.propose(encodeTransaction({ reads: [], writes: [], requestId }));
  }
  await first.store.persist(first.store.revision as number as LogIndex);
  await first.raft.stop();
  await first.store[Symbol.asyncDispose]();

  const log = join(folder, 'log');
  const from = await firstRecentEntry(log, Date.now());
  expect(from).toBe(1);
  expect(await firstRecentEntry(log, Date.now() + 61_000)).toBeUndefined();
  const { store, raft } = await startVoter(folder);
  expect(store.mayHaveForgotten(id(1), 0)).toBe(false);
  // It has read the newest segments first. The others are read as soon as somebody waits for them.
  expect(raft.status().firstIndex).toBeGreaterThan(1);
  await recallRequests(raft, store, from ?? (0 as LogIndex), quietLogger);
  expect(raft.status().firstIndex).toBe(1);
  expect(store.mayHaveForgotten(id(1), 0)).toBe(true);
  expect(store.receiptOf(id(60))).toBeDefined();
  await raft.stop();
  await store[Symbol.asyncDispose]();
});

it('entries that another leader may have replaced in the last minute are searched too', async () => {
  const folder = temporaryFolder();
  const { store, raft } = await startVoter(folder);
  await reached(raft, ({ role }) => role === 'leader');
  for (let number = 1; number <= 60; number++)
    await raft.propose(encodeTransaction({ reads: [], writes: [], requestId: id(number) }));
  await raft.stop();
  await store[Symbol.asyncDispose]();
  const log = join(folder, 'log');
  const names = readdirSync(log).sort();
  const begins = async (file: string | undefined) => await logBegins(await nodeDisk(log), file);
  const anHourAgo = Date.now() / 1000 - 3600;
  for (const name of names.slice(0, 5)) utimesSync(join(log, name), anHourAgo, anHourAgo);
  expect(names.length).toBeGreaterThan(6);
  expect(await firstRecentEntry(log, Date.now())).toBe(await begins(names[3]));
  expect(await begins(names[3])).toBeGreaterThan((await begins(names[2])) ?? 0);
});
