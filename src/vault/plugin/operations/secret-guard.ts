import type { Payload } from '../../../lib/index.ts';
import type { NameFilter } from '../../policy/response-part.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';

/**
 * Decides what a feature may do to a secret for its caller, and records each secret that it touches in the audit log.
 *
 * A feature names the plain request that would do the same by hand. The guard builds the question for the policies
 * from that operation's declaration, as for a real request, so a feature cannot forget a restriction. Every exception
 * is a {@link GrantedCase}.
 */
export interface SecretGuard {
  /** Requires a plain read, by default of the current value, and records it. @throws StrongroomError */
  read(secret: SecretRef, access: 'read' | 'inspect', plain?: PlainRequest): void;
  /** Returns what a plain list of the folder would show, and records it. Undefined if it would be refused. */
  list(folder: SecretRef): ListedNames | undefined;
  /** Requires a plain write, and records it. @throws StrongroomError `auth.permission-denied` */
  write(secret: SecretRef, plain: PlainRequest): void;
  /** Records an access, and checks nothing. The feature must have made sure that the named case applies. */
  recordUnchecked(name: GrantedCase, secret: SecretRef, access: SecretAccess): void;

  /** Whether a plain request would get its whole response. A read that needs approval would not. */
  may(secret: SecretRef, plain?: PlainRequest): boolean;
  /** Like `may`, for a right that a feature needs without touching the secret. @throws StrongroomError */
  require(secret: SecretRef, plain: PlainRequest): void;
  /**
   * Whether a plain request could succeed with approval, with wrapping, with further fields, or in part. It doesn't
   * count as a use of the rule.
   */
  mightIfApproved(secret: SecretRef, plain?: PlainRequest): boolean;
  /** Whether a plain request would only lack the approval of others. */
  needsApproval(secret: SecretRef, plain: PlainRequest): boolean;
  /** Requires the right to a request of the vault's own operations. @throws StrongroomError */
  requireRequest(operation: string, request: Payload, target?: { readonly exists: boolean }): void;
  /** Whether a rule denies a plain request, which is stronger than having no rule that allows it. */
  forbids(secret: SecretRef, plain: PlainRequest): boolean;
  /** Whether a plain list of its folder would show the secret's name. @param from a folder above it from which each list must lead there. */
  isListed(secret: SecretRef, from?: string): boolean;
  /** Whether a rule limits the caller to some fields of the secret. */
  isLimitedToFields(secret: SecretRef): boolean;
}

/** A secret, or with a final "/" a folder. Outside KV engines, `path` is the path in policies below the mount. */
export interface SecretRef {
  readonly mount: MountRef;
  readonly path: string;
  /** Default: the namespace of the request. */
  readonly namespace?: NamespaceRef;
}

/** A request that the caller could send for a secret. */
export interface PlainRequest {
  /** An operation of KV version 2. In other engines, the closest one counts. */
  readonly as:
    | 'get'
    | 'getSubkeys'
    | 'getMetadata'
    | 'getLinks'
    | 'list'
    | 'put'
    | 'patch'
    | 'delete'
    | 'undelete'
    | 'putMetadata'
    | 'deleteMetadata'
    | 'putRotation'
    | 'allowLink'
    | 'withdrawLink'
    | 'move'
    | 'copy';
  /** Its fields besides the mount and the path. */
  readonly fields?: Payload;
  readonly creates?: boolean;
  readonly sudo?: boolean;
  /** The right must hold without response wrapping, because the value is handed out unwrapped later. */
  readonly isUnwrapped?: boolean;
}

export interface ListedNames {
  /** Undefined if all names are shown. */
  readonly isShown: NameFilter | undefined;
}

/**
 * With `read`, the value went to the caller, or to a location of their choice. With `inspect`, it was only compared,
 * used, or searched for the names of its fields.
 */
export type SecretAccess = 'read' | 'inspect' | 'list' | 'write';

/** The rights that the manual grants on purpose, beyond those of plain requests. */
export type GrantedCase =
  /** The owner of a source has allowed the readers of another secret to get its values. */
  | 'link'
  /** A move or copy takes along what the caller can read neither at the source nor at the target. */
  | 'carry-unread'
  /** A writer restores a version, or changes some fields, without seeing the others. */
  | 'write-unread'
  /** The capability `use` lets a broker send a credential that the caller never sees. */
  | 'use'
  /** A scanner learns that a value is stored, and with the right to the metadata also in which field. */
  | 'recognise';
