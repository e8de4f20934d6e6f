import { isDeepStrictEqual } from 'node:util';
import { expect, it } from 'vitest';
import { SeededRandom } from '../../../src/lib/index.ts';
import { credentialFields, fileName } from '../../../src/vault/index.ts';
import {
  createEverySetting,
  mountEveryType,
  type SampleSetting,
  sampleVaultOptions,
} from '../../harness/settings/every-setting.ts';
import { CREDENTIAL, startSampleServers } from '../../harness/settings/sample-servers.ts';
import { variationsOf } from '../../harness/settings/variations.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';
import {
  MORE_VARIATIONS,
  WITHOUT_VARIATIONS,
} from '../../vault/core-operations/settings/kind-exceptions.ts';
import { TriedSetting, valuesAt } from '../../vault/core-operations/settings/tried-setting.ts';
import { config } from './config-command.ts';

const mocksIn = (text: string) => text.match(/127\.0\.0\.1:(?!5696)/g)?.length;

/** Changes up to three fields by hand, but no address or name. @returns whether the vault accepted any. */
async function vary(v: VaultFixture, sample: SampleSetting): Promise<boolean> {
  const { kind } = sample;
  const setting = new TriedSetting(v, { token: '', entityId: '' }, sample);
  const changes = [
    ...(MORE_VARIATIONS[kind.put.name] ?? []),
    ...variationsOf(kind, new SeededRandom(42)),
  ];
  const changed = new Set<string>();
  for (const change of changes) {
    const [field = ''] = Object.keys(change);
    if (changed.size === 3 || changed.has(field) || kind.declared.identifiedBy?.includes(field))
      continue;
    const before = await valuesAt(v, sample);
    await v.codeOf(setting.update.name, setting.request({ ...before, ...change }, before));
    if (!isDeepStrictEqual(before, await valuesAt(v, sample))) changed.add(field);
  }
  return changed.size > 0;
}

it('an export of every kind, applied to an empty cluster, has no difference, and undoes later changes', async () => {
  await using servers = await startSampleServers();
  await using source = await startVault(sampleVaultOptions(servers));
  await using target = await startVault(sampleVaultOptions(servers));
  const samples = await createEverySetting(source.call, servers);
  const exported = await config(source, 'export');
  const file = exported.out;
  expect([exported.status, exported.err]).toEqual([0, '']);
  expect(file).not.toMatch(RegExp(`${CREDENTIAL}|PRIVATE KEY|auth_\\w+_[0-9a-f]{8}`));
  const env: Record<string, string> = {};
  const missing = [];
  for (const { kind, sent } of samples.values()) {
    const path = kind.put.policyPath(sent).toLowerCase();
    if (!kind.declared.isOfKeys && !file.toLowerCase().includes(`${path}:`)) missing.push(path);
    // Without one of its addresses, the target would call a cloud.
    const { credentials: _, ...shown } = sent;
    const block = file.split('\n\n').find((one) => `\n${one}`.includes(`\n${path}:`)) ?? '';
    expect(mocksIn(block), `in ${path}`).toBe(mocksIn(JSON.stringify(shown)));
    for (const field of credentialFields(kind)) {
      const name = `${path}_${fileName(kind, field)}`.toUpperCase().replace(/\W+/g, '_');
      env[name] = String(sent[field]);
      expect(file.includes(`env:${name}\n`), `for ${name}`).toBe(field in sent);
    }
  }
  // These samples have only defaults.
  expect(missing).toEqual([
    'sys/config/protection',
    'sys/config/vault-version',
    'sys/tenants/config',
    'pki/config/acme',
    'kmip/config',
  ]);
  const first = await config(target, 'apply --yes --create-missing', file, { env });
  expect(first.out + first.err).not.toContain(CREDENTIAL);
  expect(first).toMatchObject({ status: 0 });
  for (const v of [source, target])
    expect((await config(v, 'diff', file)).out).toMatch(/^Secret or .*\nNo differences.\n$/);
  expect((await config(target, 'export')).out).toBe(file);

  const unvaried = [];
  for (const [name, sample] of samples)
    if (!sample.kind.declared.isOfKeys && !(await vary(source, sample))) unvaried.push(name);
  // The variations of these two need another name or role.
  expect(unvaried.filter((name) => !WITHOUT_VARIATIONS.includes(name))).toEqual([
    'identity.putGroupAlias',
    'ssh.putZeroAddress',
  ]);
  await source.call('config.putProtection', { enabled: true });
  const whole = `${file.replace('entity/name/sample: {}', 'entity/name/sample: { disabled: false }')}
sys/config/protection: { enabled: true }
sys/tenants/config: {}
pki/config/acme: {}
kmip/config: {}`;
  const undone = await config(source, 'apply --yes', whole, { env });
  expect(undone).toMatchObject({ status: 0, out: expect.stringMatching(/Applied \d{3} of/) });
  expect((await config(source, 'export')).out).toBe(file);

  const pruned = await config(source, 'apply --yes --prune', '{}');
  // A destination stays until a background job has removed its copies, and this vault runs none.
  const stopped = pruned.out.match(/^(?:failed|skipped|waiting): (?!sys\/sync\/destinations).*/gm);
  expect(stopped).toBeNull();
  expect(pruned.out).toMatch(/Applied \d{2,} of/);
});

it('new mounts have nothing to export but their types', async () => {
  await using servers = await startSampleServers();
  await using v = await startVault(sampleVaultOptions(servers));
  await mountEveryType(v.call);
  const { status, out } = await config(v, 'export');
  const rest = out.replace(/^(?:sys\/(?:mounts|auth)\/| {2}(?:type|description):).*/gm, '');
  expect([status, rest.trim()]).toEqual([0, '']);
});

it('a plug-in with a version is updated and pruned with its own cas', async () => {
  await using servers = await startSampleServers();
  await using v = await startVault(sampleVaultOptions(servers));
  const plugin = { kind: 'secret', name: 'program', sha256: servers.pluginSha256 };
  const versioned = { ...plugin, version: 'v1.0.0' };
  await v.call('catalog.register', versioned);
  await v.call('catalog.register', { ...versioned, args: ['first'] });
  await v.call('catalog.register', plugin);
  const file = (await config(v, 'export')).out.replace('first', 'second');
  const updated = await config(v, 'apply --yes', file);
  expect(updated).toMatchObject({ status: 0, out: expect.stringContaining('Applied 1 of 1') });

  const raced = await config(v, 'apply --yes --prune', '{}', {
    before: (operation, { version }) =>
      operation === 'catalog.deregister' && version && v.call('catalog.register', versioned),
  });
  expect(raced.out).toMatch(/^failed: .* \(v1.0.0\): .* check-and-set/m);
  expect((await config(v, 'apply --yes --prune', '{}')).out).toContain('Applied 1 of 1');
});
