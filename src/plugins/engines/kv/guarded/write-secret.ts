import { StrongroomError } from '../../../../lib/index.ts';
import type {
  PlainRequest,
  SecretContext,
  SecretGuard,
  SecretRef,
} from '../../../../vault/index.ts';
import { PLAIN_READ } from '../links/permissions.ts';
import { openVersion, Sources } from '../links/sources.ts';
import { requireResolved } from '../links/write-linked.ts';
import { Secret, storedConfig } from '../secret.ts';
import type { VersionContent } from '../version-content.ts';
import { writeVersion } from '../write-version.ts';

interface SecretWrite {
  /** The new version, or only its own fields if the present links stay. */
  readonly content: VersionContent | Uint8Array;
  /** The version that the caller has named as the current one. */
  readonly cas: number | undefined;
  /** Without `cas`, the current version is used if the secret requires one. The caller must be allowed to send it. */
  readonly suppliesCas?: boolean;
  /** The changed fields, if the write retains others that the caller may not read. It then counts as a patch. */
  readonly patch?: Uint8Array | undefined;
  /** No old version is erased, even at `max_versions`. */
  readonly retainsAll?: boolean;
}

/**
 * Writes a version of a secret in the request's mount, under all conditions of a plain put or patch.
 * @throws StrongroomError
 */
export function writeSecret(c: SecretContext, path: string, write: SecretWrite) {
  const { storage, nowMs, mount, caller, secrets } = c;
  const { content, patch, retainsAll = false } = write;
  const location = { mount, path };
  const data = content instanceof Uint8Array ? content : content.data;
  const links = content instanceof Uint8Array ? {} : Object.fromEntries(content.links);
  const creates = !new Secret(storage, mount, path).isThere();
  const plain: PlainRequest =
    patch === undefined
      ? { as: 'put', creates, fields: { data, links } }
      : { as: 'patch', fields: { data: patch } };
  const cas = write.cas ?? (write.suppliesCas ? requiredCas(c, path) : undefined);
  if (cas !== write.cas) secrets.require(location, { ...plain, fields: { ...plain.fields, cas } });
  requireWrite(secrets, location, plain, write.cas);
  if (patch === undefined) refuseErasingHidden(c, path);
  const context = { storage, nowMs, mount, caller, secrets, retainsAll };
  if (content instanceof Uint8Array) return writeVersion(context, path, content, cas);
  if (content.links.size > 0) {
    // Sizes would reveal the length of a value.
    const isReader = secrets.may(location, PLAIN_READ);
    const counts = (_: string, kind: string) => isReader || kind !== 'too-large';
    requireResolved(c, new Sources(c), openVersion(path, content), counts);
  }
  return writeVersion(context, path, () => content, cas);
}

function requiredCas({ storage, mount }: SecretContext, path: string): number | undefined {
  const { casRequired, currentVersion } = new Secret(storage, mount, path).requireRecord();
  return casRequired || storedConfig(storage, mount).casRequired ? currentVersion : undefined;
}

/** Requires a plain write with or without `cas`, because the caller could send either. @throws StrongroomError */
function requireWrite(
  secrets: SecretGuard,
  location: SecretRef,
  plain: PlainRequest,
  cas: number | undefined,
): void {
  const isEnough = cas === undefined || secrets.may(location, plain);
  secrets.write(location, isEnough ? plain : { ...plain, fields: { ...plain.fields, cas } });
}

/**
 * Refuses to replace a secret for a caller who sees only some of its fields. Clients of Vault change a secret by
 * reading it and writing it back, which would erase the others.
 * @throws StrongroomError `kv.hidden-fields`
 */
export function refuseErasingHidden(
  { storage, mount, secrets }: SecretContext,
  path: string,
): void {
  if (!secrets.isLimitedToFields({ mount, path })) return;
  if ((new Secret(storage, mount, path).record()?.currentVersion ?? 0) === 0) return;
  throw new StrongroomError(
    'kv.hidden-fields',
    'Cannot replace the secret: this token may read only some of its fields, and would erase the others. Patch the secret instead, which needs the capability "patch"',
  );
}
