import { expect, it } from 'vitest';
import { utf8Bytes, utf8Text } from '../../../../src/lib/index.ts';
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
  'a restore that a rotation of the root overtakes at entry %i leaves a keyring that opens, and can be run again',
  async (entry) => {
    const { apply, raft, commit, keyring, anotherKeyring, seal, save, restore } =
      await startKeeper();
    const value = keyring.barrier()?.sealValue(place, utf8Bytes('kept')) ?? SECRET;
    await commit({ reads: [], writes: [{ kind: 'put', key: SECRET, value }] });
    const file = await save();
    let count = 0;
    raft.commit = async (transaction) => {
      if (count++ === entry) await rotateRoot(seal, keyring, { compromise: false });
      return apply(transaction);
    };
    const failure = await restore(file).catch((error: unknown) => error);
    expect(anotherKeyring().barrier()).toBeDefined();
    expect(failure).toMatchObject({ code: 'store.conflict' });

    await restore(file);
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
