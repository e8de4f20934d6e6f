import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageView } from '../../storage/storage.ts';

/** The public facts of one key, or of one version of it. Times that are unknown or not planned are absent or 0. */
export interface DeclaredKey {
  /** The path that a caller must be allowed to read, below the mount. */
  readonly seenAt: string;
  /** Other paths of the same key. A rule that denies one of them hides it. */
  readonly alsoAt?: readonly string[];
  /** Default: `seenAt`. Together with the version, it is unique in the mount. */
  readonly name?: string;
  readonly version?: string;
  /** In lower case, with its size: "rsa-2048", "ecdsa-p256", "aes256-gcm96", "hmac-256". */
  readonly algorithm: string;
  readonly purpose: string;
  /** Default: the mount's encrypted storage. */
  readonly place?: string | undefined;
  /** The id of the managed key, whose HSM is then the place. */
  readonly managedKey?: string | undefined;
  /** Default: "active". A retired key protects nothing new, and a pending one does not yet. */
  readonly state?: 'active' | 'retired' | 'pending' | 'revoked';
  readonly createdAtMs?: number | undefined;
  readonly rotatesAtMs?: number | undefined;
  readonly endsAtMs?: number | undefined;
  /** For a key that encrypts other keys: the strength of the strongest of them. */
  readonly wrapsBits?: number;
  /** Its X.509 certificate, in DER or PEM. The register takes subject, issuer and validity from it. */
  readonly certificate?: Uint8Array | string | undefined;
}

/** A sentence about keys that a plug-in cannot list or check. */
export interface UnseenKeys {
  readonly seenAt: string;
  readonly unseen: string;
}

export interface KeyScope {
  readonly storage: StorageView;
  readonly namespace: NamespaceRef;
  /** Only engines and auth methods have one. */
  readonly mount: MountRef;
  readonly nowMs: number;
}

/**
 * Lists the keys of a mount or, for a system plug-in, of a namespace, always in the same order. It runs on the leader.
 * The register checks permissions, and decides strengths and flags.
 */
export type DeclaredKeys = (at: KeyScope) => AsyncIterable<DeclaredKey | UnseenKeys>;
