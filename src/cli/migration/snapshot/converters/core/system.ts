/** Converts what a namespace stores below "sys/", apart from tokens and leases. */
import { hex, sha256 } from '../../../../../lib/index.ts';
import { importedPolicy } from '../../../../../vault/index.ts';
import { eachEntry, type Item, msOfNs, msOfTime, type OldNamespace } from '../../converter.ts';
import { unknownEntries } from '../../unknown-entries.ts';
import { mayBeHeld } from './policy-uses.ts';

/** Policies that each server has built in, and that nobody can change. */
const FIXED = /^(?:root|response-wrapping|control-group)$/;

/** The hashes of policies as OpenBao 2.6 and Vault 2.0 create them. The target's own of these names do the same. */
const BUILT_IN = new Map([
  ['default', '1b6ea8e97975b572c64fcc41c30e1aa0560fb2c680687b5dbdc874bdbef823a9'],
  ['default-ceiling', 'dcd2b0c209ce2dcf2721dae600ff5d7899e8e51c2a7e4f3699d84800028f9e06'],
]);

const KNOWN = [
  // Keys, leader and other state of the old cluster. Its mount tables were read before.
  'core/',
  'auth/',
  'logical/',
  'namespaces/',
  'sys/token/',
  'sys/expire/',
  'sys/counters/',
  'sys/policy/',
  'sys/password_policy/',
  'sys/quotas/rate-limit/',
  'sys/quotas/lease-count/',
  'sys/quotas/config',
  'sys/config/cors',
  'sys/audited-headers-config/',
  'sys/quotas/default_rate_limit_exempt_paths_toggle',
  // Salts of audit devices, and the bookkeeping of background jobs.
  'audit/',
  'sys/audit/',
  'index/',
  'index-dr/',
  'sys/census/',
  'sys/billing/',
  'billing/',
  'pki-certificate-counts/',
  'sys/activation-flags',
  // Headers for Vault's own web pages.
  'sys/uiconfig',
  'sys/uiconfig_plaintext',
];

interface OldPolicy {
  readonly Raw: string;
  readonly CASRequired?: boolean;
  readonly Expiration?: string;
  readonly AllowWildcardsInIdentityTemplates?: boolean;
  readonly AllowSlashesInIdentityTemplates?: boolean;
}

interface OldQuota {
  readonly namespace_path?: string;
  readonly mount_path?: string;
  readonly path_suffix?: string;
  readonly role?: string;
  readonly inheritable?: boolean;
  readonly rate?: number;
  readonly group_by?: string;
  readonly secondary_rate?: number;
  readonly interval?: number;
  readonly block_interval?: number;
  readonly max_leases?: number;
}

export function* policyItems(old: OldNamespace): Generator<Item> {
  const system = old.storage.within('sys/');
  yield* eachEntry(system, 'password_policy/', 'password policies', (entry) => ({
    kind: 'write',
    what: 'password policies',
    path: `policies/password/${entry.name}`,
    body: { policy: entry.json<{ readonly policy: string }>().policy },
  }));
  const policies = eachEntry(system, 'policy/', 'policies', (entry) =>
    FIXED.test(entry.name) ? [] : policyItem(entry.name, entry.json()),
  );
  // Without the old vault's version of a policy, tokens would get no rules for its name, or other ones.
  for (const item of policies) {
    if (item.kind === 'record' || (item.kind === 'left' && item.isExpected === true)) yield item;
    else
      yield {
        ...item,
        guardsLogins: () => mayBeHeld(old, item.path.replace(/^polic(?:y|ies\/acl)\//, '')),
      };
  }
}

function policyItem(name: string, policy: OldPolicy): readonly Item[] {
  const [what, path] = ['policies', `policies/acl/${name}`];
  if (BUILT_IN.get(name) === hex(sha256(policy.Raw))) return [];
  if (msOfTime(policy.Expiration) > 0) {
    const why = 'it expires, which policies cannot do here';
    return [{ kind: 'left', what, path, why, next: 'remove its expiration, or delete it' }];
  }
  const body = {
    policy: importedPolicy(policy.Raw),
    ...(policy.AllowWildcardsInIdentityTemplates && {
      allow_wildcards_in_identity_templates: true,
    }),
    ...(policy.AllowSlashesInIdentityTemplates && { allow_slashes_in_identity_templates: true }),
  };
  const item: Item = { kind: 'write', what, path, body };
  if (BUILT_IN.has(name))
    return [{ ...item, stays: true, isUntouched: ({ version }) => version === 1 }];
  if (policy.CASRequired !== true) return [item];
  const why = 'it is imported without cas_required, so that a newer snapshot can replace it';
  const next = 'set it again after the cut-over';
  return [item, { kind: 'left', what: '', path, why, next, isExpected: true }];
}

/** Quotas, and the report of everything else. @param known what other converters read in the namespace. */
export function* systemConverter(old: OldNamespace, known: readonly string[]): Generator<Item> {
  const { storage } = old;
  for (const kind of ['rate-limit', 'lease-count'])
    yield* eachEntry(storage.within('sys/'), `quotas/${kind}/`, 'quotas', (entry) => ({
      kind: 'write',
      what: 'quotas',
      path: `quotas/${kind}/${entry.name}`,
      body: quotaOf(entry.json()),
    }));
  const devices = ['core/audit', 'core/local-audit'].flatMap(
    (table) =>
      storage.json<{ readonly entries: readonly { readonly path: string }[] | null }>(table)
        ?.entries ?? [],
  );
  for (const { path } of devices)
    yield {
      kind: 'left',
      what: 'audit devices',
      path: `audit/${path}`,
      why: 'audit devices are part of the configuration of each node here',
      next: 'see "Audit" in the manual',
      isExpected: true,
    };
  for (const item of unknownEntries(storage, [...KNOWN, ...known]))
    yield item.kind === 'left' ? { ...item, path: item.path.replace(/^sys\//, '') } : item;
}

function quotaOf(quota: OldQuota) {
  const { namespace_path: namespace = '', mount_path: mount = '', path_suffix: rest = '' } = quota;
  const path = `${namespace === 'root' ? '' : namespace}${mount}${rest}`;
  const limit =
    quota.max_leases === undefined
      ? {
          rate: quota.rate,
          ...(quota.group_by &&
            quota.group_by !== 'ip' && {
              group_by: quota.group_by,
              secondary_rate: quota.secondary_rate,
            }),
          interval: msOfNs(quota.interval) / 1000,
          block_interval: msOfNs(quota.block_interval) / 1000,
        }
      : { max_leases: quota.max_leases };
  const inheritable = path !== '' && quota.inheritable === true;
  return { path, role: quota.role ?? '', ...limit, ...(inheritable && { inheritable }) };
}
