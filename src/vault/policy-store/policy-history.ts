/**
 * The versions of a policy. They are in a record of their own, so requests never load them, and nodes of earlier
 * releases read the policy as before. Such a node can also write or delete a policy without adding a version, so the
 * policy's own record decides what is current.
 */

import { hash } from 'node:crypto';
import type { Uuid } from '../../barrier/index.ts';
import { DAY_MS, StrongroomError } from '../../lib/index.ts';
import { requireUnchanged } from '../plugin/operations/as-approved.ts';
import type { WriteContext } from '../plugin/operations/contexts.ts';
import type { RecordKind } from '../plugin/plugin.ts';
import type { ReadIn } from '../plugin/records/record-store.ts';
import { type Author, authorOf } from '../records/author.ts';
import type { PolicyRecord } from '../records/policy-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { DAMAGED, unlessProvedDamaged } from '../storage/damaged.ts';

const VERSIONS_MAX = 20;
/** Limit on all versions of a policy together. The latest is always stored. */
const HISTORY_BYTES_MAX = 640 * 1024;
/** How long the versions of a deleted policy stay. Programs may create and delete a policy for each job. */
export const AFTER_DELETION_MS = 90 * DAY_MS;

export interface PolicyVersion {
  readonly version: number;
  /** Absent if this version is a deletion. */
  readonly text?: string;
  /** Stored instead of a text that only the policy's own record has. */
  readonly digest?: string;
  /** What the text meant, for a rollback. Earlier releases ignore it. */
  readonly releases?: PolicyRecord['releases'];
  /** 0 and "" if the vault itself or an earlier release made the change. */
  readonly writtenAtMs: number;
  readonly writtenBy: string;
  /** Absent in the versions of earlier releases. */
  readonly author?: Author;
}

interface HistoryRecord {
  /** The oldest first. */
  readonly versions: readonly PolicyVersion[];
}

/** The versions of a policy, the oldest first. The last one is in force. @param current the policy, if it exists. */
export function versionsOf(
  c: ReadIn<'namespace'>,
  name: string,
  current: PolicyRecord | undefined,
): readonly PolicyVersion[] {
  const versions = storedVersions(c, name);
  const last = versions.at(-1);
  const inForce = current && { text: current.text, releases: current.releases };
  if (last?.digest !== undefined && current && last.digest === hash('sha256', current.text)) {
    const { digest: _, ...facts } = last;
    return versions.with(-1, { ...facts, ...inForce });
  }
  if (last?.digest === undefined && last?.text === current?.text)
    return last ? versions.with(-1, { ...last, ...inForce }) : versions;
  const unrecorded = { version: (last?.version ?? 0) + 1, writtenAtMs: 0, writtenBy: '' };
  return [...versions.filter(({ digest }) => digest === undefined), { ...unrecorded, ...inForce }];
}

/** A damaged history starts again, because it grants nothing, and must not keep a policy from being changed. */
export function storedVersions(
  { storage, namespace }: ReadIn<'namespace'>,
  name: string,
): readonly PolicyVersion[] {
  const bytes = unlessProvedDamaged(() => storage.get(areaOf(namespace.uuid), [name]));
  return bytes === undefined || bytes === DAMAGED
    ? []
    : decodeRecord<HistoryRecord>(bytes).versions;
}

/**
 * Adds a version, and drops the oldest ones beyond the limits. One without a text is a deletion.
 * @param bytesMax what the policy's own record leaves of the log entry.
 */
export function addVersion(
  c: WriteContext,
  name: string,
  before: readonly PolicyVersion[],
  {
    text,
    releases,
    writtenBy,
  }: Pick<PolicyVersion, 'releases' | 'writtenBy'> & { readonly text: string | undefined },
  bytesMax = HISTORY_BYTES_MAX,
): void {
  const history = { area: areaOf(c.namespace.uuid), path: [name], what: 'policy' };
  requireUnchanged(c.storage, history, c.approvedRevision);
  // On a nearly full disk, old versions give way, so that the history can't keep a policy from being narrowed.
  const limitBytes =
    c.growthBytesMax === undefined
      ? bytesMax
      : Math.min(
          bytesMax,
          encodeRecord({ versions: storedVersions(c, name) }).length + c.growthBytesMax / 2,
        );
  const isTooLarge = encodeRecord({ text, releases }).length > limitBytes;
  const added: PolicyVersion = {
    version: (before.at(-1)?.version ?? 0) + 1,
    ...(text !== undefined && (isTooLarge ? { digest: hash('sha256', text) } : { text, releases })),
    writtenAtMs: c.nowMs,
    writtenBy,
    author: authorOf(c.caller),
  };
  const versions = latestVersions(before, added, Math.min(limitBytes, HISTORY_BYTES_MAX));
  const deadline = text === undefined ? { expiresAtMs: c.nowMs + AFTER_DELETION_MS } : {};
  c.storage.put(areaOf(c.namespace.uuid), [name], encodeRecord({ versions }), deadline);
}

/** Appends a version, and drops the oldest ones beyond the limits. */
export function latestVersions<Version extends object>(
  before: readonly Version[],
  added: Version,
  bytesMax: number,
): readonly Version[] {
  const versions = [added];
  let bytes = encodeRecord(added).length;
  for (const older of before.slice(1 - VERSIONS_MAX).reverse()) {
    bytes += encodeRecord(older).length;
    if (bytes > bytesMax) break;
    versions.unshift(older);
  }
  return versions;
}

/** The number of the version in force; 0 if the policy doesn't exist. */
export function currentVersion(versions: readonly PolicyVersion[]): number {
  const last = versions.at(-1);
  return last?.text === undefined ? 0 : last.version;
}

/** Checks that a write is based on the current version. @throws StrongroomError */
export function checkAndSet(
  current: number,
  cas: number | undefined,
  isRequired: boolean,
  verb: 'write' | 'delete' = 'write',
): void {
  if (cas === undefined && isRequired)
    throw new StrongroomError(
      'policy.check-and-set-required',
      'Cannot write the policy: check-and-set is required, so the request must name the current version in "cas"',
    );
  if (cas === undefined || cas === current) return;
  const found = current === 0 ? 'it does not exist' : `its current version is ${current}`;
  const expected = cas === 0 ? 'a new policy' : `version ${cas}`;
  throw new StrongroomError(
    'policy.check-and-set-mismatch',
    `Cannot ${verb} the policy: check-and-set expected ${expected}, but ${found}`,
  );
}

export const historyKind: RecordKind = {
  number: systemKind.policyHistory,
  inRestore: { partOf: systemKind.policy },
  // The policy may have been written again since its history became due.
  ended: ({ namespace, settle }, path) =>
    settle((storage) => storage.delete(areaOf(namespace), path)),
};

function areaOf(namespace: Uuid) {
  return systemArea(namespace, systemKind.policyHistory);
}
