import { expect, it } from 'vitest';
import {
  addEpoch,
  addNamespaceKey,
  createBarrier,
  loadSodium,
  newKeyring,
} from '../../../src/barrier/index.ts';
import { SystemRandom } from '../../../src/lib/index.ts';
import { conditionOf, unlessProvedDamaged } from '../../../src/vault/index.ts';
import { locationOf } from '../../barrier/fixture.ts';

it('a node that lacks the latest keyring never calls a record of an unknown epoch damaged', async () => {
  await loadSodium();
  const random = new SystemRandom();
  const location = locationOf('db');
  using keyring = addNamespaceKey(newKeyring(random), location.namespace, random);
  using later = createBarrier({ keyring: addEpoch(keyring, random), random });
  const entry = {
    key: later.sealLocation(location),
    value: later.sealValue(location, Uint8Array.of(1)),
  };
  let isOld = true;
  using barrier = createBarrier({ keyring, random, isKeyringOld: () => isOld });
  expect(() => conditionOf(barrier, entry)).toThrow('no epoch 2');
  expect(() => unlessProvedDamaged(() => barrier.openValue(location, entry.value))).toThrow(
    'no epoch 2',
  );
  isOld = false;
  expect(conditionOf(barrier, entry)).toBe('damaged');
});
