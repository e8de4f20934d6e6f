import type { Acl } from '../policy/acl.ts';
import type { KnownIdentity } from './known-identity.ts';
import type { NamespaceRef } from './namespace-record.ts';
import type { TokenRecord } from './token-record.ts';

/** The authenticated caller: a valid token and its policies. */
export interface Caller {
  readonly record: TokenRecord;
  /** Keyed hash of the token, under which it is stored. */
  readonly hash: string;
  /** The namespace in which the token was created. The paths of its policies are relative to it. */
  readonly namespace: NamespaceRef;
  readonly acl: Acl;
  /** The caller's identity; undefined if the token has none. */
  readonly identity?: KnownIdentity;
  /** The agent that acts for this identity. */
  readonly actor?: KnownIdentity;
  /** Set if `acl` includes the policies that groups of the request's namespace, or of one on the way to it, add. */
  readonly withoutGuestRights?: Caller;
  /** The caller's identity in those groups. Undefined if the request doesn't count as a guest's (`GuestRights.callerIn`). */
  readonly guest?: KnownIdentity | undefined;
}

/** A valid token without its policies, which can take long to compile. */
export type TokenHolder = Pick<Caller, 'record' | 'hash' | 'namespace'>;

/** Whether the root namespace's own policies have allowed the request. A tenant's group makes nobody an operator. */
export function isOperator({ namespace, withoutGuestRights }: Caller): boolean {
  return namespace.path === '' && withoutGuestRights === undefined;
}

/** The namespace whose tenant a request counts for: the caller's own, or the one whose groups have let them in. */
export function countedNamespace(caller: Caller, requested: NamespaceRef): NamespaceRef {
  return caller.guest === undefined ? caller.namespace : requested;
}

/** Returns the values for a role's templates. A guest's names are left out, because a tenant's user may have the same ones. */
export function templateFactsOf({ guest, identity, record }: Caller): {
  readonly identity: KnownIdentity | undefined;
  readonly displayName: string;
} {
  if (guest !== undefined) return { identity: guest, displayName: '' };
  return { identity, displayName: record.displayName };
}
