import { utf8Bytes, utf8Text } from '../../../lib/index.ts';
import { type MessageOf, type ResponseFields } from '../../../vault/index.ts';
import { onlyFields } from './merge-patch.ts';
import type { linkedGetRequest, linkedGetResponse } from './messages.ts';

type Read = ResponseFields<typeof linkedGetResponse> & { readonly revision?: unknown };

/** Limits the read of a secret to the `readable_fields` of the caller's policies. */
export const byFields = {
  accepts: ({ allFields }: MessageOf<typeof linkedGetRequest>) => allFields !== true,
  // What stays is listed, so that a field that is added to the response is hidden until somebody decides otherwise.
  limit: (
    { revision, data, version, mount, offlineTtlMs, sources }: Read,
    fields: readonly string[],
  ): Read => ({
    revision,
    data: data && utf8Bytes(onlyFields(utf8Text(data), fields)),
    version,
    customMetadata: {},
    mount,
    offlineTtlMs,
    // The audit record is made from this response, and must name every secret whose value may be in it.
    sources,
    // It is set even if nothing was removed, so that it doesn't reveal whether there are other fields.
    partial: true,
  }),
};
