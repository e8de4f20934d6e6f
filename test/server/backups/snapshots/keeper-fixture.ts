import { join } from 'node:path';
import { Readable } from 'node:stream';
import { onTestFinished } from 'vitest';
import { loadSodium } from '../../../../src/barrier/index.ts';
import { createPinGuard } from '../../../../src/hsm/index.ts';
import { SecretBytes, SystemRandom, systemClock } from '../../../../src/lib/index.ts';
import { runTask } from '../../../../src/lib/jobs/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import type { LogIndex, NodeId, Term } from '../../../../src/raft/index.ts';
import { createSeal } from '../../../../src/seal/index.ts';
import { ReplacedStates } from '../../../../src/server/backups/replaced/replaced-states.ts';
import { RestoreFence } from '../../../../src/server/backups/restore/restore-fence.ts';
import type { RestoreDeps } from '../../../../src/server/backups/restore/restore-request.ts';
import { ForeignSeals } from '../../../../src/server/backups/snapshots/foreign-seal.ts';
import { SnapshotKeeper } from '../../../../src/server/backups/snapshots/snapshot-keeper.ts';
import {
  type SystemCommit,
  SystemRecords,
} from '../../../../src/server/cluster/records/system-records.ts';
import {
  formatNote,
  prepareFormat,
} from '../../../../src/server/cluster/upgrades/formats-in-use.ts';
import { KeyringKeeper, type Root } from '../../../../src/server/keys/keyring-keeper.ts';
import { ReplicatedSealRecords } from '../../../../src/server/keys/seal-records.ts';
import type { Foundation } from '../../../../src/server/node/foundation.ts';
import {
  encodeTransaction,
  openStore,
  type Transaction,
  type TransactionResult,
} from '../../../../src/store/index.ts';
import {
  DATA_FORMAT,
  GoingBack,
  KEYRING_RECORD,
  ROOT_NAMESPACE,
} from '../../../../src/vault/index.ts';
import { CLUSTER_ID } from '../../../harness/seal.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const membership = { voters: [1 as NodeId], learners: [], removed: [] };
export const { signal } = new AbortController();

/** A root key that outlasts a rotation, which overwrites the seal's own. */
export const copyOfRoot = ({ key, id }: Root): Root => ({
  key: SecretBytes.copy(key.reveal()),
  id,
});

/** An initialised store with the slot "old", and the keeper of its snapshots. */
export async function startKeeper(overrides: Partial<RestoreDeps> = {}, clusterId = CLUSTER_ID) {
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
  const apply = (transaction: Transaction) => {
    const index = (store.revision + 1) as LogIndex;
    const data = encodeTransaction(transaction);
    const entry = { index, term: 1 as Term, kind: 'command' as const, data };
    return store.apply([entry], membership)[0] as TransactionResult;
  };
  /** A test replaces `commit` to lose or delay the entries of the first keyring and of the seal. */
  const raft = {
    commit: async (transaction: Transaction) => apply(transaction),
    term: 1 as number | undefined,
  };
  const fence = new RestoreFence({
    store,
    propose: async (transaction) => ({ result: await raft.commit(transaction) }),
    readyTerm: () => raft.term,
  });
  // Each write is a task of its own, because a test continues after its restores.
  const commit = (transaction: Transaction) => runTask(() => fence.commit(transaction, signal));
  const records = new SystemRecords(store, commit);
  const keyringOver = (own: SystemRecords) => {
    const made = new KeyringKeeper({
      records: own,
      clusterId,
      random,
      log,
    });
    onTestFinished(() => made[Symbol.dispose]());
    return made;
  };
  const keyring = keyringOver(records);
  const slot = (name: string) => ({ kind: 'dev' as const, name, path: join(folder, name) });
  const pinGuard = createPinGuard(random);
  const seal = createSeal({
    clusterId,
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
    (key, id) =>
      new Map([
        [KEYRING_RECORD, keyring.firstKeyring({ key, id }, ROOT_NAMESPACE)],
        formatNote(DATA_FORMAT),
      ]),
  );
  root[Symbol.dispose]();

  const config = { dataDir: folder, seal: { slots: [slot('old')] } };
  const foundation = {
    live: { current: config },
    identity: { node: 1, clusterId },
    records,
    clock,
    random,
    log,
  };
  const foreignSeals = new ForeignSeals(
    foundation as unknown as Foundation,
    keyring,
    seal,
    pinGuard,
  );
  const keeper = new SnapshotKeeper({
    store,
    admit: () => fence.admitRestore(),
    clusterId,
    folder,
    foreignSeals,
    keyring,
    seal,
    replaced: new ReplacedStates({ store, clusterId, keyring, seal }),
    goingBack: new GoingBack([]),
    restores: {
      waitingMs: () => 0,
      listStates: () => Promise.resolve(),
      checkPasswords: () => Promise.resolve({ working: 0, next: 0 }),
    },
    reports: async () => new Map(),
    random,
    prepareFormat: (feature, cancelled) => prepareFormat({ records }, feature, cancelled),
    survival: {
      keyOf: () => undefined,
      survives: () => false,
      spendable: () => Promise.resolve([]),
      counters: () => Promise.resolve(new Map()),
      continueCounters: () => Promise.resolve(),
    },
    clock,
    log,
    ...overrides,
  });
  const asked = { foreign: false, shares: [], reviveTokens: true, token: 't', signal };
  return {
    folder,
    store,
    apply,
    raft,
    fence,
    commit,
    records,
    keyring,
    /** The keyring of another process on the same state, unsealed with the present root key. */
    anotherKeyring: (itsCommit: SystemCommit = async (transaction) => apply(transaction)) => {
      const other = keyringOver(new SystemRecords(store, itsCommit));
      if (keyring.root !== undefined) other.open(copyOfRoot(keyring.root));
      return other;
    },
    seal,
    slot,
    download: () => keeper.save(),
    save: async () => (await Readable.from(keeper.save()).toArray()) as Uint8Array[],
    restore: (
      file: readonly Uint8Array[],
      more: Partial<Parameters<typeof keeper.restore>[1]> = {},
    ) => runTask(() => keeper.restore(Readable.from(file), { ...asked, ...more })),
  };
}
