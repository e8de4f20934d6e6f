import { expect, it } from 'vitest';
import {
  addEpoch,
  addNamespaceKey,
  createBarrier,
  loadSodium,
  newKeyring,
} from '../../../../src/barrier/index.ts';
import { CancelSource, SystemRandom, systemClock, utf8Bytes } from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import { createClusterCa } from '../../../../src/server/cluster/certificates/index.ts';
import { certificatesIn } from '../../../../src/server/cluster/certificates/trusted.ts';
import { readAuthority } from '../../../../src/server/cluster/records/authority.ts';
import { caKey, isCaKeyLost, nextCaKey } from '../../../../src/server/cluster/records/ca-key.ts';
import { SystemRecords } from '../../../../src/server/cluster/records/system-records.ts';
import { CaRotation } from '../../../../src/server/members/ca-rotation/ca-rotation.ts';
import { ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { CLUSTER_ID } from '../../../harness/seal.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { commit, open } from '../../../store/harness.ts';

it.each([
  { stage: 'trust', lost: nextCaKey, trusted: 2 },
  { stage: 'use', lost: nextCaKey, trusted: 3 },
  { stage: 'done', lost: caKey, trusted: 2 },
])(
  'a CA with the key of another one in stage $stage is noticed, and a rotation repairs it',
  async ({ stage, lost, trusted }) => {
    await loadSodium();
    const signal = new CancelSource();
    const deps = { clusterId: CLUSTER_ID, clock: systemClock, random: new SystemRandom() };
    await using store = await open(temporaryFolder());
    const records = new SystemRecords(store, (tx) => Promise.resolve(commit(store, tx)));
    using keyring = addNamespaceKey(newKeyring(deps.random), ROOT_NAMESPACE, deps.random);
    using barrier = createBarrier({ ...deps, keyring, isKeyringOld: () => true });
    using later = createBarrier({ ...deps, keyring: addEpoch(keyring, deps.random) });
    const first = await createClusterCa(deps);
    const storeFirstKey = ({ name, place }: typeof caKey, under = barrier) =>
      records.update(
        new Map([[name, under.sealValue(place, utf8Bytes(first.privateKeyPem))]]),
        signal,
      );
    const rotation = new CaRotation({
      ...deps,
      records,
      barrier: () => barrier,
      keys: { isVouched: () => false },
      members: () => [],
      firstCaPem: first.certificatePem,
      query: () => Promise.reject(new Error('There is no node')),
      log: quietLogger,
    });
    const rotate = (finish: boolean) => rotation.rotate({ keepFormerMs: 0, finish }, signal);
    await storeFirstKey(caKey);
    await rotate(false);
    while (readAuthority(records)?.stage !== stage) await rotate(true);
    expect(isCaKeyLost(records, barrier)).toBe(false);

    await storeFirstKey(lost, later);
    await expect(rotate(false)).rejects.toThrow('latest keyring');

    await storeFirstKey(lost);
    const refusal = await rotate(true).then(() => '', String);
    expect(refusal.includes('without --finish')).toBe(lost === nextCaKey);
    expect(isCaKeyLost(records, barrier)).toBe(true);
    await rotation.advance(signal);
    expect(readAuthority(records)?.stage).toBe(stage);
    expect(certificatesIn((await rotate(false)).trusted)).toHaveLength(trusted);
    await rotate(true);
    expect((await rotate(true)).authority?.stage).toBe('done');
    expect(isCaKeyLost(records, barrier)).toBe(false);
  },
);
