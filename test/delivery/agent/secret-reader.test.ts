import { expect, it } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { SecretReader } from '../../../src/delivery/agent/reads/secret-reader.ts';
import { pkiEngine } from '../../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../../src/vault/index.ts';
import { startTlsVault } from '../../harness/tls-vault.ts';

it('a certificate is used for most of its TTL, and ends with its lease', async () => {
  await using vault = await startTlsVault([pkiEngine(managedKeys(noHsms))]);
  vault.vault.clock.nowMs = Date.now();
  await vault.ask('POST sys/mounts/pki', { type: 'pki' });
  await vault.ask('POST pki/root/generate/internal', {
    common_name: 'CA',
    key_type: 'ec',
    not_before_duration: '48h',
  });
  using http = new VaultHttp({ addresses: [`https://${vault.address}`], ca: vault.identity.ca });
  const issue = async (settings: object) => {
    await vault.ask('POST pki/roles/web', {
      allow_any_name: true,
      key_type: 'ec',
      ttl: '1h',
      ...settings,
    });
    const need = {
      kind: 'certificate',
      path: 'pki/issue/web',
      written: { common_name: 'web.example' },
    } as const;
    return new SecretReader(http).read(need, vault.vault.rootToken, new AbortController().signal);
  };
  const backdated = await issue({ not_before_duration: '24h' });
  expect((backdated.goodForMs ?? 0) / 3_600_000).toBeCloseTo(0.9, 1);
  expect((await issue({ generate_lease: true })).lease?.id).toContain('pki/issue/web/');
});
