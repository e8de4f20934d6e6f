import { expect, it } from 'vitest';
import { kindOfKey } from '../../../../src/barrier/index.ts';
import { mountedKind, setClusterHold } from '../../../../src/vault/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { json, startVault } from '../../../harness/vault.ts';

const rotationPeriodMs = 86_400_000;

it('a cluster on hold rotates no secret, and catches up after its release', async () => {
  await using v = await startVault();
  const at = { mount: 'secret', path: 'db' };
  await v.call('kv.put', { ...at, data: json({ password: 'first' }) });
  await v.call('kv.putRotation', { ...at, rotationPeriodMs });
  await changeStored(v, (storage) => setClusterHold(storage, { sinceMs: v.clock.nowMs }));
  const version = async () => {
    v.clock.advance(1_000);
    return (await v.call('kv.get', at)).version?.version;
  };
  const isPostponed = () => {
    v.clock.advance(1_000);
    return v.proposals
      .flatMap(({ writes }) => writes)
      .some((write) => write.kind === 'put' && kindOfKey(write.key) === mountedKind.hold);
  };
  v.proposals.length = 0;
  v.vault.start();
  v.clock.advance(rotationPeriodMs);
  await expect.poll(isPostponed).toBe(true);
  expect(await v.codeOf('kv.runRotation', at)).toBe('import.on-hold');
  expect(await version()).toBe(1);

  await v.call('restore.releaseCluster', {});
  await expect.poll(version).toBe(2);
});
