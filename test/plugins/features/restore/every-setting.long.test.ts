import { expect, test } from 'vitest';
import { restoreItem } from '../../../harness/restore-item.ts';
import { createEverySetting, sampleVaultOptions } from '../../../harness/settings/every-setting.ts';
import { startSampleServers } from '../../../harness/settings/sample-servers.ts';
import { startVault } from '../../../harness/vault.ts';
import { valuesAt } from '../../../vault/core-operations/settings/tried-setting.ts';

test('every kind of setting is found in a backup, and a deleted one returns whole or is refused', async () => {
  await using servers = await startSampleServers({ hasRealServers: false });
  await using v = await startVault(sampleVaultOptions(servers));
  const samples = [...(await createEverySetting(v.call, servers)).values()].reverse();
  const backup = v.backups.take();
  const restore = (from: string) =>
    restoreItem(v, backup, { kind: 'setting', from, reviveRevoked: true });
  const named = samples.filter(({ kind }) => !kind.declared.alsoNamedBy);
  for (const { kind, target } of named)
    await expect
      .soft(restore(kind.get.policyPath(target)), kind.put.name)
      .resolves.toEqual({ items: [] });
  let restored = 0;
  for (const sample of named) {
    const { kind, target } = sample;
    if (!kind.delete || kind.declared.isOfKeys || kind.put.name.startsWith('namespace.')) continue;
    // A background job must first delete the role's keys at AWS.
    if (kind.put.name === 'awscredentials.putStaticRole') continue;
    // Others refer to these by ids, which change.
    if (kind.declared.referredBy || kind.declared.identifiedBy) continue;
    const before = await valuesAt(v, sample);
    if ((await v.codeOf(kind.delete.name, target)) !== 'ok') continue;
    const result = await restore(kind.get.policyPath(target)).catch((error: unknown) => error);
    if (kind.declared.credentials && String(result).includes('may hold a credential')) continue;
    expect.soft(await valuesAt(v, sample), `${kind.put.name}: ${String(result)}`).toEqual(before);
    restored++;
  }
  expect(restored).toBeGreaterThan(30);
});
