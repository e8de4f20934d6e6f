import type { Uuid } from '../../barrier/index.ts';
import type { DutyContext } from '../plugin/hooks/duty-context.ts';
import type { RecordsDeliveries } from '../plugin/hooks/outlet.ts';
import type { Meaning } from '../plugin/records/in-restore.ts';
import type { MountRef } from '../records/mount-record.ts';

/** Something that the source state has, and the target state lacks. */
export interface Difference {
  /** `unreadable`: records that could not be compared, so anything may be in them. */
  readonly meaning: Meaning | 'unreadable';
  readonly namespace: string;
  /** The mount's path; "" for the vault's own records. */
  readonly mount: string;
  /** The path in the namespace that a caller must be allowed to see. */
  readonly path: string;
  /** Such as "entity alice, disabled". It has no secrets. */
  readonly what: string;
  readonly renamedTo?: string | undefined;
  /** For a key: its name in the source. Several keys may share a path. */
  readonly keyName?: string;
  /** For a key: see `fingerprintsOf`. */
  readonly fingerprints: readonly string[];
  /** A whole restore sees to it even if nothing is carried forward. */
  readonly isAutomatic: boolean;
  /** For `unreadable`: the records are intact, and can be compared once an HSM is back. */
  readonly awaitsHsm?: boolean;
  /**
   * Writes it into the target. Differences must be carried in their order, while both views are open. Absent if it
   * can only be reported.
   */
  readonly carry?: ((into: CarryTarget) => Promise<void>) | undefined;
  /** Set by a `carry` that fails for this reason. */
  readonly obstacle?: Obstacle;
  /** For a revocation: whether it cannot go back, because of what has been carried before it. */
  readonly isBound?: (into: CarryTarget) => Promise<boolean>;
}

/** Static roles or libraries that hold a change back. */
export interface Obstacle {
  /** `used`: they were used after the restore. `elsewhere`: they belong to another server than the target's. */
  readonly reason: 'used' | 'elsewhere';
  readonly paths: readonly string[];
}

export interface CarryTarget extends Pick<DutyContext, 'transact'> {
  /** Gives the target a key for a namespace that it lacks. It may be called twice. */
  addNamespaceKey?(uuid: Uuid): Promise<void>;
}

export interface CompareOptions {
  readonly nowMs: number;
  /** Where a comparison of whole states continues: 0 is all removals, and the source's mounts count from 1. */
  readonly firstMount?: number;
  /** Called before each of the source's mounts, and after the last. */
  readonly onMount?: (done: number, total: number) => void;
  /**
   * Set if the target is staged for a restore that carries forward. Otherwise a deleted namespace is only reported,
   * because deleting one that serves has to revoke its leases first.
   */
  readonly deletesNamespaces?: boolean;
  /** By default all. */
  readonly meanings?: readonly Meaning[] | undefined;
  /**
   * Whether the source descends from the target's state at this revision; by default it does. A record that the target
   * wrote at another revision is not overwritten, and its absence in the source is no revocation.
   */
  readonly sourceKnows?: ((targetRevision: number, meaning: Meaning) => boolean) | undefined;
  /** Whether a restore has undone a difference; by default all. No other is carried along with a server. */
  readonly wasLost?: (difference: Difference) => boolean;
  /** Whether the source once had a key that it lacks; undefined if `sourceKnows` has to decide. */
  readonly sourceHadKey?: ((fingerprints: readonly string[]) => boolean | undefined) | undefined;
  /** In a take-back: whether the source has a record only because of the restore. A key then waits, and others go unless needed. */
  readonly isRevived?:
    | ((sourceRevision: number, fingerprints: readonly string[]) => boolean)
    | undefined;
}

/** A password of an outside server. */
export interface StoredPassword extends Pick<Difference, 'namespace' | 'path' | 'what'> {
  readonly mount: MountRef;
  /** The command that repairs it, if its server refuses it. */
  readonly repair: string;
  /** See `PasswordRule.works`. */
  readonly works?: ((c: DutyContext & RecordsDeliveries) => Promise<boolean>) | undefined;
}

export function pathIn(mount: Pick<MountRef, 'path'>, below: string): string {
  return [mount.path, below].filter((part) => part !== '').join('/');
}

/** A revocation that is only reported. */
export function revocation(namespace: string, path: string, what: string): Difference {
  return {
    meaning: 'revocation',
    namespace,
    mount: '',
    path,
    what,
    fingerprints: [],
    isAutomatic: false,
  };
}
