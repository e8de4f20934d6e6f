import { StrongroomError, utf8Bytes, utf8Text } from '../../../lib/index.ts';
import {
  CallerRights,
  type MessageOf,
  type ResponseFields,
  type WriteContext,
} from '../../../vault/index.ts';
import { onlyFields } from './merge-patch.ts';
import type { getResponse, readRequest } from './messages.ts';
import { Secret } from './secret.ts';

type Read = ResponseFields<typeof getResponse> & { readonly revision?: unknown };

/** Limits the read of a secret to the `readable_fields` of the caller's policies. */
export const byFields = {
  accepts: ({ allFields }: MessageOf<typeof readRequest>) => allFields !== true,
  // What stays is listed, so that a field that is added to the response is hidden until somebody decides otherwise.
  limit: (
    { revision, data, version, mount, offlineTtlMs }: Read,
    fields: readonly string[],
  ): Read => ({
    revision,
    data: data && utf8Bytes(onlyFields(utf8Text(data), fields)),
    version,
    customMetadata: {},
    mount,
    offlineTtlMs,
    // It is set even if nothing was removed, so that it doesn't reveal whether there are other fields.
    partial: true,
  }),
};

/**
 * Refuses to replace a secret for a caller who sees only some of its fields. Clients of Vault change a secret by
 * reading it and writing it back, which would erase the others.
 * @throws StrongroomError `kv.hidden-fields`
 */
export function refuseErasingHidden(c: WriteContext, path: string): void {
  const { storage, mount, caller } = c;
  if (caller.acl.isRoot) return;
  if (!new CallerRights(c).isLimitedToFields(`${mount.path}/data/${path}`)) return;
  if ((new Secret(storage, mount, path).record()?.currentVersion ?? 0) === 0) return;
  throw new StrongroomError(
    'kv.hidden-fields',
    'Cannot replace the secret: this token may read only some of its fields, and would erase the others. Patch the secret instead, which needs the capability "patch"',
  );
}
