/** Changes and deletes every declared kind of setting after a snapshot, and restores it (docs/design/going-back.md). */
import { isDeepStrictEqual } from 'node:util';
import { expect, it, vi } from 'vitest';
import { type Payload, SeededRandom } from '../../../src/lib/index.ts';
import { cases, triesAll } from '../../harness/all-cases.ts';
import { createEverySetting, sampleVaultOptions } from '../../harness/settings/every-setting.ts';
import { canStartRealServers, startSampleServers } from '../../harness/settings/sample-servers.ts';
import { variationsOf } from '../../harness/settings/variations.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';
import { MORE_VARIATIONS } from '../core-operations/settings/kind-exceptions.ts';
import { TriedSetting, valuesAt } from '../core-operations/settings/tried-setting.ts';
import { twoStates } from './two-states.ts';

const SEED = Number(process.env['STRONGROOM_PROPERTY_SEED']) || 1;

/** Settings that share a record or have a second path, with the beginning of the path under which the report names that. */
const NAMED_AS: readonly (readonly [RegExp, string])[] = [
  [/Quota/, 'sys/quotas/config'],
  [/^consistency/, 'sys/config/consistency'],
  [/^mfa.putRule/, 'identity/mfa/login-enforcement'],
  [/CacheSettings/, 'transit/config/keys'],
  [/LinkPermissions/, 'kv/metadata/sample'],
  [/enableAuth/, 'sys/mounts/auth/sample/tune'],
  [/^pki.putIssuer$/, 'pki/issuer/'],
  [/Association/, 'sys/sync/associations'],
  [/^audit/, 'sys/config/auditing/request-headers'],
  [/^tenant.putAssignment/, 'sys/namespaces/tenant-'],
  [/^tenant/, 'sys/tenants/profiles'],
  [/^catalog/, 'sys/plugins/catalog'],
  [/PageHeader/, 'sys/config/ui/headers'],
  [/EntityAlias|^registry/, 'identity/entity/name/'],
  [/GroupAlias/, 'identity/group/name/'],
];

/** All other kinds stay deleted. */
const COME_BACK = [
  // It holds secrets.
  'namespace.mount',
  // The deleted objects of a scope need it for an undelete.
  'kmip.putScope',
  // They only restrict, or are as strict as no rule.
  'consistency.putClusterRule',
  'consistency.putMountRule',
  'cluster.putRateQuota',
  'cluster.putLeaseQuota',
  'mfa.putRule',
  'mfa.putMethod',
  'cert.putCrl',
  'deleted.putConfig',
  // They give nobody access.
  'cluster.setPageHeader',
  'kv.putRotation',
  'acme.putZone',
  'acme.putCert',
];

const rounds = Array.from({ length: cases(1, 4) }, (_, at) => SEED + at).flatMap((seed) =>
  ['change', 'delete', ...(triesAll ? ['mix'] : [])].map((mode) => ({ seed, mode })),
);

it.runIf(!triesAll || canStartRealServers).each(rounds)(
  'each setting stays as it is or is named, and all is counted: $mode, seed $seed',
  async ({ seed, mode }) => {
    const random = new SeededRandom(seed);
    await using servers = await startSampleServers({ hasRealServers: triesAll && seed === SEED });
    await using vault = await startVault(sampleVaultOptions(servers));
    const settings = [...(await createEverySetting(vault.call, servers)).values()]
      .map((sample) => ({ sample, rank: random.below(2 ** 32) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ sample }) => new TriedSetting(vault, { token: '', entityId: '' }, sample));
    const allValues = () => Promise.all(settings.map((one) => valuesAt(vault, one)));
    using states = twoStates(vault);
    await states.save();
    // Without a waiting time, a deletion destroys a namespace's key. A real snapshot has the key, but these states don't.
    vi.spyOn(vault.backend.namespaceKeys, 'destroy').mockResolvedValue();
    const saved = await allValues();

    const deleted =
      mode === 'change' ? [] : settings.filter(() => mode === 'delete' || random.below(2));
    for (const setting of settings) await change(vault, setting, random);
    // Some can only be deleted after others.
    for (const { kind, target } of [...deleted, ...deleted, ...deleted])
      if (kind.delete) await vault.codeOf(kind.delete.name, target);
    const present = await allValues();
    const records = await states.plaintext();
    expect(present.filter((one, at) => !isDeepStrictEqual(one, saved[at])).length).toBeGreaterThan(
      100,
    );

    const check = async () => {
      const groups = await states.remainder();
      const named = groups.flatMap(({ items }) => items.map(({ path }) => path));
      await states.compare({}, ({ path }) => named.push(path));
      const restored = await allValues();
      const undone = settings.filter((_, at) => !isDeepStrictEqual(restored[at], present[at]));
      expect.soft(undone.filter((one) => !isNamed(one, named)).map(({ path }) => path)).toEqual([]);
      const after = await states.plaintext();
      const differing = [...new Set([...records.keys(), ...after.keys()])].filter(
        (key) => records.get(key) !== after.get(key),
      );
      const numbers =
        JSON.stringify(groups.find(({ meaning }) => meaning === 'count')?.items).match(/\d+/g) ??
        [];
      expect
        .soft(numbers.reduce((sum: number, one) => sum + Number(one), 0))
        .toBe(differing.length);
      return undone;
    };
    await states.restore();
    await check();
    await states.carry();
    const back = (await check()).filter((one) => present[settings.indexOf(one)] === undefined);
    expect(
      back.map(({ kind }) => kind.put.name).filter((name) => !COME_BACK.includes(name)),
    ).toEqual([]);
  },
);

async function change(
  vault: VaultFixture,
  setting: TriedSetting,
  random: SeededRandom,
): Promise<void> {
  const { kind, update } = setting;
  const values = await valuesAt(vault, setting);
  const changes: Payload[] = [
    ...variationsOf(kind, random),
    ...(MORE_VARIATIONS[kind.put.name] ?? []),
  ];
  for (const one of changes) {
    await vault.codeOf(update.name, setting.request({ ...values, ...one }, values));
    if (!isDeepStrictEqual(await valuesAt(vault, setting), values)) return;
  }
}

function isNamed({ kind, path }: TriedSetting, named: readonly string[]): boolean {
  const start = NAMED_AS.find(([names]) => names.test(kind.put.name))?.[1];
  return named.some(
    (one) => one === path || one === `${path}/tune` || (start && one.startsWith(start)),
  );
}
