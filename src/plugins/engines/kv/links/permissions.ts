import { hasCode, invalidRequest } from '../../../../lib/index.ts';
import {
  decodeRecord,
  encodeRecord,
  type PlainRequest,
  type ReadContext,
  type WriteContext,
} from '../../../../vault/index.ts';
import { kinds, Secret } from '../secret.ts';

/** The most secrets that one source can allow. They are in one record, which every read through a link needs. */
export const PERMISSIONS_MAX = 256;
const PERMISSIONS_BYTES_MAX = 128 * 1024;

/** A source's permission for the secret at one path to link to it. */
export interface Permission {
  readonly to: string;
  /** The fields that may be linked; empty: all, also later ones. */
  readonly fields: readonly string[];
  readonly allowedBy: string;
  /** Only shown to people. No decision depends on it. */
  readonly allowedAtMs: number;
}

interface Permissions {
  readonly all: readonly Permission[];
}

const decodePermissions = decodeRecord<Permissions>;

/** The permissions of the secret at `path`; none if there is no such secret. */
export function permissionsOf(
  { storage, mount }: Pick<ReadContext, 'storage' | 'mount'>,
  path: string,
): readonly Permission[] {
  const secret = new Secret(storage, mount, path);
  if (secret.record()?.isSource !== true) return [];
  const area = mount.area(kinds.linkPermissions);
  return storage.read(area, secret.metadataPath, decodePermissions)?.all ?? [];
}

/** Replaces a secret's permissions. The caller sets `isSource` in its record. @throws StrongroomError `request.invalid` */
export function writePermissions(
  { storage, mount }: Pick<WriteContext, 'storage' | 'mount'>,
  path: string,
  all: readonly Permission[],
): void {
  const area = mount.area(kinds.linkPermissions);
  const { metadataPath } = new Secret(storage, mount, path);
  if (all.length === 0) return storage.delete(area, metadataPath);
  const record = encodeRecord({ all });
  if (all.length > PERMISSIONS_MAX || record.length > PERMISSIONS_BYTES_MAX) {
    throw invalidRequest(
      `Cannot allow the link: a secret can allow at most ${PERMISSIONS_MAX} others, with ${PERMISSIONS_BYTES_MAX} bytes of names; withdraw some first`,
    );
  }
  storage.put(area, metadataPath, record);
}

/** For a path in policies such as "data/shared/db": the same paths of the secrets that may link to that one. */
export function linkingPaths(
  c: Pick<ReadContext, 'storage' | 'mount'>,
  inMount: string,
): readonly string[] {
  const path = /^data\/(.+)$/s.exec(inMount)?.[1];
  try {
    return path === undefined ? [] : permissionsOf(c, path).map(({ to }) => `data/${to}`);
  } catch (error) {
    // People also ask about paths that no secret can have, such as folders.
    if (hasCode(error, 'request.invalid')) return [];
    throw error;
  }
}

export function covers({ fields }: Permission, field: string): boolean {
  return fields.length === 0 || fields.includes(field);
}

/** A read without response wrapping, because a link hands values out unwrapped. */
export const PLAIN_READ: PlainRequest = { as: 'get', isUnwrapped: true };

/** What the owner of a secret may do, without approval. Reading it isn't enough, or every reader could pass it on. */
export const OWNER_NEEDS: readonly PlainRequest[] = [
  { as: 'allowLink', isUnwrapped: true },
  PLAIN_READ,
  { as: 'put', isUnwrapped: true },
];
