import { join } from 'node:path';
import {
  addNamespaceKey,
  addWrappingKey,
  createBarrier,
  type Location,
  loadSodium,
  namespaceKeyRecord,
  newKeyring,
  newNamespaceKeyRecord,
  sealKeyring,
  systemKey,
  type Uuid,
} from '../../../src/barrier/index.ts';
import {
  CancelSource,
  lengthPrefixed,
  SecretBytes,
  SystemRandom,
  systemClock,
  utf8Bytes,
} from '../../../src/lib/index.ts';
import type { ProofOrder } from '../../../src/server/backups/proof.ts';
import { DirectoryStorage } from '../../../src/server/backups/storage/directory-storage.ts';
import { takeBackup } from '../../../src/server/backups/take-backup.ts';
import { KEYRING_RECORD, ROOT_NAMESPACE } from '../../../src/vault/index.ts';
import { locationOf } from '../../barrier/fixture.ts';
import { CLUSTER_ID } from '../../harness/seal.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { commit, open } from '../../store/harness.ts';

const ROOT_ID = 'ab'.repeat(16);

/** A state with encrypted records, a depot, and the order for a proof of its backups. */
export async function backedUpState(records: number, namespace: Uuid = ROOT_NAMESPACE) {
  await loadSodium();
  const folder = temporaryFolder();
  const random = new SystemRandom();
  const store = await open(join(folder, 'state'));
  const root = random.bytes(32);
  using empty = newKeyring(random);
  using first = addNamespaceKey(empty, ROOT_NAMESPACE, random);
  const keyring = addWrappingKey(first, random);
  using key = SecretBytes.copy(root);
  const context = lengthPrefixed(utf8Bytes(CLUSTER_ID), utf8Bytes(ROOT_ID));
  const blob = sealKeyring(key, keyring, context, random);
  const keyRecord = newNamespaceKeyRecord(keyring, namespace, random);
  const barrier = createBarrier({ keyring, readKeyRecord: () => keyRecord, random });
  const put = (key: Uint8Array, value: Uint8Array) =>
    commit(store, { reads: [], writes: [{ kind: 'put', key, value }] });
  put(systemKey(KEYRING_RECORD), blob);
  if (namespace !== ROOT_NAMESPACE) put(systemKey(namespaceKeyRecord(namespace)), keyRecord);
  const putSealed = (place: Location, value: Uint8Array) =>
    put(barrier.sealLocation(place), barrier.sealValue(place, value));
  for (let at = 0; at < records; at++)
    putSealed({ ...locationOf(`secret-${at}`), namespace }, utf8Bytes(`value ${at}`));
  const depot = new DirectoryStorage(join(folder, 'depot'));
  return {
    folder,
    store,
    depot,
    root: () => ({ key: SecretBytes.copy(root), id: ROOT_ID }),
    put,
    putSealed,
    async take({
      incremental = false,
      isExtra = false,
      clock = systemClock,
    } = {}): Promise<ProofOrder> {
      const options = { store, clusterId: CLUSTER_ID, storage: depot, recordsPerSecondMax: 1e6 };
      using held = SecretBytes.copy(root);
      const access = { root: () => ({ key: held, id: ROOT_ID }) };
      const taken = await takeBackup(
        { ...options, ...access, incremental, isExtra, clock },
        new CancelSource(),
      );
      const { name, ...expected } = taken;
      return {
        depot: { kind: 'directory', path: depot.address },
        name,
        environment: {},
        folder: join(folder, 'proof'),
        expected,
        clusterId: CLUSTER_ID,
        rootId: ROOT_ID,
        root: Uint8Array.from(root),
      };
    },
    async [Symbol.asyncDispose]() {
      barrier[Symbol.dispose]();
      keyring[Symbol.dispose]();
      await store[Symbol.asyncDispose]();
    },
  };
}
