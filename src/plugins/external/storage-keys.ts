import { hex, invalidRequest } from '../../lib/index.ts';
import type { MountRef } from '../../vault/index.ts';
import { SEGMENT_BYTES_MAX } from '../../vault/storage/index.ts';

/** As in Vault's integrated storage. */
export const VALUE_BYTES_MAX = 1024 * 1024;
const KEY_SEGMENTS_MAX = 32;
/** Precedes each segment of a key, because a plug-in's segments may be empty and ours may not. */
export const MARK = ':';

/** The id that a plug-in gets for its mount. Some plug-ins put it into their keys. */
export function mountIdOf({ uuid }: MountRef): string {
  return hex(uuid).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** The path of the record for a plug-in's key. @throws StrongroomError `request.invalid` */
export function pathOf(key: string): string[] {
  const path = key.split('/', KEY_SEGMENTS_MAX + 1).map((segment) => MARK + segment);
  if (
    path.length > KEY_SEGMENTS_MAX ||
    path.some((one) => Buffer.byteLength(one) > SEGMENT_BYTES_MAX)
  )
    throw invalidRequest(
      `A key must have at most ${KEY_SEGMENTS_MAX} segments, each under ${SEGMENT_BYTES_MAX} bytes`,
    );
  return path;
}
