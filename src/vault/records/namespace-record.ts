import type { Uuid } from '../../barrier/index.ts';
import type { StorageView } from '../storage/storage.ts';
import { profilesIn, type TenantProfile } from './tenant-profile.ts';

/** A namespace that a request was resolved to. */
export interface NamespaceRef {
  readonly uuid: Uuid;
  /** The namespace's path: "" is the root, "team-a/db" a nested one. */
  readonly path: string;
  /** No namespace has this path. Only callers with permissions there learn that it doesn't exist. */
  readonly isAbsent?: true;
  /** Path of the locked namespace: this one or one that contains it. Requests are refused until it is unlocked. */
  readonly lockedBy?: string;
  /** The namespace is moving to another cluster, so it accepts no writes. */
  readonly isLeaving?: true;
  /** For an absent namespace: the address of the cluster that it has moved to. */
  readonly movedTo?: string;
  readonly incarnation?: string;
  /** The limits of the tenant that it belongs to. */
  readonly profile?: TenantProfile;
}

/** A namespace as it is stored, under its path. */
export interface NamespaceRecord {
  /** The namespace's id in hex. */
  readonly uuid: string;
  readonly createdAtMs: number;
  /** Set when deletion begins. From then on, requests in the namespace are refused. */
  readonly deleting?: true;
  /** Changes with each undelete. Batch tokens of another incarnation are refused. */
  readonly incarnation?: string;
  /** For a top-level namespace: the name of its `TenantProfile`. */
  readonly profile?: string | undefined;
  readonly customMetadata?: Readonly<Record<string, string>>;
  /** Set while the namespace is locked: SHA-256 of its unlock key, in hex. */
  readonly unlockHash?: string;
  /** For a copy from a backup: the id of its original, and the time of the backup. */
  readonly restoredFrom?: string;
  /** Set while it moves to another cluster, as part of the namespace `top`. `recipient` is that cluster's age key. */
  readonly leaving?: {
    readonly id: string;
    readonly top: string;
    readonly recipient: string;
    readonly address: string;
  };
}

/** The path of `inner` relative to `outer`; undefined if `inner` is neither the same nor below. */
export function relativePath(outer: NamespaceRef, inner: NamespaceRef): string | undefined {
  if (outer.path === inner.path) return '';
  if (outer.path === '') return inner.path;
  return inner.path.startsWith(`${outer.path}/`)
    ? inner.path.slice(outer.path.length + 1)
    : undefined;
}

/** The name of the tenant that a namespace belongs to; "" for the root. */
export function tenantOf({ path }: Pick<NamespaceRef, 'path'>): string {
  const end = path.indexOf('/');
  return end < 0 ? path : path.slice(0, end);
}

/** The record of a namespace that is new in this cluster. A tenant gets the default profile, whatever it had elsewhere. */
export function withDefaultProfile(
  storage: Pick<StorageView, 'get'>,
  full: readonly string[],
  record: NamespaceRecord,
): NamespaceRecord {
  const name = full.length === 1 ? profilesIn(storage).defaultProfile : '';
  return { ...record, profile: name || undefined };
}
