import { expect, it } from 'vitest';
import { systemKey } from '../../../../src/barrier/index.ts';
import { deferred, utf8Bytes, utf8Text } from '../../../../src/lib/index.ts';
import { runTask } from '../../../../src/lib/jobs/index.ts';
import { caKey } from '../../../../src/server/cluster/records/ca-key.ts';
import { RESTORING_RECORD } from '../../../../src/server/cluster/records/system-records.ts';
import type { Transaction } from '../../../../src/store/index.ts';
import { KEYRING_RECORD } from '../../../../src/vault/index.ts';
import { signal, startKeeper } from '../snapshots/keeper-fixture.ts';

const REFUSED = { code: 'cluster.restoring' };
const COMMITTED = { kind: 'committed' };
const put = (name: string, value: Uint8Array = Uint8Array.of(1)): Transaction => ({
  reads: [],
  writes: [{ kind: 'put', key: systemKey(name), value }],
});

it.each(['before', 'during'])(
  'a job that began %s a restore cannot write after it, but its next round can',
  async (when) => {
    const { fence, apply, save, restore } = await startKeeper();
    const file = await save();
    if (when === 'during') apply(put(RESTORING_RECORD));
    const restored = deferred<void>();
    const round = () =>
      runTask(() => restored.promise.then(() => fence.commit(put('job'), signal)));
    const first = round();
    await restore(file);
    restored.resolve();
    await expect(first).rejects.toMatchObject(REFUSED);
    await expect(round()).resolves.toMatchObject(COMMITTED);
  },
);

it('code outside of every task cannot write after a restore', async () => {
  const { fence, save, restore } = await startKeeper();
  await restore(await save());
  await expect(fence.commit(put('job'), signal)).rejects.toMatchObject(REFUSED);
});

it('a write that the marker overtakes in the log is not applied', async () => {
  const { raft, apply, commit, records } = await startKeeper();
  raft.commit = async (transaction) => {
    apply(put(RESTORING_RECORD));
    return apply(transaction);
  };
  await expect(commit(put('job'))).rejects.toMatchObject(REFUSED);
  expect(records.get('job')).toBeUndefined();
});

it('the write of a new leader is not applied after a whole restore that it had not seen yet', async () => {
  const { raft, apply, commit, records } = await startKeeper();
  raft.term = undefined;
  raft.commit = async (transaction) => {
    apply(put(KEYRING_RECORD, records.get(KEYRING_RECORD)?.value));
    return apply(transaction);
  };
  await expect(commit(put('job'))).resolves.toMatchObject({ kind: 'conflict' });
});

it('during a restore, nodes can join, recover and unseal, but no key can change', async () => {
  const { apply, commit } = await startKeeper();
  apply(put(RESTORING_RECORD));
  for (const name of ['members/4', 'cluster/written-off/2', 'seal/pin/other', 'audit/heads/1'])
    await expect(commit(put(name))).resolves.toMatchObject(COMMITTED);
  for (const name of [
    KEYRING_RECORD,
    caKey.name,
    'cluster/authority',
    'seal/layout',
    'seal/wrap',
    RESTORING_RECORD,
  ]) {
    const writes = [...put('members/4').writes, ...put(name).writes];
    await expect(commit({ reads: [], writes })).rejects.toMatchObject(REFUSED);
  }
});

it.each([
  ['another leader was elected', 'raft.not-leader'],
  ['another restore began', 'store.conflict'],
])('a restore does not continue after %s, and can be run again', async (_, code) => {
  const { raft, apply, records, save, restore } = await startKeeper();
  const file = await save();
  let entries = 0;
  raft.commit = async (transaction) => {
    const result = apply(transaction);
    if (++entries !== 2) return result;
    if (code === 'raft.not-leader') raft.term = 3;
    else apply(put(RESTORING_RECORD));
    return result;
  };
  await expect(restore(file)).rejects.toMatchObject({ code });
  expect(records.get(RESTORING_RECORD)).toBeDefined();
  await restore(file);
  expect(records.get(RESTORING_RECORD)).toBeUndefined();
});

it('a restore keeps the key of a CA whose rotation ended just before its marker', async () => {
  const { raft, apply, records, keyring, anotherKeyring, save, restore } = await startKeeper();
  const storeKey = (text: string) =>
    apply(put(caKey.name, keyring.barrier()?.sealValue(caKey.place, utf8Bytes(text))));
  storeKey('previous');
  const file = await save();
  let entries = 0;
  raft.commit = async (transaction) => {
    if (entries++ === 0) storeKey('next');
    return apply(transaction);
  };
  await restore(file);
  const sealed = records.get(caKey.name)?.value ?? new Uint8Array();
  const key = anotherKeyring().barrier()?.openValue(caKey.place, sealed);
  expect(key && utf8Text(key)).toBe('next');
});

it('a restore keeps the notices for lost nodes, and the backup of the present shares', async () => {
  const { commit, records, save, restore } = await startKeeper();
  const names = ['cluster/written-off/2', 'cluster/rekey-backup'];
  const file = await save();
  for (const name of names) await commit(put(name));
  await restore(file);
  expect(names.filter((name) => records.get(name) === undefined)).toEqual([]);
});
