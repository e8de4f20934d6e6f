import { expect, it } from 'vitest';
import { loadSodium } from '../../../src/barrier/index.ts';
import { SecretBytes, SystemRandom, systemClock } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import type { LogIndex, NodeId, Term } from '../../../src/raft/index.ts';
import { encodeLayout, LAYOUT_RECORD } from '../../../src/seal/records.ts';
import { SystemRecords } from '../../../src/server/cluster/records/system-records.ts';
import { KeyringKeeper } from '../../../src/server/keys/keyring-keeper.ts';
import {
  encodeTransaction,
  openStore,
  type Store,
  type Transaction,
  type TransactionResult,
} from '../../../src/store/index.ts';
import { KEYRING_RECORD, ROOT_NAMESPACE } from '../../../src/vault/index.ts';
import { ManualClock } from '../../harness/manual-clock.ts';
import { CLUSTER_ID, recordingLogger } from '../../harness/seal.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const membership = { voters: [1 as NodeId], learners: [], removed: [] };

const HOUR_MS = 3_600_000;

async function openRecords(store: Store): Promise<SystemRecords> {
  await loadSodium();
  return new SystemRecords(store, (transaction: Transaction) => {
    const index = (store.revision + 1) as LogIndex;
    const data = encodeTransaction(transaction);
    const entry = { index, term: 1 as Term, kind: 'command' as const, data };
    return Promise.resolve(store.apply([entry], membership)[0] as TransactionResult);
  });
}

const emptyStore = () =>
  openStore({
    directory: temporaryFolder(),
    clock: systemClock,
    log: quietLogger,
    metrics: quietMetrics,
  });

// Regression: one old epoch always stayed in the keyring, so all stored data was read again and again.
it('records are swept after a rotation until no old ones are left, and unused epochs are dropped after a delay', async () => {
  const clock = new ManualClock();
  const [random, log] = [new SystemRandom(), quietLogger];
  await using store = await emptyStore();
  const records = await openRecords(store);
  using keeper = new KeyringKeeper({ records, clusterId: CLUSTER_ID, clock, random, log });
  using key = SecretBytes.take(random.bytes(32));
  const root = { key, id: 'root' };
  const first = new Map([[KEYRING_RECORD, keeper.firstKeyring(root, ROOT_NAMESPACE)]]);
  await records.write(first, new Map(), new AbortController().signal);
  keeper.open(root);
  expect(keeper.needsSweep()).toBe(false);
  for (let rotation = 0; rotation < 3; rotation++) {
    const epoch = await keeper.rotate();
    expect(keeper.needsSweep()).toBe(true);
    keeper.foundClean(epoch);
    expect(keeper.needsSweep()).toBe(false);
  }
  const has = () => [1, 2, 3, 4].filter((epoch) => keeper.barrier()?.hasEpoch(epoch));
  // Old epochs stay for a while, because a repeated request may need recently sealed data.
  expect(keeper.retiredEpochs()).toEqual([]);
  clock.nowMs = HOUR_MS - 1;
  expect(keeper.needsSweep()).toBe(false);
  clock.nowMs = HOUR_MS;
  expect(keeper.needsSweep()).toBe(true);
  await keeper.dropEpochs(keeper.retiredEpochs());
  expect(has()).toEqual([3, 4]);
  expect(keeper.needsSweep()).toBe(false);
  // After a restore, nothing has been checked yet.
  keeper.renew();
  expect(keeper.needsSweep()).toBe(true);
  // The previous epoch stays for a day, for watchers that come back.
  clock.nowMs += 24 * HOUR_MS - 1;
  expect(keeper.retiredEpochs()).toEqual([]);
  clock.nowMs++;
  expect(keeper.retiredEpochs()).toEqual([3]);
});

it('a rotated root does not make the keyring invalid, but an unknown root does', async () => {
  const { log, lines } = recordingLogger();
  const random = new SystemRandom();
  await using store = await emptyStore();
  const records = await openRecords(store);
  using keeper = new KeyringKeeper({ records, clusterId: CLUSTER_ID, random, log });
  using first = SecretBytes.take(random.bytes(32));
  using second = SecretBytes.take(random.bytes(32));
  const write = async (
    root: { readonly key: SecretBytes; readonly id: string },
    rootId: string,
  ) => {
    const keyring = keeper.firstKeyring(root, ROOT_NAMESPACE);
    const layout = { clusterId: CLUSTER_ID, rootId, rootGeneration: 1, revision: 1, slots: [] };
    const changes = new Map([
      [KEYRING_RECORD, keyring],
      [LAYOUT_RECORD, encodeLayout(layout)],
    ]);
    await records.write(changes, new Map(), new AbortController().signal);
  };
  await write({ key: first, id: 'one' }, 'one');
  keeper.open({ key: first, id: 'one' });
  lines.length = 0;
  await write({ key: second, id: 'two' }, 'two');
  expect(lines).toEqual([expect.stringMatching(/^The root key was rotated/)]);
  keeper.open({ key: second, id: 'two' });
  lines.length = 0;
  await write({ key: first, id: 'one' }, 'two');
  expect(lines).toEqual([
    expect.stringMatching(/^The keyring cannot be decrypted .*"code":"barrier\./),
  ]);
});

it('namespaces that are created at the same time get their keys in one entry', async () => {
  const [random, log] = [new SystemRandom(), quietLogger];
  await using store = await emptyStore();
  const records = await openRecords(store);
  using keeper = new KeyringKeeper({ records, clusterId: CLUSTER_ID, random, log });
  using key = SecretBytes.take(random.bytes(32));
  const root = { key, id: 'root' };
  const first = new Map([[KEYRING_RECORD, keeper.firstKeyring(root, ROOT_NAMESPACE)]]);
  await records.write(first, new Map(), new AbortController().signal);
  keeper.open(root);
  await keeper.namespaceKeys.moveOutOfKeyring();
  const before = store.revision;
  const namespaces = Array.from({ length: 40 }, () => random.bytes(16));
  await Promise.all(namespaces.map((one) => keeper.namespaceKeys.create(one)));
  expect(store.revision - before).toBe(1);
  const place = { mount: new Uint8Array(16), kind: 1, path: ['a'] };
  for (const namespace of namespaces)
    expect(keeper.barrier()?.sealValue({ ...place, namespace }, place.mount)).toBeDefined();
});
