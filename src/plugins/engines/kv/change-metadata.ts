import { invalidRequest, namedSome, utf8Text } from '../../../lib/index.ts';
import type { WriteContext } from '../../../vault/index.ts';
import { ENVIRONMENT_FIELDS, environmentMarks, isMarksKey } from './field-marks.ts';
import { workingData } from './links/read-linked.ts';
import { fieldsOf } from './merge-patch.ts';
import {
  checkCustomMetadata,
  DELETE_AFTER_MS_MAX,
  MAX_VERSIONS_MAX,
  type MountConfig,
  OFFLINE_TTL_MS_MAX,
  Secret,
  storedConfig,
  writeRecord,
} from './secret.ts';
import type { SecretRecord } from './secret-record.ts';

interface Settings {
  readonly maxVersions: number | undefined;
  readonly casRequired: boolean | undefined;
  readonly deleteVersionAfterMs: number | undefined;
  readonly offlineTtlMs?: number | undefined;
  readonly resetOfflineTtl?: boolean;
}

interface MetadataRequest extends Settings {
  readonly path: string;
  readonly customMetadata:
    | {
        readonly entries: Readonly<Record<string, string>>;
        readonly remove: readonly string[];
        readonly removeAll?: boolean;
      }
    | undefined;
}

export function changeMetadata(
  context: WriteContext,
  request: MetadataRequest,
  from: (record: SecretRecord | undefined) => SecretRecord,
  merges: boolean,
): { readonly warnings: readonly string[] } {
  const { storage, mount, nowMs } = context;
  const secret = new Secret(storage, mount, request.path);
  const before = from(secret.record());
  const custom = request.customMetadata;
  const customMetadata = new Map(
    Object.entries(
      custom === undefined || (merges && custom.removeAll !== true) ? before.customMetadata : {},
    ),
  );
  for (const [key, value] of Object.entries(custom?.entries ?? {})) customMetadata.set(key, value);
  if (merges) for (const key of custom?.remove ?? []) customMetadata.delete(key);
  // Marks protect values from promotions, so leaving them out does not remove them.
  let retainsMarks = false;
  for (const [key, marks] of Object.entries(before.customMetadata)) {
    if (!isMarksKey(key) || marks === '') continue;
    if (customMetadata.get(key) === '') customMetadata.delete(key);
    else if (!customMetadata.has(key) && !custom?.removeAll && !custom?.remove.includes(key)) {
      customMetadata.set(key, marks);
      retainsMarks = true;
    }
  }
  const entries = Object.fromEntries(customMetadata);
  checkCustomMetadata(entries);
  writeRecord(storage, mount, secret, {
    ...withSettings(before, request),
    customMetadata: entries,
    updatedAtMs: nowMs,
    change: 'metadata',
    changedVersions: [before.currentVersion],
  });
  const isOverruled = request.casRequired === false && storedConfig(storage, mount).casRequired;
  return {
    warnings: [
      ...(isOverruled ? [CAS_OVERRULED] : []),
      ...(retainsMarks ? [MARKS_RETAINED] : []),
      ...markWarnings(context, request, before),
    ],
  };
}

const MARKS_RETAINED = `"${ENVIRONMENT_FIELDS}" was not removed, because it protects fields from promotions. To remove it, set it and any keys that continue it to ""`;

/** Warns of marks that match no field, if the caller may see the names of the fields. */
function markWarnings(
  c: WriteContext,
  { path, customMetadata }: MetadataRequest,
  record: SecretRecord,
): readonly string[] {
  const marks = environmentMarks(customMetadata?.entries);
  if (marks.length === 0) return [];
  const location = { mount: c.mount, path };
  if (!c.secrets.may(location) && !c.secrets.may(location, { as: 'getSubkeys' })) return [];
  const content = new Secret(c.storage, c.mount, path).readable(record, c.nowMs);
  if (content === undefined) return [];
  const fields = fieldsOf(utf8Text(workingData(c, path, content)));
  // A mark with "*" may be meant for later fields.
  const unknown = marks.filter((mark) => !mark.endsWith('*') && !fields.has(mark));
  if (unknown.length === 0) return [];
  const names = namedSome(unknown.map((mark) => JSON.stringify(mark)));
  return [`"${ENVIRONMENT_FIELDS}" names fields that the secret does not have: ${names}`];
}

/** The warning that a mount's `cas_required` overrules a secret's own setting, in Vault's words. */
const CAS_OVERRULED =
  '"cas_required" set to false, but is mandated by backend config. This value will be ignored.';

export function withSettings<T extends MountConfig>(before: T, request: Settings): T {
  if ((request.maxVersions ?? 0) > MAX_VERSIONS_MAX) {
    throw invalidRequest(
      `Too many versions to keep: maxVersions must be at most ${MAX_VERSIONS_MAX}`,
    );
  }
  if ((request.deleteVersionAfterMs ?? 0) > DELETE_AFTER_MS_MAX) {
    throw invalidRequest(
      `deleteVersionAfterMs must be at most ${DELETE_AFTER_MS_MAX} (100 years); 0 means never`,
    );
  }
  if ((request.offlineTtlMs ?? 0) > OFFLINE_TTL_MS_MAX) {
    throw invalidRequest(
      `offlineTtlMs must be at most ${OFFLINE_TTL_MS_MAX} (one year); 0 disables offline use of cached secrets`,
    );
  }
  return {
    ...before,
    offlineTtlMs:
      request.resetOfflineTtl === true ? undefined : (request.offlineTtlMs ?? before.offlineTtlMs),
    maxVersions: request.maxVersions ?? before.maxVersions,
    casRequired: request.casRequired ?? before.casRequired,
    deleteVersionAfterMs: request.deleteVersionAfterMs ?? before.deleteVersionAfterMs,
  };
}
