import { expect, test } from 'vitest';
import { loadSodium, systemKey } from '../../../src/barrier/index.ts';
import { openOnce } from '../../../src/formats/key-pairs/open-keys.ts';
import { SecretBytes, SystemRandom, systemClock } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import type { LogIndex, NodeId, Term } from '../../../src/raft/index.ts';
import { MANUAL_RECORD } from '../../../src/seal/index.ts';
import {
  RESTORED_RECORD,
  RESTORING_RECORD,
  SystemRecords,
} from '../../../src/server/cluster/records/system-records.ts';
import { formatNote } from '../../../src/server/cluster/upgrades/formats-in-use.ts';
import { Gate } from '../../../src/server/serving/gate.ts';
import { encodeTransaction, openStore, type Store, type Write } from '../../../src/store/index.ts';
import {
  DATA_FORMAT,
  FROM_020_RECORD,
  KEYRING_RECORD,
  ROOT_NAMESPACE,
} from '../../../src/vault/index.ts';
import { CLUSTER_ID } from '../../harness/seal.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const membership = { voters: [1 as NodeId], learners: [], removed: [] };
const random = new SystemRandom();
const root = { key: SecretBytes.take(random.bytes(32)), id: 'root' };

const put = (name: string, value: Uint8Array = Uint8Array.of(1)): Write => ({
  kind: 'put',
  key: systemKey(name),
  value,
});
const remove = (name: string): Write => ({ kind: 'delete', key: systemKey(name) });

/** Applies transactions in one batch, as a process does that is behind. */
function apply(store: Store, ...transactions: readonly (readonly Write[])[]): void {
  const entries = transactions.map((writes, at) => ({
    index: (store.revision + 1 + at) as LogIndex,
    term: 1 as Term,
    kind: 'command' as const,
    data: encodeTransaction({ reads: [], writes }),
  }));
  store.apply(entries, membership);
}

/** An unsealed process with a keyring of its own. */
async function openProcess() {
  await loadSodium();
  const parts = { clock: systemClock, log: quietLogger, metrics: quietMetrics };
  const store = await openStore({ directory: temporaryFolder(), ...parts });
  const records = new SystemRecords(store, () => Promise.reject(new Error('It only reads')));
  const gate = new Gate({ records, clusterId: CLUSTER_ID, random, log: quietLogger });
  const keyring = put(KEYRING_RECORD, gate.keyring.firstKeyring(root, ROOT_NAMESPACE));
  apply(store, [keyring, put(...formatNote(DATA_FORMAT))]);
  gate.keyring.open(root);
  return { store, gate, keyring, [Symbol.asyncDispose]: () => store[Symbol.asyncDispose]() };
}

test('a process that still has the root key is closed from the order to seal until it is lifted', async () => {
  await using own = await openProcess();
  apply(own.store, [put(MANUAL_RECORD)]);
  expect(own.gate.barrier()).toBeUndefined();
  apply(own.store, [remove(MANUAL_RECORD)]);
  expect(own.gate.barrier()).toBeDefined();
});

test('during a restore, only the restore itself can read', async () => {
  await using own = await openProcess();
  apply(own.store, [put(RESTORING_RECORD)]);
  expect(own.gate.duringRestore(() => own.gate.barrier())).toBeDefined();
  expect(() => own.gate.barrier()).toThrow('a snapshot is being restored');
});

test('a process is closed from when the previous release restores data of 0.2.0 until that is migrated', async () => {
  await using own = await openProcess();
  apply(own.store, [put(RESTORING_RECORD)]);
  apply(own.store, [put(FROM_020_RECORD), remove(RESTORING_RECORD)]);
  expect(() => own.gate.barrier()).toThrow('update a voter');
  apply(own.store, [remove(FROM_020_RECORD)]);
  expect(own.gate.barrier()).toBeDefined();
});

test('a sealed process says that it is sealed during a restore, so that it can be unsealed', async () => {
  await using own = await openProcess();
  apply(own.store, [put(RESTORING_RECORD)]);
  own.gate.keyring.close();
  expect(own.gate.barrier()).toBeUndefined();
});

test('a process that applies a whole restore at once takes the restored keys', async () => {
  await using own = await openProcess();
  await using other = await openProcess();
  apply(own.store, [put(RESTORING_RECORD)], [other.keyring, remove(RESTORING_RECORD)]);
  expect(own.gate.auditKey.hashOf('db')).toBe(other.gate.auditKey.hashOf('db'));
});

test('a process that misses a restore and installs a later state takes the restored keys', async () => {
  await using own = await openProcess();
  await using other = await openProcess();
  apply(other.store, [put(RESTORED_RECORD)]);
  await using snapshot = await other.store.openSnapshot();
  await own.store.installSnapshot(snapshot.meta, snapshot.chunks());
  expect(own.gate.auditKey.hashOf('db')).toBe(other.gate.auditKey.hashOf('db'));
});

test('a process that installs a later state without a restore keeps its barrier', async () => {
  await using own = await openProcess();
  await using other = await openProcess();
  apply(own.store, [put(RESTORED_RECORD)]);
  apply(other.store, [own.keyring, put(RESTORED_RECORD)], [put('later')]);
  const before = own.gate.barrier();
  await using snapshot = await other.store.openSnapshot();
  await own.store.installSnapshot(snapshot.meta, snapshot.chunks());
  expect(own.gate.barrier()).toBe(before);
});

test('a process that is sealed forgets the private keys that it has opened', async () => {
  await using own = await openProcess();
  const pkcs8 = random.bytes(32);
  const opened = openOnce(pkcs8, () => ({}));
  expect(openOnce(pkcs8, () => ({}))).toBe(opened);
  own.gate.keyring.close();
  expect(openOnce(pkcs8, () => ({}))).not.toBe(opened);
});
