import { decodeRecord, encodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { ROOT_NAMESPACE, systemArea, systemKind } from './record-areas.ts';

/** How requests are counted: by address, all together, or by identity. */
export type Grouping = 'ip' | 'none' | 'entity_then_ip' | 'entity_then_none';
export const groupings: readonly string[] = ['ip', 'none', 'entity_then_ip', 'entity_then_none'];

/** The scope of a quota. If several match a request, the most specific one counts. */
export interface QuotaScope {
  readonly name: string;
  /** The quota's full path: "" for everything, "team/", "team/kv/", "team/kv/data/db" or "team/kv/data/*". */
  readonly path: string;
  /** The path of the namespace that the quota was created for. */
  readonly namespace: string;
  /** Whether the quota also applies in the namespaces below. */
  readonly inheritable: boolean;
  /** For an auth method: applies only to logins with this role. */
  readonly role: string;
  /** Applies only to this entity, or to the token with this accessor. */
  readonly identity: string;
  /** Applies only to this network, such as 10.0.0.0/8. */
  readonly address: string;
}

export interface RateQuota extends QuotaScope {
  /** Requests allowed in each interval. */
  readonly rate: number;
  readonly intervalMs: number;
  /** How long clients over the limit are refused; 0: until the interval ends. */
  readonly blockMs: number;
  readonly groupBy: Grouping;
}

/** Limits the number of leases and tokens at one time. */
export interface LeaseQuota extends QuotaScope {
  readonly max: number;
  /** For an engine's mount: its id, and the part of `path` that names it. */
  readonly mount?: { readonly uuid: string; readonly path: string };
}

/** The quotas of a deleted mount or namespace, which wait with it. */
export interface RemovedQuotas {
  /** What their paths begin with, such as "team/kv/". */
  readonly prefix: string;
  readonly rates: readonly RateQuota[];
  readonly leases: readonly LeaseQuota[];
}

export interface QuotaSettings {
  /** Whether every response says how much of the quota is left, and not only refusals. */
  readonly tellsAll: boolean;
  /** Whether each refusal gets a record in the audit log. */
  readonly audits: boolean;
  /** Paths that are exempt from all quotas. */
  readonly exempt: readonly string[];
}

/** All quotas of the cluster in one record, because they are few and each request checks them. */
export interface QuotaRecord {
  readonly rates: Readonly<Record<string, RateQuota>>;
  /** The lease quotas. Absent until someone sets one; until then, `defaultLeaseQuotas` applies. */
  readonly leases?: Readonly<Record<string, LeaseQuota>>;
  readonly settings: QuotaSettings;
}

/** The paths that are exempt by default, because quotas must never block monitoring or unsealing. */
export const defaultExempt: readonly string[] = [
  'sys/generate-root/attempt',
  'sys/generate-root/update',
  'sys/health',
  'sys/seal-status',
  'sys/unseal',
];

/** The default lease quota: more than users need, and less than a node can hold. */
export const defaultLeaseQuotas: Readonly<Record<string, LeaseQuota>> = {
  default: {
    name: 'default',
    path: '',
    namespace: '',
    inheritable: true,
    role: '',
    identity: '',
    address: '',
    max: 5_000_000,
  },
};

export const noQuotas: QuotaRecord = {
  rates: {},
  settings: { tellsAll: false, audits: false, exempt: defaultExempt },
};

export const QUOTAS_MAX = 1_000;
export const quotaArea = systemArea(ROOT_NAMESPACE, systemKind.single);
export const QUOTA_PATH = ['quotas'] as const;

export function readQuotas(storage: Pick<StorageView, 'get'>): QuotaRecord {
  const bytes = storage.get(quotaArea, QUOTA_PATH);
  return bytes === undefined ? noQuotas : decodeRecord<QuotaRecord>(bytes);
}

export function putQuotas(storage: StorageTransaction, record: QuotaRecord): void {
  storage.put(quotaArea, QUOTA_PATH, encodeRecord(record));
}
