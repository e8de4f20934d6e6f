import { readDuration } from '../../../formats/hcl/index.ts';
import type { http, messages, ResponseOf } from '../../../lib/wire/index.ts';

/**
 * A version of a secret, without its author, which Vault doesn't report. `deletedAtMs` is 0 or may be in the future.
 */
export type Version = Omit<messages.KvVersion, 'writtenBy' | 'writtenAs'>;

/** Everything about a secret except its values, with the field names of our API. */
export type History = Pick<
  ResponseOf<'kv.getMetadata'>,
  | 'createdAtMs'
  | 'updatedAtMs'
  | 'maxVersions'
  | 'casRequired'
  | 'deleteVersionAfterMs'
  | 'customMetadata'
> & { readonly versions: readonly Version[] };

/** The most versions of a secret that the target can keep. */
const VERSIONS_MAX = 1_000;
const YEARS_100_MS = 100 * 365 * 86_400_000;

/** Converts the metadata from Vault's API. */
export function historyOf(metadata: Partial<http.KvMetadata>): History {
  const versions = Object.entries(metadata.versions ?? {})
    .map(([version, one]) => ({
      version: Number(version),
      createdAtMs: timeMs(one.created_time),
      deletedAtMs: timeMs(one.deletion_time),
      destroyed: one.destroyed === true,
    }))
    .sort((a, b) => a.version - b.version);
  return {
    createdAtMs: timeMs(metadata.created_time),
    updatedAtMs: timeMs(metadata.updated_time),
    maxVersions: Math.min(Number(metadata.max_versions ?? 0), VERSIONS_MAX),
    casRequired: metadata.cas_required === true,
    deleteVersionAfterMs: Math.min(readDuration(metadata.delete_version_after) ?? 0, YEARS_100_MS),
    customMetadata: metadata.custom_metadata ?? {},
    versions: versions.slice(-VERSIONS_MAX),
  };
}

/** Returns the same text for equal histories. */
export function textOfHistory(history: History): string {
  const { versions, customMetadata, ...rest } = history;
  const custom = Object.entries(customMetadata).sort(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([
    rest.createdAtMs,
    rest.updatedAtMs,
    rest.maxVersions,
    rest.casRequired,
    rest.deleteVersionAfterMs,
    custom,
    versions.map((version) => [
      version.version,
      version.createdAtMs,
      version.deletedAtMs,
      version.destroyed,
    ]),
  ]);
}

/** Whether the value of this version can be read now. */
export function isReadable({ destroyed, deletedAtMs }: Version, nowMs: number): boolean {
  return !destroyed && (deletedAtMs === 0 || deletedAtMs > nowMs);
}

/** Parses a time of Vault's API into milliseconds. "" and the year 1 mean never, which becomes 0. */
function timeMs(text: unknown): number {
  const ms = typeof text === 'string' && text !== '' ? Date.parse(text) : 0;
  return Number.isFinite(ms) ? Math.max(0, ms) : 0;
}
