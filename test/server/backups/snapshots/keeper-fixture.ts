import { join } from 'node:path';
import { Readable } from 'node:stream';
import { onTestFinished } from 'vitest';
import { loadSodium } from '../../../../src/barrier/index.ts';
import { createPinGuard } from '../../../../src/hsm/index.ts';
import { SystemRandom, systemClock } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import type { LogIndex, NodeId, Term } from '../../../../src/raft/index.ts';
import { createSeal } from '../../../../src/seal/index.ts';
import { ForeignSeals } from '../../../../src/server/backups/snapshots/foreign-seal.ts';
import { SnapshotKeeper } from '../../../../src/server/backups/snapshots/snapshot-keeper.ts';
import {
  type FormatDeps,
  LINKS,
  prepareFormat,
} from '../../../../src/server/cluster/formats-in-use.ts';
import { ReplicatedSealRecords } from '../../../../src/server/cluster/seal-records.ts';
import { SystemRecords } from '../../../../src/server/cluster/system-records.ts';
import { KeyringKeeper } from '../../../../src/server/keys/keyring-keeper.ts';
import type { Foundation } from '../../../../src/server/wiring/foundation.ts';
import {
  encodeTransaction,
  openStore,
  type Transaction,
  type TransactionResult,
} from '../../../../src/store/index.ts';
import { KEYRING_RECORD, ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { CLUSTER_ID } from '../../../harness/seal.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const membership = { voters: [1 as NodeId], learners: [], removed: [] };
export const { signal } = new AbortController();

/** An initialised store with the slot "old", and the keeper of its snapshots. */
export async function startKeeper(reports: FormatDeps['reports'] = async () => new Map()) {
  await loadSodium();
  const [clock, random, log, metrics] = [
    systemClock,
    new SystemRandom(),
    quietLogger,
    quietMetrics,
  ];
  const folder = temporaryFolder();
  const store = await openStore({ directory: join(folder, 'state'), clock, log, metrics });
  onTestFinished(() => store[Symbol.asyncDispose]());
  const commit = async (transaction: Transaction) => {
    const index = (store.revision + 1) as LogIndex;
    const data = encodeTransaction(transaction);
    const entry = { index, term: 1 as Term, kind: 'command' as const, data };
    return store.apply([entry], membership)[0] as TransactionResult;
  };
  const records = new SystemRecords(store, commit);
  const keyring = new KeyringKeeper({ records, clusterId: CLUSTER_ID, random, log });
  onTestFinished(() => keyring[Symbol.dispose]());
  const slot = (name: string) => ({ kind: 'dev' as const, name, path: join(folder, name) });
  const pinGuard = createPinGuard(random);
  const seal = createSeal({
    clusterId: CLUSTER_ID,
    nodeId: 1,
    slots: [slot('old')],
    records: new ReplicatedSealRecords(records, {
      isLeader: () => true,
      callLeader: () => Promise.reject(new Error('this one leads')),
      catchUp: () => Promise.resolve(),
    }),
    clock,
    random,
    log,
    metrics,
    pinGuard,
  });
  onTestFinished(() => seal[Symbol.asyncDispose]());
  seal.onUnsealed((key, id) => keyring.open({ key, id }));
  const { root } = await seal.initialize(
    { shares: 0, threshold: 0 },
    (key, id) => new Map([[KEYRING_RECORD, keyring.firstKeyring({ key, id }, ROOT_NAMESPACE)]]),
  );
  root[Symbol.dispose]();

  const config = { dataDir: folder, seal: { slots: [slot('old')] } };
  const foundation = { live: { current: config }, identity: { node: 1 }, clock, random, log };
  const foreignSeals = new ForeignSeals(
    foundation as unknown as Foundation,
    keyring,
    seal,
    pinGuard,
  );
  const keeper = new SnapshotKeeper({
    store,
    commit,
    clusterId: CLUSTER_ID,
    folder,
    takeOver: (foreign, shares) => foreignSeals.takeOver(foreign, shares),
    prepareLinks: (cancelled) => prepareFormat({ records, reports }, LINKS, cancelled),
    survival: {
      keyOf: () => undefined,
      survives: () => false,
      endedSince: () => Promise.resolve([]),
      spendable: () => Promise.resolve([]),
      counters: () => Promise.resolve(new Map()),
      continueCounters: () => Promise.resolve(),
    },
    clock,
    log,
  });
  const asked = { foreign: false, shares: [], reviveTokens: true, token: 't', signal };
  return {
    store,
    commit,
    records,
    keyring,
    seal,
    slot,
    save: async () => (await Readable.from(keeper.save()).toArray()) as Uint8Array[],
    restore: (file: readonly Uint8Array[]) => keeper.restore(Readable.from(file), asked),
  };
}
