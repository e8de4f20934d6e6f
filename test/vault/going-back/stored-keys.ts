import { pathIn } from '../../../src/vault/going-back/difference.ts';
import { intactRecords } from '../../../src/vault/going-back/state-mounts.ts';
import { fingerprintsOf, rulesOf, stateMounts } from '../../../src/vault/index.ts';
import { storageOf } from '../../../src/vault/storage/storage-of.ts';
import type { VaultFixture } from '../../harness/vault.ts';

/** All records with key material, each with its path in policies. */
export async function storedKeys({ vault, backend }: VaultFixture) {
  using storage = storageOf(backend).view();
  const found = [];
  for await (const { mount, isDeleted } of stateMounts(storage))
    for (const kind of vault.goingBack.kindsOf(mount)) {
      const { key } = rulesOf(kind);
      if (key === undefined) continue;
      for await (const { path, value } of intactRecords(storage, mount.area(kind.number))) {
        const fingerprints = fingerprintsOf(key, path, value);
        if (fingerprints.length === 0) continue;
        const { policyPath } = key.describe({ storage, mount }, path, value);
        found.push({ isDeleted, path: pathIn(mount, policyPath), fingerprints });
      }
    }
  return found;
}
