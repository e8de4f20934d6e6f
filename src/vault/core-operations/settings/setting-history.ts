/**
 * The versions of a setting. They are one record in the setting's own mount, so they move, wait, are seal-wrapped and are
 * purged with it. Earlier releases ignore the record, so the setting itself decides what is current.
 */

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Payload } from '../../../lib/index.ts';
import { systemMount } from '../../mounts/record-kinds.ts';
import { requireUnchanged } from '../../plugin/operations/as-approved.ts';
import type { ReadContext, WriteContext } from '../../plugin/operations/contexts.ts';
import type { RecordKind } from '../../plugin/plugin.ts';
import { MountRecords } from '../../plugin/records/mount-records.ts';
import type { IdentityTies } from '../../plugin/settings/setting.ts';
import type { SettingKind } from '../../plugin/settings/setting-kinds.ts';
import {
  AFTER_DELETION_MS,
  latestVersions,
  versionsOf,
} from '../../policy-store/policy-history.ts';
import { policies } from '../../policy-store/policy-operations.ts';
import { type Author, authorOf } from '../../records/author.ts';
import { mountedKind } from '../../records/lease-record.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { encodeRecord } from '../../records/record-areas.ts';
import { DAMAGED, unlessProvedDamaged } from '../../storage/damaged.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import { recordedValues } from './recorded-values.ts';
import { pathOf, type SettingRef } from './setting-ref.ts';

const HISTORY_BYTES_MAX = 400 * 1024;
/** Roughly what a record needs besides its versions. */
const RECORD_BYTES = 1024;
/** Numbers from here on are digests of values, which only readers of the setting may see. */
export const UNCOUNTED_MIN = 1_000_000_000;
/** The handlers of policies store their versions themselves, in the form that earlier releases read and write. */
export const POLICY_KIND = 'policy.put';

export interface SettingVersion {
  readonly version: number;
  /** The id of the group or entity that had the name then. */
  readonly id?: string | undefined;
  /** Absent if this version is a deletion. */
  readonly values?: Payload | undefined;
  /** The names of the credentials that were set. */
  readonly credentials?: readonly string[];
  /** 0, and no author, if no request to this release made the change. */
  readonly writtenAtMs: number;
  readonly author?: Author | undefined;
  readonly ties?: IdentityTies;
}

export interface HistoryRecord {
  /** The name of the setting's write. */
  readonly kind: string;
  /** Its field `mount` is outdated after a move. */
  readonly target: Payload;
  readonly versions: readonly SettingVersion[];
}

const histories = new MountRecords<HistoryRecord>(mountedKind.settingHistory);

export const historyKind: RecordKind = {
  number: mountedKind.settingHistory,
  inRestore: 'data',
  ended: ({ mount, settle }, path) =>
    settle((storage) => histories.delete({ storage, mount }, ...path)),
};

/** The versions of a setting, the oldest first. The last one has the `current` values. */
export function historyOf(
  c: ReadContext,
  setting: SettingRef,
  current: Payload | undefined,
): readonly SettingVersion[] {
  if (setting.kind.put.name === POLICY_KIND) return policyVersions(c, setting);
  const { mount, name } = locationOf(c, setting);
  // A damaged history starts again, because it must not keep a setting from being changed.
  const record = unlessProvedDamaged(() => histories.read({ storage: c.storage, mount }, name));
  const versions = record === DAMAGED ? [] : (record?.versions ?? []);
  const values = current && recordedValues(current);
  if (isDeepStrictEqual(versions.at(-1)?.values, values)) return versions;
  return [...versions, { version: nextNumber(versions), id: setting.id, values, writtenAtMs: 0 }];
}

/** The number that `cas` must have; 0 if the setting doesn't exist. */
export function versionInForce(versions: readonly SettingVersion[]): number {
  const last = versions.at(-1);
  if (last?.values === undefined) return 0;
  if (last.author !== undefined) return last.version;
  // Nothing has counted the changes since the last recorded one, so only the values can distinguish them.
  const digest = hash('sha256', JSON.stringify([last.version, last.values]), 'buffer');
  return UNCOUNTED_MIN + (digest.readUInt32BE() % UNCOUNTED_MIN);
}

export function recordVersion(
  c: WriteContext,
  setting: SettingRef,
  before: Payload | undefined,
  after: Payload | undefined,
  credentials: readonly string[],
  ties: IdentityTies | undefined,
): void {
  const earlier = historyOf(c, setting, before);
  const added: SettingVersion = {
    version: nextNumber(earlier),
    id: setting.id,
    values: after && recordedValues(after),
    ...(credentials.length > 0 && { credentials }),
    ...(after === undefined && ties && { ties }),
    writtenAtMs: c.nowMs,
    author: authorOf(c.caller),
  };
  // On a nearly full disk, the history must not keep anybody from taking access away. The old versions make way.
  const { growthBytesMax = Number.POSITIVE_INFINITY } = c;
  if (encodeRecord(added).length + RECORD_BYTES > growthBytesMax / 2) return;
  const bytesMax = Math.min(HISTORY_BYTES_MAX, growthBytesMax / 2);
  const versions = latestVersions(...withoutRepetition(earlier, added), bytesMax);
  const record = { kind: setting.kind.put.name, target: setting.target, versions };
  const { mount, name } = locationOf(c, setting);
  const dueAtMs = after === undefined ? c.nowMs + AFTER_DELETION_MS : 0;
  histories.write({ storage: c.storage, mount }, [name], record, dueAtMs);
}

/** Binds an approved write to the version of its setting. @throws StrongroomError `approval.not-possible` */
export function requireApprovedVersion(
  c: ReadContext,
  storage: StorageTransaction,
  setting: SettingRef,
): void {
  if (c.approvedRevision === undefined) return;
  const { mount, name } = locationOf(c, setting);
  const history = { area: mount.area(mountedKind.settingHistory), path: [name], what: 'setting' };
  requireUnchanged(storage, history, c.approvedRevision);
}

/** The mount that stores a kind of setting. */
export function ownerOf(c: ReadContext, { get }: SettingKind): MountRef {
  return get.engine === undefined ? systemMount(c.namespace.uuid) : c.mount;
}

/** The path is hashed, because it may be longer or deeper than the name of a record. */
function locationOf(c: ReadContext, setting: SettingRef) {
  const mount = ownerOf(c, setting.kind);
  const others = (setting.kind.declared.alsoNamedBy ?? []).map((field) => setting.target[field]);
  const key = [pathOf(setting).slice(mount.path.length), ...others].join('\0');
  return { mount, name: hash('sha256', key, 'base64url') };
}

/** Merges an author's consecutive changes of credentials, so that users cannot flush a history with new passwords. */
function withoutRepetition(earlier: readonly SettingVersion[], added: SettingVersion) {
  const last = earlier.at(-1);
  const isRepeated =
    last?.credentials !== undefined &&
    isDeepStrictEqual(last.author, added.author) &&
    [last, earlier.at(-2)].every((one) => one && isDeepStrictEqual(one.values, added.values));
  if (!isRepeated) return [earlier, added] as const;
  const credentials = [...new Set([...last.credentials, ...(added.credentials ?? [])])];
  return [earlier.slice(0, -1), { ...added, credentials }] as const;
}

function nextNumber(versions: readonly SettingVersion[]): number {
  return (versions.at(-1)?.version ?? 0) + 1;
}

function policyVersions(c: ReadContext, { target }: SettingRef): readonly SettingVersion[] {
  const name = policies.spelled(String(target['name']));
  return versionsOf(c, name, policies.read(c, name)).map((one) => ({
    version: one.version,
    values: one.text === undefined ? undefined : { policy: one.text },
    writtenAtMs: one.writtenAtMs,
    author: one.author ?? { name: one.writtenBy },
  }));
}
