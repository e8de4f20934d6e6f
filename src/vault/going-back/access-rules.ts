/** The rules for policies, locks and the cluster's settings, whose older versions may allow more. */

import { isDeepStrictEqual } from 'node:util';
import {
  type ConsistencyRecord,
  type ConsistencyRule,
  effectiveRule,
} from '../../replication/regions/index.ts';
import { leaveTokens } from '../mounts/unmount.ts';
import type { Change, Item, RecordPair, RestoreRule } from '../plugin/records/in-restore.ts';
import {
  copyChange,
  decodePair,
  describeChange,
  isDenying,
  type Label,
  namespaceOf,
} from '../plugin/records/restore-rules.ts';
import { settingItem } from '../plugin/records/setting-rules.ts';
import type { PolicyRule } from '../policy/policy-rule.ts';
import { type MountRecord } from '../records/mount-record.ts';
import type { NamespaceRecord } from '../records/namespace-record.ts';
import type { PolicyRecord } from '../records/policy-record.ts';
import { systemKind } from '../records/record-areas.ts';
import { stricterQuotas, stricterTuning, tuningRule } from './limit-rules.ts';

export const policyRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<PolicyRecord>(pair);
    if (!pair.isSourceLater) return undefined;
    if (target === undefined && !isDenying(pair.source, pair.path.join('/'))) return undefined;
    if (source && target && allowsAllOf(source.rules, target.rules)) return undefined;
    return copyChange(pair, ['policy', 'sys/policies/acl/{name}'], (_, path) => [
      { kind: systemKind.policyHistory, path },
    ]);
  },
};

/** Whether a policy was certainly not tightened. An added rule can tighten it, because the most specific one decides. */
function allowsAllOf(later: readonly PolicyRule[], earlier: readonly PolicyRule[]): boolean {
  const laterByPath = new Map<string, PolicyRule[]>();
  for (const rule of later)
    laterByPath.set(rule.path, [...(laterByPath.get(rule.path) ?? []), rule]);
  const earlierPaths = new Set(earlier.map(({ path }) => path));
  const patterns = earlier.filter(({ path }) => fixedStart(path) !== path);
  const hidesNothing = (rule: PolicyRule) =>
    !rule.capabilities.includes('deny') &&
    patterns.every((other) => !mayOverlap(rule.path, other.path) || covers(rule, other));
  return (
    isDeepStrictEqual(later, earlier) ||
    (earlier.every((rule) => laterByPath.get(rule.path)?.every((other) => covers(other, rule))) &&
      later.every((rule) => earlierPaths.has(rule.path) || hidesNothing(rule)))
  );
}

function covers(rule: PolicyRule, other: PolicyRule): boolean {
  if (other.capabilities.includes('deny')) return true;
  const conditionsOf = (one: PolicyRule) => ({ ...one, path: '', capabilities: [] });
  return (
    !rule.capabilities.includes('deny') &&
    other.capabilities.every((capability) => rule.capabilities.includes(capability)) &&
    isDeepStrictEqual(conditionsOf(rule), conditionsOf(other))
  );
}

export const fixedStart = (path: string) => path.replace(/[*+{].*/s, '');

function mayOverlap(one: string, other: string): boolean {
  return one.startsWith(fixedStart(other)) || other.startsWith(fixedStart(one));
}

/** Namespaces and mounts that only one state has are found by id and not by path: see `removed-mounts.ts`. */
export const namespaceRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<NamespaceRecord>(pair);
    const label: Label = ['namespace', 'sys/namespaces/{name}'];
    if (!target || target.deleting === true || !pair.isSourceLater) return undefined;
    if (source?.uuid !== target.uuid) return undefined;
    const { unlockHash = target.unlockHash, incarnation = target.incarnation } = source;
    const isLocked = unlockHash !== target.unlockHash;
    const { profile } = source;
    const isUndeleted = incarnation !== target.incarnation;
    if (!isLocked && !isUndeleted && profile === target.profile) return undefined;
    const change = isUndeleted ? UNDELETED : 'its profile changed';
    return {
      ...describeChange(label, pair.path, isLocked ? 'locked' : change),
      carry: (c) => c.write(pair.kind, pair.path, { ...target, unlockHash, incarnation, profile }),
    };
  },
};

const UNDELETED = 'its tokens revoked by a deletion';

export const mountRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<MountRecord>(pair);
    if (!pair.isSourceLater || !source || source.uuid !== target?.uuid) return undefined;
    const { incarnation = target.incarnation } = source;
    if (pair.path[0] !== 'auth' || incarnation === target.incarnation)
      return tuningRule.compare(pair);
    const tuning = stricterTuning(pair, source, target);
    return {
      ...describeChange(['auth method', 'sys/auth/{name}'], pair.path.slice(1), UNDELETED),
      async carry(c) {
        leaveTokens(c.storage, namespaceOf(c), pair.path.join('/'), target);
        await c.write(pair.kind, pair.path, { ...target, incarnation, tuning });
      },
    };
  },
};

/** An imported mount that is carried forward must not begin to rotate what the old vault still manages. */
export const holdRule: RestoreRule = {
  compare: (pair) =>
    pair.isSourceLater && pair.target.value === undefined
      ? copyChange(pair, ['hold of an import', ''])
      : undefined,
};

const single = (only: string, label: Label, compare?: RestoreRule['compare']): Item => ({
  only,
  label,
  ...(compare && {
    stays: { compare: (pair) => (pair.isSourceLater ? compare(pair) : undefined) },
  }),
});
const later = (only: string, label: Label) =>
  single(only, label, (pair) => copyChange(pair, label));
const PASSWORD_POLICY: Label = ['password policy', 'sys/policies/password/{last}'];

/** The cluster's settings, by the names of their records. Those without a rule go back. */
export const singleItems: readonly Item[] = [
  later('audited-headers', ['list of audited headers', 'sys/config/auditing/request-headers']),
  later('control-group', ['time limit for approvals', 'sys/config/control-group']),
  later('cors', ['CORS setting', 'sys/config/cors']),
  later('plugins', ['catalogue of plug-ins', 'sys/plugins/catalog']),
  later('protection', ['protection of settings', 'sys/config/protection']),
  later('tenant-profiles', ['list of tenant profiles', 'sys/tenants/profiles']),
  later('copies', ['setting for syncs', 'sys/sync/config']),
  single('consistency', ['consistency rule', 'sys/config/consistency'], stricterConsistency),
  single('quotas', ['list of quotas', 'sys/quotas/config'], stricterQuotas),
  // A new one stays, too, because a connection that stays may name it.
  settingItem(PASSWORD_POLICY, { only: 'password-policies', defaults: {} }),
  single('autopilot', ['autopilot setting', 'sys/storage/raft/autopilot/configuration']),
  single('client-counting', ['counting of clients', 'sys/internal/counters/config']),
  single('deletion-wait', ['waiting time of deleted items', 'sys/deleted/config']),
  single('life-times', ['default lifetime of leases', 'sys/mounts']),
  single('page-headers', ["list of the console's headers", 'sys/config/ui/headers']),
  single('recognised-namespaces', ['setting for leaks', 'sys/leaks/config']),
  single('rotation', ['schedule of the keyring', 'sys/rotate/config']),
  single('vault-version', ['reported version', 'sys/config/vault-version']),
];

function stricterConsistency(pair: RecordPair): Change | undefined {
  const { source, target } = decodePair<ConsistencyRecord>(pair);
  if (target === undefined) return undefined;
  const cluster = { ...target.cluster, ...tightened(effectiveRule(source), effectiveRule(target)) };
  const mounts = { ...target.mounts };
  for (const [id, { namespace }] of Object.entries({ ...source?.mounts, ...mounts })) {
    const fields = tightened(effectiveRule(source, id), effectiveRule({ cluster, mounts }, id));
    if (Object.keys(fields).length > 0)
      mounts[id] = { ...(namespace && { namespace }), ...mounts[id], ...fields };
  }
  const stricter = { ...target, cluster, mounts };
  if (isDeepStrictEqual(stricter, target)) return undefined;
  return {
    ...describeChange(['consistency rule', 'sys/config/consistency'], [], 'tightened'),
    carry: (c) => c.write(pair.kind, pair.path, stricter),
  };
}

/** The fields in which the source is stricter. */
function tightened(
  source: Required<ConsistencyRule>,
  target: Required<ConsistencyRule>,
): ConsistencyRule {
  const times = ['stalenessMs', 'outageMs', 'outageTokenTtlMs', 'outageLeaseGraceMs'] as const;
  const shorter = times.filter((field) => source[field] < target[field]);
  const isListed = (role: string) => source.outageRoles.some((one) => one === role || one === '*');
  const outageRoles = target.outageRoles.includes('*')
    ? source.outageRoles
    : target.outageRoles.filter(isListed);
  return {
    ...Object.fromEntries(shorter.map((field) => [field, source[field]])),
    ...(!target.outageRoles.every(isListed) && { outageRoles }),
  };
}
