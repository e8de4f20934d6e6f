import { expect, test, vi } from 'vitest';
import {
  addNamespaceKey,
  namespaceKeyRecord,
  newKeyring,
  sealKeyring,
  type Uuid,
} from '../../../src/barrier/index.ts';
import { FORMAT_MIN, SeededRandom, StrongroomError, systemClock } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { ReplacedStates } from '../../../src/server/backups/replaced/replaced-states.ts';
import {
  type SystemCommit,
  SystemRecords,
} from '../../../src/server/cluster/records/system-records.ts';
import { allowedFormat, formatNote } from '../../../src/server/cluster/upgrades/formats-in-use.ts';
import { contextOf } from '../../../src/server/keys/keyring-keeper.ts';
import { Migration } from '../../../src/server/migration/migration.ts';
import { migrate, needsMigration } from '../../../src/server/migration/steps.ts';
import { Gate } from '../../../src/server/serving/gate.ts';
import {
  ALLOWED_FORMAT_RECORD,
  decodeRecord,
  encodeRecord,
  KEYRING_RECORD,
  ROOT_NAMESPACE,
  storageAccess,
  systemKind,
  TransactionRunner,
  unlessUnreadable,
} from '../../../src/vault/index.ts';
import { parsePolicy } from '../../../src/vault/policy/index.ts';
import { type PolicyRecord, systemArea } from '../../../src/vault/records/index.ts';
import { CLUSTER_ID } from '../../harness/seal.ts';
import { copyOfRoot, signal, startKeeper } from '../backups/snapshots/keeper-fixture.ts';

const random = new SeededRandom(1);
const TENANT = random.bytes(16);
const NAMESPACES = [ROOT_NAMESPACE, TENANT];
const TEXT = 'path "kv/*" { capabilities = ["update"], allowed_parameters = { data = [] } }';
const MARKED = [['kv/*', '0.2.0']];
/** The format, a policy in each namespace, the end of the marks, the tenant's key, the keyring and its time. */
const ENTRIES = 7;

const policiesOf = (namespace: Uuid) => systemArea(namespace, systemKind.policy);

function required<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('It is missing');
  return value;
}

/** A state as 0.2.0 left it, with the tenant's key in the keyring, and a process that follows it. */
async function startOld() {
  const { store, apply, records, seal, anotherKeyring, keyring } = await startKeeper();
  const root = copyOfRoot(required(keyring.root));
  const old = NAMESPACES.reduce(
    (all, one) => addNamespaceKey(all, one, random),
    newKeyring(random),
  );
  const blob = sealKeyring(root.key, old, contextOf(CLUSTER_ID, root), random);
  await records.update(
    new Map([
      [KEYRING_RECORD, blob],
      [ALLOWED_FORMAT_RECORD, undefined],
    ]),
    signal,
  );
  const gate = new Gate({ records, clusterId: CLUSTER_ID, random, log: quietLogger });
  gate.keyring.open(root);
  const storage = storageAccess(store, { barrier: () => required(gate.keyring.barrier()) });
  const sound: SystemCommit = async (transaction) => apply(transaction);
  await new TransactionRunner(storage, sound).run(
    (writing) => {
      const policy = encodeRecord({ text: TEXT, rules: parsePolicy(TEXT) });
      for (const namespace of NAMESPACES) writing.put(policiesOf(namespace), ['old'], policy);
    },
    { signal },
  );
  return {
    records,
    gate,
    apply,
    replaced: new ReplacedStates({ store, clusterId: CLUSTER_ID, keyring: gate.keyring, seal }),
    leader: (commit = sound) => ({
      store,
      commit,
      seal,
      records: new SystemRecords(store, commit),
      keyring: anotherKeyring(commit),
      whenChecked: () => Promise.resolve(),
      clock: systemClock,
    }),
    marks: () => {
      using view = storage.view();
      const stored = NAMESPACES.map((one) => required(view.get(policiesOf(one), ['old'])));
      return stored.map((bytes) => decodeRecord<PolicyRecord>(bytes).releases);
    },
  };
}

test.for(
  Array.from({ length: ENTRIES }, (_, entry) => [
    { entry, isCommitted: false },
    { entry, isCommitted: true },
  ]).flat(),
)(
  'nothing unmarked is served if the leader dies at entry $entry (committed: $isCommitted), and the next one finishes',
  async ({ entry, isCommitted }) => {
    const { records, gate, apply, leader, marks } = await startOld();
    let count = 0;
    const dying = leader(async (transaction) => {
      if (count++ < entry) return apply(transaction);
      if (isCommitted) apply(transaction);
      throw new StrongroomError('raft.outcome-unknown', 'Leadership changed');
    });
    await expect(migrate(dying, signal)).rejects.toThrow('Leadership changed');
    const isServing = unlessUnreadable(() => gate.barrier()) !== undefined;
    expect({ isServing, marks: marks() }).not.toMatchObject({
      isServing: true,
      marks: expect.arrayContaining([undefined]),
    });

    const next = leader();
    if (needsMigration(next)) await migrate(next, signal);
    expect(needsMigration(next)).toBe(false);
    expect(gate.barrier()).toBeDefined();
    expect(marks()).toEqual([MARKED, MARKED]);
    expect(allowedFormat(records)).toBe(FORMAT_MIN);
    expect(records.get(namespaceKeyRecord(TENANT))).toBeDefined();
  },
);

test('the interruptions cover every entry, and a repeated migration writes nothing', async () => {
  const { records, leader } = await startOld();
  const { revision } = records;
  await migrate(leader(), signal);
  await migrate(leader(), signal);
  expect(records.revision - revision).toBe(ENTRIES);
});

test('a leader whose term has ended during the walk does not open the state, although it leads again', async () => {
  const { gate, apply, leader, marks } = await startOld();
  const term = new AbortController();
  const returning = leader(async (transaction) => {
    const result = apply(transaction);
    if (!marks().includes(undefined)) term.abort(new Error('Another term'));
    return result;
  });
  await expect(migrate(returning, term.signal)).rejects.toThrow('Another term');
  expect(gate.awaitsMigration).toBe(true);
});

test('the data of 0.2.1 is served at once, and gets no marks', async () => {
  const { records, gate, leader, marks } = await startOld();
  await records.update(new Map([formatNote(5)]), signal);
  expect(gate.barrier()).toBeDefined();
  expect(needsMigration(leader())).toBe(true);
  await migrate(leader(), signal);
  expect(needsMigration(leader())).toBe(false);
  expect(marks()).toEqual([undefined, undefined]);
});

test('a leader whose marks fail reports why and counts as unfit, until a later attempt succeeds', async () => {
  const { gate, apply, leader } = await startOld();
  let isFull = true;
  await using migration = new Migration({
    ...leader(async (transaction) => {
      if (isFull) throw new StrongroomError('store.disk-full', 'The disk is full');
      return apply(transaction);
    }),
    gate,
    participation: {
      raft: undefined,
      isLeader: () => true,
      onLeading: () => () => {},
      freshen: () => Promise.resolve(),
    },
    isFit: () => true,
    query: () => Promise.reject(new Error('It leads itself')),
    log: quietLogger,
    metrics: quietMetrics,
  });
  await vi.waitFor(() => expect(migration.unfitness()?.because).toContain('store.disk-full'));
  isFull = false;
  await vi.waitFor(() => expect(migration.obstacle()).toBe(''));
  expect(migration.unfitness()).toBeUndefined();
});

test('a restore carries only marked records from a state with data of 0.2.0, which stays unchanged', async () => {
  const { records, replaced, marks } = await startOld();
  const { revision } = records;
  using source = await replaced.present();
  const area = policiesOf(TENANT);
  const found = [required(source.view.get(area, ['old']))];
  for await (const { value } of source.view.walk(area, [])) found.push(value);
  expect(found.map((bytes) => decodeRecord<PolicyRecord>(bytes).releases)).toEqual([
    MARKED,
    MARKED,
  ]);
  expect(await source.view.stampOf(area, ['old'])).toMatchObject({ revision });
  expect({ marks: marks(), revision: records.revision }).toEqual({
    marks: [undefined, undefined],
    revision,
  });
});

test('a namespace with a damaged key does not keep the state closed', async () => {
  const { records, gate, leader } = await startOld();
  await leader().keyring.namespaceKeys.moveOutOfKeyring();
  await records.update(new Map([[namespaceKeyRecord(TENANT), Uint8Array.of(1)]]), signal);
  await migrate(leader(), signal);
  expect(gate.barrier()).toBeDefined();
});
