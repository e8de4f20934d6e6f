import type { Uuid } from '../../../barrier/index.ts';
import type { Cancellation, Payload, Random } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Egress } from '../../egress/egress.ts';
import type { IsApproved } from '../../policy/policy-rule.ts';
import type { Caller } from '../../records/caller.ts';
import type { KnownIdentity } from '../../records/known-identity.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import type { RecordsDeliveries } from '../hooks/outlet.ts';
import type { authResponse } from '../logins/auth-response.ts';
import type { TokenGrant } from '../logins/token-grant.ts';
import type { ResponseFields } from '../messages/message.ts';
import type { OperationContext } from './operation.ts';
import type { SecretGuard } from './secret-guard.ts';

/** The facts about a request that every handler gets. */
export interface CallContext {
  readonly log: Logger;
  readonly signal: Cancellation;
  /** Wall time, read once a request. */
  readonly nowMs: number;
  /** The token as it was sent, for operations that also work while tokens can't be checked. */
  readonly token: string | undefined;
  readonly remoteAddress: string;
  readonly correlationId: string;
  /** The id that all attempts of a request share; undefined if the client sends none. */
  readonly requestId: Uint8Array | undefined;
  /** The namespace as it was sent. For an anonymous operation, it may not exist. */
  readonly namespacePath: string;
  /**
   * For anonymous operations: whether the caller may see more than unauthenticated clients. This needs `read` on the
   * path, or, while tokens can't be checked, a request from the node's own machine.
   */
  readonly isTrusted: () => boolean;
}

/**
 * The context of a login. It has no caller yet, and can only reach the data of its own mount. Refuse logins with
 * `wrongCredentials`, whatever was wrong.
 */
export interface LoginContext extends OperationContext<StorageTransaction> {
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
  readonly random: Random;
  readonly remoteAddress: string;
  /** The client's certificate chain as DER. TLS has only proven that the client has the key of the first. */
  readonly clientCertificates: readonly Uint8Array[];
  /** Whether a write would make the login fail, because this node decides it without the leader. */
  readonly isReadOnly: boolean;
  /** The current identity of an entity; undefined if it is disabled or deleted. */
  activePerson(namespace: Uuid, id: string): KnownIdentity | undefined;
  /** Issues a token, which ends with the mount at the latest. */
  issueToken(grant: TokenGrant): ResponseFields<typeof authResponse>;
}

interface AuthorisedContext<Storage extends StorageView> extends OperationContext<Storage> {
  readonly namespace: NamespaceRef;
  readonly caller: Caller;
  /** The way to secrets other than the one at the request's own path. */
  readonly secrets: SecretGuard;
  /** Whether an auth method's mount keeps the case of names that the method usually stores in lower case. */
  keepsCase(storage: StorageView, mount: MountRef): boolean;
  /** For an approved request: the revision at which it was submitted. Approvers may not have seen later data. */
  readonly approvedRevision?: number | undefined;
  /** For an approved request: whether it also meets another rule for approval. */
  readonly isApproved?: IsApproved | undefined;
  /** How long the response will stay wrapped. Needed to check the caller's policies. */
  readonly wrapMs: number | undefined;
  readonly remoteAddress: string;
  /**
   * The reader's name, to be shown to people: the name that the program gives itself, otherwise that of its token; ""
   * if unknown. It is only a claim, so it must never decide what is allowed. Up to 128 printable characters without
   * spaces.
   */
  readonly consumer: string;
  readonly random: Random;
  /** The way out of the request's namespace, for operations without a mount. */
  readonly egress: Egress;
  /** The engine's own mount. @throws StrongroomError `mount.not-found` outside an engine. */
  readonly mount: MountRef;
}

export interface ReadContext extends AuthorisedContext<StorageView> {
  /** For operations with `filtersNames`: the filter that the caller's policies put on this list, if any. */
  readonly isShown?: ((name: string) => boolean) | undefined;
  /** The node serves without the leader, so `NEEDS_WRITE` would probably fail. */
  readonly inOutage?: boolean;
}

export interface WriteContext extends AuthorisedContext<StorageTransaction> {
  /** How much the write may add to the state while a disk is nearly full; otherwise undefined. */
  readonly growthBytesMax?: number | undefined;
  /** If the write brings back a deleted setting: its last values, and what its declaration has saved. */
  readonly undeleted?: Payload | undefined;
  /** See `DelegatedRequest.isRepair`. */
  readonly isRepair?: boolean | undefined;
  /** Runs on this node after the commit and before the response, for example to wake a duty. */
  afterCommit(task: () => void): void;
}

/** A further request of the same client, with the credentials that it has shown inside the first one. */
export interface DelegatedRequest {
  readonly operation: string;
  readonly payload: Payload;
  readonly token?: string;
  /** Sends it to this namespace with the token of the first request. */
  readonly asCallerIn?: NamespaceRef;
  /** For the write of a restore, which may replace a damaged record. */
  readonly isRepair?: boolean | undefined;
  /** For the write that brings back a deleted setting. `settle` runs in the transaction that creates it. */
  readonly undeleted?:
    | { readonly saved: Payload; settle?(storage: StorageTransaction): void }
    | undefined;
  /** The client's certificates as DER, its own first. The engine must have checked that the client has the key. */
  readonly clientCertificates?: readonly Uint8Array[];
}

/** The context of operations with several transactions. They run on the leader. */
export interface ProcedureContext
  extends Omit<AuthorisedContext<StorageView>, 'storage'>,
    RecordsDeliveries {
  readonly correlationId: string;
  /** The region of the node that the client has called. */
  readonly region: string | undefined;
  /** Another namespace, which may be absent, and the guard for its secrets. @throws StrongroomError `namespace.locked` */
  inNamespace(path: string): Pick<ReadContext, 'namespace' | 'secrets'>;
  /** See `IssuedLease.deferralMsMax`. */
  leaseDeferralMsMax(mount: MountRef): number;
  /**
   * Runs one transaction, again if there is a conflict, and returns its revision. After a transaction with `answer`,
   * a retry of the request gets that answer and doesn't run again.
   */
  transact<T>(
    run: (storage: StorageTransaction) => T | Promise<T>,
    options?: { readonly answer: (result: T) => Payload },
  ): Promise<{ readonly result: T; readonly revision: number }>;
  /**
   * Runs a further request with credentials that only the engine can read from its protocol's messages. The request is
   * checked, limited and audited like any other.
   * @throws StrongroomError
   */
  delegate(request: DelegatedRequest): Promise<Payload>;
  /**
   * Checks the policies again, with facts about the target that only the handler could find out.
   * @throws StrongroomError `auth.permission-denied`
   */
  requireAllowed(target: { readonly exists: boolean; readonly needsSudo: boolean }): void;
  /**
   * Checks the rules about parameters again, with values that arrive inside another field, such as a signing request.
   * @param items by the names of the fields that they stand for.
   * @throws StrongroomError `auth.permission-denied`
   */
  requireCarried(...items: readonly Payload[]): void;
  /**
   * For the write of a setting: checks its credentials before they are sent to a server.
   * @param wanted what would be stored, in the form of `Credentials.held`.
   * @param source the same of another setting, if the credentials come from there.
   * @throws StrongroomError `config.credential-needed`
   */
  admitCredentials(wanted: object, source?: object): void;
  /** For operations with `admitsLease`: checks the lease quota. @throws StrongroomError `cluster.too-many-leases` */
  admitLease(): void;
}
