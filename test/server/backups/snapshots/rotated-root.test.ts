import { expect, it, vi } from 'vitest';
import { systemKey } from '../../../../src/barrier/index.ts';
import { utf8Bytes, utf8Text } from '../../../../src/lib/index.ts';
import { SEAL_WRAP_RECORD } from '../../../../src/seal/index.ts';
import { rotateRoot } from '../../../../src/server/keys/rotate-root.ts';
import { KEYRING_RECORD, ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { locationOf } from '../../../barrier/fixture.ts';
import { CLUSTER_ID } from '../../../harness/seal.ts';
import { startKeeper } from './keeper-fixture.ts';

const SECRET = Uint8Array.of(0x20);
const place = { ...locationOf('a'), namespace: ROOT_NAMESPACE };

it('a snapshot from before a rotation of the root is readable once it is restored, and brings no slot back', async () => {
  const started = await startKeeper();
  const { store, commit, keyring, seal, slot, save, restore } = started;
  const value = keyring.barrier()?.sealValue(place, utf8Bytes('kept')) ?? SECRET;
  await commit({ reads: [], writes: [{ kind: 'put', key: SECRET, value }] });
  const file = await save();

  await seal.addSlot(slot('new'));
  await seal.removeSlot('old');
  const { rootId } = await seal.rotateRoot({
    reseal: (key, id) => new Map([[KEYRING_RECORD, keyring.resealed({ key, id })]]),
  });
  await restore(file);
  keyring.renew();

  using view = store.view();
  const restored = view.get(SECRET)?.value ?? SECRET;
  const opened = keyring.barrier()?.openValue(place, restored);
  expect(opened && utf8Text(opened)).toBe('kept');
  expect(seal.status()).toMatchObject({ rootId, slots: [{ name: 'new' }] });
});

// The entries begin the restore, clear the state, fill it, and end the restore.
it.each([0, 1, 2, 3])(
  'a rotation of the root at entry %i of a restore comes first or is refused, and the restored secrets open',
  async (entry) => {
    const { apply, raft, commit, keyring, anotherKeyring, seal, save, restore } =
      await startKeeper();
    const value = keyring.barrier()?.sealValue(place, utf8Bytes('kept')) ?? SECRET;
    await commit({ reads: [], writes: [{ kind: 'put', key: SECRET, value }] });
    const file = await save();
    let count = 0;
    let rotation: unknown;
    raft.commit = async (transaction) => {
      if (count++ === entry)
        rotation = await rotateRoot(seal, keyring, { compromise: false }).catch(
          (error: unknown) => error,
        );
      return apply(transaction);
    };
    await restore(file);
    expect(rotation).toMatchObject(
      entry === 0 ? { rootId: seal.status().rootId } : { code: 'cluster.restoring' },
    );
    const opened = anotherKeyring().barrier()?.openValue(place, value);
    expect(opened && utf8Text(opened)).toBe('kept');
  },
);

it('a node that lacks the new root key does not seal the keyring of a snapshot under the old one', async () => {
  const { records, keyring, anotherKeyring, seal } = await startKeeper();
  const blob = records.get(KEYRING_RECORD)?.value ?? SECRET;
  const behind = anotherKeyring();
  await rotateRoot(seal, keyring, { compromise: false });
  expect(() => behind.prepareTakeOver({ clusterId: CLUSTER_ID, blob })).toThrow('rotated');
});

it('a restore succeeds if the root is rotated while it waits for an HSM', async () => {
  const { apply, keyring, seal, save, restore } = await startKeeper();
  const value = utf8Bytes('{"format":1,"keys":[]}');
  apply({ reads: [], writes: [{ kind: 'put', key: systemKey(SEAL_WRAP_RECORD), value }] });
  const file = await save();
  const { rootId } = seal.status();
  vi.spyOn(seal, 'openSnapshotSealWrap').mockImplementationOnce(async (record) => {
    await rotateRoot(seal, keyring, { compromise: false });
    return await seal.openSnapshotSealWrap(record);
  });
  await restore(file);
  expect(seal.status().rootId).not.toBe(rootId);
});
