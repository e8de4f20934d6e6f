import type { MountRef } from '../../records/mount-record.ts';
import type { WriteContext } from '../operations/contexts.ts';
import type { SecretRef } from '../operations/secret-guard.ts';

/** Restores an engine's secrets one by one, and through the guard. Its other records stay as they are. */
export interface RestoredSecrets {
  /** The kind that has one record for each secret. */
  readonly kind: number;
  /** Compares a secret of a backup with the one at `path`, as far as the caller may know. It writes nothing. */
  plan(c: SecretContext, source: BackedUpSecret, path: string): SecretPlan;
  /**
   * Checks a record for a new copy of a whole mount.
   * @param source with the record's path.
   * @returns the value to store; undefined if the record is left out.
   * @throws StrongroomError `auth.permission-denied`
   */
  copy(c: SecretContext, source: BackedUpSecret, record: CopiedRecord): Uint8Array | undefined;
}

/** The present state, and the mount into which a secret is restored. */
export type SecretContext = Pick<
  WriteContext,
  'storage' | 'namespace' | 'mount' | 'secrets' | 'caller' | 'wrapMs' | 'nowMs' | 'signal'
>;

/** A secret in a backup. Its mount has the path that policies know it by today. */
export interface BackedUpSecret extends SecretRef {
  /** Reads a record of the mount in the backup. */
  read(kind: number, path: readonly string[]): Uint8Array | undefined;
  /** The same mount in the present state, which knows what was destroyed since. */
  readonly present: MountRef | undefined;
  /** Whether policies know the target by another path. */
  readonly isBeside: boolean;
  /** 0: the version that was current. */
  readonly version: number;
  readonly takenAtMs: number;
  readonly reviveDestroyed: boolean;
}

export interface CopiedRecord {
  readonly kind: number;
  readonly path: readonly string[];
  readonly value: Uint8Array;
  readonly isPreview: boolean;
}

export interface SecretPlan {
  /** The state of the target. `gone`: the backup has no value; `hidden`: the caller may not know. */
  readonly state:
    | 'same'
    | 'changed'
    | 'deleted'
    | 'missing'
    | 'destroyed'
    | 'damaged'
    | 'gone'
    | 'hidden';
  /** The version in the backup; absent if the caller may not know it. */
  readonly shown?: { readonly version: number; readonly createdAtMs: number } | undefined;
  /** Why nobody can restore it. */
  readonly obstacle?: string | undefined;
  /** Why this caller may not restore it. */
  readonly refusal?: string | undefined;
  /** Whether the target follows a password at another server. */
  readonly isRotated?: boolean;
  /** Absent if there is no value to restore. */
  readonly value?: {
    /** Returns the data for the caller, and records that. @throws StrongroomError `auth.permission-denied` */
    reveal(): Uint8Array;
    /**
     * Writes it in the context's transaction. With `retainsAll`, no version is erased.
     * @returns the new version, or 0.
     */
    write(options: {
      readonly retainsAll: boolean;
    }): Promise<{ readonly version: number; readonly warnings: readonly string[] }>;
  };
}
