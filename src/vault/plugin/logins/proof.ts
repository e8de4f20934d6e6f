import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Caller } from '../../records/caller.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { LoginRead } from '../../records/token-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { LoginContext } from '../operations/contexts.ts';
import type { TokenGrant } from './token-grant.ts';

/** Reads data of the mount, with a short-lived view for each read. */
export type MountView = Pick<StorageView, 'get' | 'list'>;

/**
 * The context for checks before a transaction, which may ask other servers, such as an identity provider or a
 * directory. Their addresses must come from the mount's configuration, never from the request.
 */
export interface ProofContext {
  /** The data of the mount. If something that was read here changes before the transaction, the check is repeated. */
  readonly storage: MountView;
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
  readonly nowMs: number;
  readonly remoteAddress: string;
  /** The client's certificate chain as DER. TLS has only proven that the client has the key of the first. */
  readonly clientCertificates: readonly Uint8Array[];
  /** Whether an engine of this namespace, or of one above, has revoked one of these certificates (DER). */
  readonly isRevoked: (certificates: readonly Uint8Array[]) => Promise<boolean>;
  /** Fires when the client has disconnected, or the check takes too long. */
  readonly signal: AbortSignal;
  readonly log: Logger;
}

/** The facts about a token that is being renewed. */
export interface IssuedToken {
  readonly policies: readonly string[];
  readonly meta: Readonly<Record<string, string>>;
  /** The `subject` from the login; "" if there was none. */
  readonly subject: string;
  readonly createdAtMs: number;
}

/** What decides whether a role can log in without the leader. */
interface OutageRole {
  readonly tokenNumUses: number;
  /** The auth method's own reason why it can't, if any. */
  readonly needsLeader?: string;
}

export interface Renewing {
  /**
   * Whether a node that doesn't lead may check the login first, and the leader again if something has to be stored. Not
   * for proofs that work once, or that people could guess.
   *
   * Methods for people declare `in-outage`. A node then decides only after it has failed to reach the leader, and only
   * for the users that the mount's own rule lists as outage roles.
   */
  readonly onAnyNode?: true | 'in-outage';
  /**
   * Looks up an outage role, for the warnings about a rule; undefined if it doesn't exist. Leave it out if only another
   * server knows the names.
   */
  readonly findRole?: (
    c: { readonly storage: StorageView; readonly mount: MountRef },
    name: string,
  ) => OutageRole | undefined;
  /**
   * A token from an outage ends when anything that its login has read changes, and a login that lists a folder gets
   * none. This exempts the reads and lists on which the decision for a role doesn't depend.
   */
  readonly isIncidental?: (read: LoginRead, role: string) => boolean;
  /**
   * Repeats the checks of the login before its token is renewed. Without it, no token of the method can be renewed.
   * @throws StrongroomError `auth.wrong-credentials` if the person couldn't log in any more.
   */
  renew?(c: ProofContext, token: IssuedToken): CurrentGrant | Promise<CurrentGrant>;
  /**
   * Makes the changes that a login has deferred, once its second factor is proven, in the transaction that issues its
   * token. One login of a method may declare it. @returns false to refuse the login, without having written anything.
   */
  afterFactor?(c: FactorContext, deferred: NonNullable<TokenGrant['deferred']>): boolean;
}

export type FactorContext = Pick<LoginContext, 'storage' | 'mount' | 'nowMs' | 'activePerson'>;

/**
 * What the login would grant now, which limits the renewal. If it has an alias and groups, they apply to all tokens of
 * the person from then on.
 */
export type CurrentGrant = Omit<TokenGrant, 'displayName'> & {
  /** Replaces the token's `subject`, for example because it has a refresh token that works only once. */
  readonly nextSubject?: string;
};

/** The context for finding the token that a request names. */
export interface TokenFinding {
  readonly storage: StorageView;
  readonly namespace: NamespaceRef;
  readonly nowMs: number;
  readonly caller: Caller;
}
