import { expect, it } from 'vitest';
import { triesAll } from '../../../harness/all-cases.ts';
import { createEverySetting, sampleVaultOptions } from '../../../harness/settings/every-setting.ts';
import { startSampleServers } from '../../../harness/settings/sample-servers.ts';
import { startVault } from '../../../harness/vault.ts';

it('every sample can be written and read', async () => {
  await using servers = await startSampleServers({ hasRealServers: triesAll });
  await using vault = await startVault(sampleVaultOptions(servers));
  for (const { kind, target } of (await createEverySetting(vault.call, servers)).values())
    expect.soft(await vault.codeOf(kind.get.name, target), kind.get.name).toBe('ok');
});
