import { createHash } from 'node:crypto';
import type { Uuid } from '../../barrier/index.ts';
import { type EntityRecord, identityArea, identityKind } from '../identity/identity-records.ts';
import { ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import { decodeRecord, encodeRecord } from '../records/record-areas.ts';
import { SingleRecord } from '../records/single-record.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../storage/storage.ts';

/**
 * A client that received or renewed a token. Each client has one record, which is written once a month for each auth
 * method. It expires when its last month is no longer needed.
 */
export interface ClientRecord {
  /** By the id of the auth method: the client's first use in each month, in seconds since 1970. */
  readonly seen: Readonly<Record<string, readonly number[]>>;
}

export interface CountingSettings {
  readonly isOn: boolean;
  readonly reportMonths: number;
  readonly retentionMonths: number;
}

/** The default settings for counting clients, as in Vault. */
export const COUNTING_DEFAULTS: CountingSettings = {
  isOn: true,
  reportMonths: 12,
  retentionMonths: 24,
};
export const countingSetting = new SingleRecord<
  CountingSettings & { readonly changedAtMs?: number }
>('client-counting');

/** The stand-in auth method for tokens that no auth method issued. */
export const BY_HAND = 'token';
const ENTITY = 'entity-';

export const clientArea = (namespace: Uuid): RecordArea =>
  identityArea(namespace, identityKind.client);

export function countingSettings(storage: StorageView): CountingSettings {
  const { isOn, reportMonths, retentionMonths } =
    countingSetting.read(storage) ?? COUNTING_DEFAULTS;
  return { isOn, reportMonths, retentionMonths };
}

/** Months since the year 0, in UTC. */
export function monthOf(ms: number): number {
  const date = new Date(ms);
  return date.getUTCFullYear() * 12 + date.getUTCMonth();
}

/** The start of a month, in UTC. */
export function monthStartMs(month: number): number {
  return Date.UTC(Math.floor(month / 12), month % 12);
}

/** The entity of a client; undefined for tokens without an identity. */
export function entityOfClient(id: string): string | undefined {
  return id.startsWith(ENTITY) ? id.slice(ENTITY.length) : undefined;
}

/** Counts the client that receives or renews a token. It has usually been counted already, so nothing is written. */
export function countClient(
  storage: StorageTransaction,
  namespace: Uuid,
  record: TokenRecord,
  nowMs: number,
): void {
  if (record.policies.includes(ROOT_POLICY_NAME)) return;
  const at = [clientIdOf(record)];
  const bytes = storage.get(clientArea(namespace), at);
  const { seen }: ClientRecord = bytes === undefined ? { seen: {} } : decodeRecord(bytes);
  const mount = record.issuer?.mount ?? BY_HAND;
  const known = seen[mount] ?? [];
  const month = monthOf(nowMs);
  if (monthOf((known.at(-1) ?? 0) * 1000) >= month) return;
  const { isOn, retentionMonths } = countingSettings(storage);
  if (!isOn) return;
  const oldestMs = monthStartMs(month - retentionMonths);
  const wanted = (times: readonly number[]) => times.filter((time) => time * 1000 >= oldestMs);
  const stored = { ...seen, [mount]: [...known, Math.floor(nowMs / 1000)] };
  const client: ClientRecord = {
    seen: Object.fromEntries(
      Object.entries(stored)
        .map(([name, times]) => [name, wanted(times)] as const)
        .filter(([, times]) => times.length > 0),
    ),
  };
  const expiresAtMs = monthStartMs(month + 1 + retentionMonths);
  storage.put(clientArea(namespace), at, encodeRecord(client), { expiresAtMs });
}

/**
 * A time from which an entity has certainly received no token. Each time that was not counted may have been a use.
 * @param mount only its tokens count.
 */
export function issuedUntilMs(
  storage: StorageView,
  { namespace, entity, nowMs }: { namespace: Uuid; entity: EntityRecord; nowMs: number },
  mount?: string,
): number {
  const stored = countingSetting.read(storage) ?? { ...COUNTING_DEFAULTS, changedAtMs: 0 };
  const countedSinceMs = Math.max(
    stored.isOn ? (stored.changedAtMs ?? nowMs) : nowMs,
    monthStartMs(monthOf(nowMs) - stored.retentionMonths),
  );
  const uncountedMs = entity.createdAtMs > countedSinceMs ? 0 : countedSinceMs;
  const bytes = storage.get(clientArea(namespace), [`${ENTITY}${entity.id}`]);
  const { seen }: ClientRecord = bytes === undefined ? { seen: {} } : decodeRecord(bytes);
  const times = mount === undefined ? Object.values(seen).flat() : (seen[mount] ?? []);
  // Only the first use in a month is recorded.
  const ends = times.map((time) => monthStartMs(monthOf(time * 1000) + 1));
  return Math.max(uncountedMs, mount === undefined ? entity.updatedAtMs : 0, ...ends);
}

/** Tokens without an identity count as one client if they have the same policies. */
export function clientIdOf({ entityId, policies }: TokenRecord): string {
  if (entityId !== undefined) return `${ENTITY}${entityId}`;
  return `token-${createHash('sha256').update(policies.join()).digest('base64url')}`;
}
