/** Converts what a namespace stores below "sys/", apart from tokens and leases. */
import { hex, sha256 } from '../../../../../lib/index.ts';
import { parsePolicy } from '../../../../../vault/index.ts';
import { eachEntry, type Item, msOfNs, msOfTime, type OldNamespace } from '../../converter.ts';
import { unknownEntries } from '../../unknown-entries.ts';

/** Policies that each server has built in, and that nobody can change. */
const FIXED = /^(?:root|response-wrapping|control-group)$/;

/** The hash of the default policy that OpenBao 2.6 creates. */
const BUILT_IN_DEFAULT = '1b6ea8e97975b572c64fcc41c30e1aa0560fb2c680687b5dbdc874bdbef823a9';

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
  'sys/quotas/default_rate_limit_exempt_paths_toggle',
  // Salts of audit devices, and the bookkeeping of background jobs.
  'audit/',
  'sys/audit/',
  'index/',
  'index-dr/',
  'sys/census/',
];

interface OldPolicy {
  readonly Raw: string;
  readonly DataVersion?: number;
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
  readonly interval?: number;
  readonly block_interval?: number;
  readonly max_leases?: number;
}

export function* policyItems({ storage }: OldNamespace): Generator<Item> {
  const system = storage.within('sys/');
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
  for (const item of policies)
    yield item.kind === 'left' && item.isExpected === true ? item : { ...item, guardsLogins: true };
}

function policyItem(name: string, policy: OldPolicy): readonly Item[] {
  const [what, path] = ['policies', `policies/acl/${name}`];
  // This vault's default policy stays unless somebody has changed the old one. The version doesn't tell, because a
  // policy that is older than versions gets the number 1 with its first change.
  const isFirst = name === 'default' && policy.DataVersion === 1;
  if (isFirst && hex(sha256(policy.Raw)) === BUILT_IN_DEFAULT) return [];
  if (msOfTime(policy.Expiration) > 0) {
    const why = 'it expires, which policies cannot do here';
    return [{ kind: 'left', what, path, why, next: 'remove its expiration, or delete it' }];
  }
  const body = {
    policy: policy.Raw,
    ...(policy.AllowWildcardsInIdentityTemplates && {
      allow_wildcards_in_identity_templates: true,
    }),
    ...(policy.AllowSlashesInIdentityTemplates && { allow_slashes_in_identity_templates: true }),
  };
  const item: Item = { kind: 'write', what, path, body, check: () => parsePolicy(policy.Raw) };
  if (name === 'default')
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
          interval: msOfNs(quota.interval) / 1000,
          block_interval: msOfNs(quota.block_interval) / 1000,
        }
      : { max_leases: quota.max_leases };
  const inheritable = path !== '' && quota.inheritable === true;
  return { path, role: quota.role ?? '', ...limit, ...(inheritable && { inheritable }) };
}
