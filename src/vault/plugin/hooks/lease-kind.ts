import type { StorageTransaction } from '../../storage/storage.ts';
import type { UsesMount } from '../records/mount-records.ts';
import type { DutyContext } from './duty-context.ts';

/** A lease as its engine sees it. */
export interface IssuedLease<Data = unknown> {
  /** The id that clients use. */
  readonly id: string;
  /** The data that the engine stored with the lease. */
  readonly data: Data;
  readonly endsAtMs: number;
  /**
   * When a lease is issued or renewed: by how much a region's outage may defer its revocation. Add it to an expiry at
   * the other server, but only for something that `revoke` really removes.
   */
  readonly deferralMsMax?: number;
}

/** Something that an engine issues for a limited time, such as a database login. */
export interface LeaseKind {
  /** Names the credentials, such as "certificates", if they have a fixed expiry, so that no outage rule prolongs them. */
  readonly expiresByItself?: string;
  /**
   * The server that must answer before a lease can be revoked, as an id of up to 128 letters that only the engine
   * interprets. After `revoke` has thrown `account.server-unreachable`, all leases of that server wait, and only one
   * of them is tried from time to time. If absent, each lease is tried on its own.
   *
   * If only one of several servers is down, the error can name it in `details.server`, with an id of its own. Then
   * only leases that were already revoked at the others wait for it.
   */
  server?(data: unknown): string;
  /**
   * Kinds of records that `revoke` needs. If a mount is removed while some leases can't be revoked, these records are
   * kept until the last one has ended. All others are deleted at once.
   */
  readonly needs?: readonly number[];
  /**
   * Removes the leased resource at the other server. It is retried with backoff until it doesn't throw. So it may run
   * twice, and must succeed if the resource is gone or was never created.
   */
  revoke(c: LeaseContext, lease: IssuedLease): Promise<void>;
  /**
   * Returns the lifetimes that the lease's role has now, which limit a renewal; undefined if the role was deleted or may
   * no longer issue such a lease. Without this method, no lease of the kind can be renewed.
   * @param path the segments of `LeaseGrant.path`.
   */
  currentLimits?(c: UsesMount, path: readonly string[]): LeaseLimits | undefined;
  /**
   * Extends the leased resource at the other server until `lease.endsAtMs`, before the vault confirms the renewal. To
   * refuse the renewal, throw. Absent if the resource doesn't expire there.
   * @param incrementMs the TTL that the caller requested; 0: none.
   */
  // oxlint-disable-next-line typescript/no-invalid-void-type
  renew?(c: LeaseContext, lease: IssuedLease, incrementMs: number): Promise<RenewedLease | void>;
  /** Runs in the transaction that deletes the lease, whether it was revoked or not. Delete what `noted` has written. */
  forgotten?(
    storage: StorageTransaction,
    mount: LeaseContext['mount'],
    lease: IssuedLease,
  ): void | Promise<void>;
}

type LeaseLimits = Pick<LeaseGrant, 'ttlMs' | 'maxTtlMs'>;

/** The changes that an engine makes to a lease when it is renewed. */
export interface RenewedLease {
  readonly data: object;
  /** It counts only if it is earlier than the requested end. */
  readonly endsAtMs: number;
  /** Shortens a renewal for which the caller requested no TTL; 0: it doesn't. */
  readonly ttlMs?: number;
  /** Data for the caller, as a JSON object. */
  readonly responseJson?: string;
  /** The response is too long to be stored for a retry, which then renews the lease again. */
  readonly isLong?: boolean;
}

export type LeaseContext = DutyContext;

/** The lease that an engine requests for something that it issues. */
export interface LeaseGrant {
  /** The name of the kind in the plug-in's `leases`. */
  readonly kind: string;
  /** The requested path below the mount, such as "creds/app". The lease's id begins with it. */
  readonly path: string;
  /** The data for `revoke` and `renew`, which is stored encrypted. */
  readonly data: object;
  /** The lease's lifetime; 0: the default. */
  readonly ttlMs?: number;
  /** The maximum lifetime, including renewals; 0: the default. */
  readonly maxTtlMs?: number;
  readonly renewable?: boolean;
  /** The time limit for creating it, if the default is too short. The operation then needs `http.timeoutMs`, too. */
  readonly makeMs?: number;
  /** The response is too long to be stored for a retry, which then gets a lease of its own. */
  readonly isLong?: boolean;
  /** Lets the engine write its own data in the transaction that stores the lease, before anything is created. */
  noted?(storage: StorageTransaction, lease: IssuedLease): void;
}

/** The fields in the response of an operation that issues a lease. */
export const leaseResponse = {
  leaseId: { type: 'string', sensitive: true, about: 'The id, to renew or revoke the lease' },
  leaseTtlMs: { type: 'uint64', about: 'Its TTL without renewal' },
  leaseRenewable: { type: 'bool', about: 'Whether it can be renewed' },
  leaseLookupFree: { type: 'bool', about: 'Whether lookups of it spend no uses of the token' },
  warnings: { type: { list: 'string' }, about: 'Warnings' },
} as const;
