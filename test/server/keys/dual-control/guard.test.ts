import { beforeEach, expect, test } from 'vitest';
import { systemKey } from '../../../../src/barrier/index.ts';
import { deferred } from '../../../../src/lib/index.ts';
import { runTask } from '../../../../src/lib/jobs/index.ts';
import { restorePermit } from '../../../../src/server/backups/snapshots/restore-permit.ts';
import { memberRecord } from '../../../../src/server/cluster/records/members.ts';
import {
  systemRange,
  systemWrites,
  unchanged,
} from '../../../../src/server/cluster/records/system-records.ts';
import { guardedByDualControl } from '../../../../src/server/keys/dual-control/guard.ts';
import { rotateRoot } from '../../../../src/server/keys/rotate-root.ts';
import type { Transaction, TransactionResult } from '../../../../src/store/index.ts';
import {
  encodeRecord,
  type GuardedAction,
  KEYRING_RECORD,
  permits,
} from '../../../../src/vault/index.ts';
import { signal, startKeeper } from '../../backups/snapshots/keeper-fixture.ts';

const refused = { code: 'seal.dual-control' };
const CUSTODIANS = Uint8Array.of(1, 2, 3);
const COUNTS = { shares: 3, threshold: 2 };
const writing = (name: string, record?: object): Transaction => ({
  reads: [],
  writes: systemWrites(new Map([[name, record && encodeRecord(record)]])),
});
const member = (node: number, kind: string) =>
  writing(memberRecord(node), {
    node,
    kind,
    name: '',
    region: '',
    apiAddress: '',
    peerAddress: '',
    metricsAddress: '',
    version: '',
  });
const joinToken = writing('join-tokens/a', { record: {} });

let k: Awaited<ReturnType<typeof startKeeper>>;
let beforeApply: (() => void) | undefined;

beforeEach(async () => {
  k = await startKeeper();
  await k.seal.addSlot({ name: 'people', kind: 'shamir' }, COUNTS);
  await rotateRoot(k.seal, k.keyring, {});
  k.apply(member(2, 'replica'));
  await k.keyring.switchCustodians(CUSTODIANS);
  const propose = guardedByDualControl(k.store, async (transaction) => {
    beforeApply?.();
    beforeApply = undefined;
    return { result: k.apply(transaction) };
  });
  k.raft.commit = async (transaction) =>
    (await propose(transaction, signal)).result as TransactionResult;
});

test('code that does not ask the custodians changes no slot, member or switch, and restores nothing', async () => {
  const file = await k.save();
  const { revision } = k.store;
  const changes = [
    () => k.seal.addSlot(k.slot('new')),
    () => k.seal.removeSlot('people'),
    () => k.seal.rotateKek('people', COUNTS),
    () => k.seal.rotateKek('old'),
    () => rotateRoot(k.seal, k.keyring, { compromise: true }),
    () => k.keyring.switchCustodians(undefined),
    () => k.restore(file),
  ];
  for (const change of changes) await expect(change()).rejects.toMatchObject(refused);
  const transactions: Transaction[] = [
    joinToken,
    member(3, 'replica'),
    member(2, 'voter'),
    member(2, 'learner'),
    writing('cluster/hosts/2', ['a.example']),
    ...['keyring', 'seal/layout', 'seal/slots/old', 'seal/catch-up/2'].map((name) => writing(name)),
    ...['seal/slots/people', 'seal/boxes/people', 'seal/catch-up/2', 'seal/new'].map((name) =>
      writing(name, {}),
    ),
    { reads: [], writes: [{ kind: 'delete-range', ...systemRange('se') }] },
    { reads: [], writes: [], effects: ['root-token'] },
  ];
  for (const one of transactions) await expect(k.raft.commit(one)).rejects.toMatchObject(refused);
  expect(k.store.revision).toBe(revision);
});

test('rotations, repairs and removals need nobody, and keep the custodians', async () => {
  await k.keyring.rotate();
  await k.keyring.namespaceKeys.create(new Uint8Array(16).fill(1));
  for (let count = 0; count < 70; count++) await rotateRoot(k.seal, k.keyring, {});
  k.apply(writing('seal/slots/old', {}));
  await k.seal.prove();
  await k.seal.prove();
  expect(k.seal.status().slots).toMatchObject([{ health: 'ok' }, { health: 'ok' }]);
  await k.raft.commit(writing(memberRecord(2)));
  expect(k.anotherKeyring().custodians()).toEqual(CUSTODIANS);
});

test('a permit covers only its own effect, and works once', async () => {
  k.apply(writing('consent', {}));
  const along = { ...writing('consent'), reads: [unchanged(k.store, 'consent')] };
  await permits.run({ effects: ['member:join-token'], along }, async () => {
    await expect(k.raft.commit(member(3, 'voter'))).rejects.toMatchObject(refused);
    expect(await k.raft.commit(joinToken)).toMatchObject({ kind: 'committed' });
    await expect(k.raft.commit(joinToken)).rejects.toMatchObject(refused);
  });
});

test('neither a task nor a callback that began under a permit can use it', async () => {
  const permit = { effects: ['member'] } as const;
  const later = deferred<void>();
  const { left } = await permits.run(permit, async () => {
    await expect(runTask(() => k.raft.commit(joinToken))).rejects.toMatchObject(refused);
    return { left: later.promise.then(() => k.raft.commit(joinToken)) };
  });
  await permits.run(permit, async () => {
    later.resolve();
    await expect(left).rejects.toMatchObject(refused);
  });
});

test('a write that is on its way is refused if dual control is turned on, but survives another change of the keyring', async () => {
  const stored = () => k.records.get(KEYRING_RECORD)?.value ?? new Uint8Array();
  const put = (value: Uint8Array) =>
    k.apply({ reads: [], writes: [{ kind: 'put', key: systemKey(KEYRING_RECORD), value }] });
  const on = stored();
  const off = k.anotherKeyring();
  await off.switchCustodians(undefined);
  beforeApply = () => put(stored());
  expect(await k.raft.commit(joinToken)).toMatchObject({ kind: 'committed' });
  beforeApply = () => put(on);
  await expect(k.raft.commit(joinToken)).rejects.toMatchObject(refused);
});

test('an interrupted restore is repeated without the custodians, but only with the same file', async () => {
  const other = await k.save();
  await k.keyring.rotate();
  const file = await k.save();
  const asked: GuardedAction[] = [];
  const restore = (bytes: typeof file) =>
    k.restore(bytes, {
      permit: (facts) =>
        restorePermit(k, facts, async (action) => {
          asked.push(action);
          return action;
        }),
    });
  const { commit } = k.raft;
  k.raft.commit = (transaction) =>
    k.records.get('cluster/restoring') === undefined
      ? commit(transaction)
      : Promise.reject(new Error('cut off'));
  await expect(restore(file)).rejects.toThrow('cut off');
  k.raft.commit = commit;
  await expect(restore(other)).rejects.toThrow('another file');
  await restore(file);
  expect(asked).toHaveLength(1);
  expect(k.records.get('cluster/restoring/consented')).toBeUndefined();
  expect(k.keyring.custodians()).toEqual(CUSTODIANS);
});
