import { utf8Bytes, utf8Text } from '../../../../lib/index.ts';
import type { MountRef, StorageTransaction, StorageView } from '../../../../vault/index.ts';
import { requireWorking, resolveContent } from '../links/read-linked.ts';
import { refreshLinking } from '../links/refresh.ts';
import { withFields } from '../merge-patch.ts';
import { isDeleted, Secret, versionOf, writeRecord } from '../secret.ts';
import { writeVersion } from '../write-version.ts';
import type { RotatedValues } from './rotation-records.ts';

export interface SecretRef {
  readonly mount: MountRef;
  readonly path: string;
}

/** The own fields of a secret's current version, as JSON text; undefined if it is deleted or never existed. */
export function dataNow(
  storage: StorageView,
  { mount, path }: SecretRef,
  nowMs: number,
): string | undefined {
  const secret = new Secret(storage, mount, path);
  const record = secret.record();
  const version = record && versionOf(record, record.currentVersion);
  if (version === undefined || isDeleted(version, nowMs)) return undefined;
  const data = secret.data(version);
  return data && utf8Text(data);
}

/** Like `dataNow`, with the linked fields, such as a host that a hook needs. @throws StrongroomError `kv.link-broken` */
export function resolvedNow(
  storage: StorageView,
  { mount, path }: SecretRef,
  nowMs: number,
): { readonly data: string | undefined; readonly sources: readonly string[] } {
  const secret = new Secret(storage, mount, path);
  const content = secret.linked(secret.record(), nowMs);
  if (content === undefined) return { data: dataNow(storage, { mount, path }, nowMs), sources: [] };
  const { resolution } = resolveContent({ storage, mount, nowMs }, path, content);
  requireWorking(resolution);
  return { data: resolution.json(), sources: [...resolution.uses.keys()] };
}

/** Extracts the values of the rotated fields from a secret's JSON. */
export function valuesIn(data: string, fields: readonly string[]): RotatedValues {
  const found = new Map(Object.entries(JSON.parse(data) as object));
  const values = fields.map((field): [string, unknown] => [field, found.get(field) ?? null]);
  return { id: '', values: Object.fromEntries(values) };
}

/** Replaces the rotated fields in a secret's JSON. All other text stays exactly as it is. */
export function withValues(data: string, { values }: RotatedValues): string {
  return withFields(data, JSON.stringify(values));
}

/** Writes rotated values as a new version of the secret. With `isChanging`, only some consumers read it. */
export function publish(
  storage: StorageTransaction,
  location: SecretRef,
  values: RotatedValues,
  { nowMs, isChanging = false }: { readonly nowMs: number; readonly isChanging?: boolean },
): { readonly version: number; readonly formerVersion: number } {
  const { mount, path } = location;
  const record = new Secret(storage, mount, path).record();
  // A deleted secret is restored by this, because the new version is the only copy of the value that works.
  const data = withValues(dataNow(storage, location, nowMs) ?? '{}', values);
  const formerVersion = record?.currentVersion ?? 0;
  const c = { storage, nowMs, mount };
  const { version } = writeVersion(c, path, utf8Bytes(data), formerVersion, isChanging);
  return { version: version.version, formerVersion };
}

/**
 * Publishes the version of a trial to everybody. If someone has written a newer version since, that gets the new
 * values.
 */
export function changeForAll(
  storage: StorageTransaction,
  location: SecretRef,
  version: number,
  values: RotatedValues,
  nowMs: number,
): void {
  const { mount, path } = location;
  const secret = new Secret(storage, mount, path);
  const record = secret.record();
  if (record === undefined) return;
  const isNewest = record.currentVersion === version && record.isChanging;
  if (!isNewest) return void publish(storage, location, values, { nowMs });
  const changed = { change: 'put', changedVersions: [version] } as const;
  writeRecord(storage, mount, secret, { ...record, ...changed, isChanging: false });
  refreshLinking({ storage, mount, nowMs }, path);
}

/** Sets the flag that makes readers of a secret consult its rotation for the version that they get. */
export function markChanging(
  storage: StorageTransaction,
  { mount, path }: SecretRef,
  isChanging: boolean,
): void {
  const secret = new Secret(storage, mount, path);
  const record = secret.record();
  if (record === undefined || record.isChanging === isChanging) return;
  // No version has changed, so watchers don't need to read the secret again.
  writeRecord(storage, mount, secret, { ...record, isChanging, changedVersions: [] });
}
