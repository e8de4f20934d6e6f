import { expect, it } from 'vitest';
import { utf8Bytes, utf8Text } from '../../../../src/lib/index.ts';
import { KEYRING_RECORD, ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { locationOf } from '../../../barrier/fixture.ts';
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
