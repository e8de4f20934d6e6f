/** The rules for quotas and the tuning of mounts. A limit that was lowered stays so, and one that was raised goes back. */
import { isDeepStrictEqual } from 'node:util';
import { lifeTimesOf } from '../mounts/life-times.ts';
import type { Change, RecordPair, RestoreRule } from '../plugin/records/in-restore.ts';
import { decodePair, describeChange } from '../plugin/records/restore-rules.ts';
import type { MountRecord, MountTuning } from '../records/mount-record.ts';
import {
  defaultLeaseQuotas,
  noQuotas,
  type QuotaRecord,
  type QuotaScope,
} from '../records/quota-record.ts';

type Tuned = Pick<MountRecord, 'tuning'>;
type Quotas<Quota> = Readonly<Record<string, Quota>>;

const LOCKOUT = ['lockoutOff', 'lockoutFailures', 'lockoutMs', 'lockoutForgottenMs'] as const;

export const tuningRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<Tuned>(pair);
    if (source === undefined || !pair.isSourceLater) return undefined;
    const tuning = stricterTuning(pair, source, target ?? {});
    if (isDeepStrictEqual(tuning, target?.tuning ?? {})) return undefined;
    return {
      ...describeChange(['tuning of', 'sys/mounts/{name}/tune'], pair.path, 'changed'),
      carry: (c) => c.write(pair.kind, pair.path, { ...(target ?? source), tuning }),
    };
  },
};

export function stricterTuning(pair: RecordPair, source: Tuned, target: Tuned): MountTuning {
  const later = source.tuning ?? {};
  const earlier = target.tuning ?? {};
  const laterTimes = lifeTimesOf(pair.target.storage, source);
  const earlierTimes = lifeTimesOf(pair.target.storage, target);
  // Each list allows something, such as a managed key, or a field that is audited in plain text.
  const isListShorter = Object.entries(earlier.lists ?? {}).some(([name, items]) =>
    items.some((item) => later.lists?.[name]?.includes(item) !== true),
  );
  const carried = new Set<string>(later.lockoutOff === true ? [] : LOCKOUT);
  if (laterTimes.maxMs < earlierTimes.maxMs) carried.add('maxTtlMs');
  if (laterTimes.defaultMs < earlierTimes.defaultMs) carried.add('defaultTtlMs');
  if (earlier.listingVisibility === 'unauth') carried.add('listingVisibility');
  if (isListShorter) carried.add('lists');
  return Object.fromEntries([
    ...Object.entries(earlier).filter(([field]) => !carried.has(field)),
    ...Object.entries(later).filter(([field]) => carried.has(field)),
  ]);
}

export function stricterQuotas(pair: RecordPair): Change | undefined {
  const { source = noQuotas, target = noQuotas } = decodePair<QuotaRecord>(pair);
  const presentLeases = target.leases ?? defaultLeaseQuotas;
  const rates = tightened(source.rates, target.rates, 'rate');
  const leases = tightened(source.leases ?? {}, presentLeases, 'max');
  const exempt = target.settings.exempt.filter((path) => source.settings.exempt.includes(path));
  const audits = source.settings.audits || target.settings.audits;
  const settings = { ...target.settings, exempt, audits };
  const names = [...rates, ...leases].map(({ name }) => name).sort();
  if (!isDeepStrictEqual(settings, target.settings)) names.push('settings');
  if (names.length === 0) return undefined;
  return {
    what: `quota ${names.join(' and ')}, changed`,
    policyPath: 'sys/quotas/config',
    carry: (c) =>
      c.write(pair.kind, pair.path, {
        ...target,
        settings,
        rates: withQuotas(target.rates, rates),
        ...(leases.length > 0 && { leases: withQuotas(presentLeases, leases) }),
      }),
  };
}

/** The source's quotas that are new or changed, unless only their limit was raised. */
function tightened<Limit extends string, Quota extends QuotaScope & Record<Limit, number>>(
  source: Quotas<Quota>,
  target: Quotas<Quota>,
  limit: Limit,
): Quota[] {
  return Object.values(source).filter((quota) => {
    const present = target[quota.name];
    if (present === undefined || quota[limit] < present[limit]) return true;
    // The path is left out, because it follows a mount that was moved, and the move goes back.
    const ignored = { [limit]: 0, path: '', mount: undefined };
    return !isDeepStrictEqual({ ...quota, ...ignored }, { ...present, ...ignored });
  });
}

/** Adds quotas. Each replaces the one with its name, and the one with its scope. */
function withQuotas<Quota extends QuotaScope>(present: Quotas<Quota>, added: readonly Quota[]) {
  const scopeOf = ({ path, role, identity, address }: Quota) =>
    JSON.stringify([path, role, identity, address]);
  const scopes = new Set(added.map(scopeOf));
  const others = Object.values(present).filter((quota) => !scopes.has(scopeOf(quota)));
  return Object.fromEntries([...others, ...added].map((quota) => [quota.name, quota]));
}
