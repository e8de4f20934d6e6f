import type { Cancellation, Payload, StrongroomError } from '../../lib/index.ts';
import type {
  Admitted,
  RequestedConsistency as Consistency,
} from '../../replication/regions/index.ts';
import type { DelegatedRequest } from '../plugin/operations/contexts.ts';
import type { NeededRule } from '../plugin/operations/needed-rule.ts';
import type { OperationFace } from '../plugin/operations/operation.ts';
import { type Plugin, type SecretEvent } from '../plugin/plugin.ts';
import type { Capability, IsApproved } from '../policy/policy-rule.ts';
import type { Caller } from '../records/caller.ts';
import type { MountOfPath } from '../records/mount-record.ts';
import type { CachedResponse } from './cached-response.ts';

export type { Consistency };

/** What a response reports outside its message. The vault fills it in, also if the request fails. */
export interface ResponseNotes {
  /** The age of the state, if the operator's setting has allowed a response without the leader. */
  stateAgeMs?: number | undefined;
  outage?: boolean | undefined;
  warning?: string | undefined;
  /** The regions that the warning is about, for the audit log. */
  unconfirmedRegions?: readonly string[];
}

/** A decoded request from the API. Nothing in it has been checked yet. */
export interface VaultRequest {
  readonly operation: string;
  /** The namespace's path: "" is the root namespace, "team-a/db" a nested one. */
  readonly namespace: string;
  readonly token: string | undefined;
  /** The request message as a plain object (see `FieldSpec`). */
  readonly payload: Payload;
  /** A client-chosen id that makes a write safe to retry. */
  readonly requestId: Uint8Array | undefined;
  /** Time since the client's first attempt; 0 for the first attempt, or if unknown. */
  readonly requestAgeMs?: number;
  readonly consistency: Consistency | undefined;
  /**
   * How long the response will stay wrapped; undefined: it isn't wrapped. Policies can require this. The API wraps the
   * answer, and sends nothing if that fails.
   */
  readonly wrapMs?: number | undefined;
  readonly correlationId: string;
  /** The `traceparent` header as it was sent, which identifies the request's trace. */
  readonly traceparent?: string | undefined;
  /** Whether another node that forwards the request is tracing it. */
  readonly isTracedByNode?: boolean | undefined;
  /** The id of the trace that this node records, for the audit log. */
  readonly traceId?: string | undefined;
  /** The name that the client reports for itself. Only its format is checked, so it must not grant any rights. */
  readonly consumer?: string | undefined;
  /** The region of the node that the client has called, if that is another one. Only a node can set it. */
  readonly region?: string | undefined;
  /** The peer's address, for the audit record. */
  readonly remoteAddress: string;
  /**
   * The client's certificate as DER, followed by the others that it sent. TLS has proven that the client has the key,
   * but nobody has checked yet whether the certificate can be trusted.
   */
  readonly clientCertificates?: readonly Uint8Array[] | undefined;
  /** The request headers for the audit log, already hashed if that is configured. */
  readonly auditedHeaders?: Readonly<Record<string, string>> | undefined;
  /** The path that a client of Vault's API used, if it isn't the operation's own. Policies apply to both. */
  readonly askedPath?: string | undefined;
  readonly signal: Cancellation;
  /** Marks a read that has to write something. Only another node can set it, and never a client. */
  readonly needsWrite?: boolean;
  /** Set by another process of this node if quotas have already counted the client's request. */
  readonly isCounted?: boolean;
  /** Set for a request that others have approved. Only the vault itself can set it. */
  readonly approved?: ApprovedRun | undefined;
  /** Only the vault itself can set it. */
  readonly undeleted?: DelegatedRequest['undeleted'];
  /** Only the vault itself can set it. */
  readonly isRepair?: DelegatedRequest['isRepair'];
  readonly notes?: ResponseNotes | undefined;
  /** Set once the state is fresh enough under the operator's setting. Only the vault itself can set it. */
  readonly admitted?: Admitted | undefined;
}

/** The request of a person that runs after others have approved it. */
export interface ApprovedRun {
  /** The revision at which approval was requested. */
  readonly revision?: number | undefined;
  /** The person who made the request. @throws StrongroomError if their token has ended */
  readonly caller: () => Caller;
  /** Whether the required people have approved the request. */
  readonly isApproved: IsApproved;
}

export interface VaultResponse {
  /** The response message as a plain object; its `revision` is set. */
  readonly payload: Payload;
}

export interface WatchBatch extends Pick<ResponseNotes, 'stateAgeMs' | 'outage'> {
  readonly events: readonly SecretEvent[];
  readonly revision: number;
}

/** The vault, as the API uses it. It works the same on every node, because requests for other nodes are forwarded. */
export interface Vault {
  readonly operations: ReadonlyMap<string, OperationFace>;
  /** For their declarations. Their handlers only run through `handle`. */
  readonly plugins: readonly Plugin[];
  handle(request: VaultRequest): Promise<VaultResponse>;
  /** The policy rule that a request needs, whoever sends it; undefined if it needs none. */
  ruleFor(operation: string, request: Payload): NeededRule | undefined;
  /**
   * Records a request that the API couldn't decode, or that matches no operation.
   * @returns the error for the caller.
   * @throws StrongroomError `audit.sink-failed`
   */
  refused(
    request: Pick<
      VaultRequest,
      'operation' | 'namespace' | 'token' | 'correlationId' | 'remoteAddress'
    > & {
      /** The path at which the caller has no permissions, if that is the reason. */
      readonly place?: { readonly path: string; readonly capability: Capability };
    },
    why: StrongroomError,
  ): Promise<unknown>;
  /** The engine at a path such as "team/kv/data/db"; undefined if there is none, or while the node is sealed. */
  mountOf(
    namespace: string,
    path: string,
  ): { readonly mount: string; readonly type: string } | undefined;
  /** Splits a path into namespace and rest, and finds the engine: "team/kv/data/db" is "kv/data/db" in "team". */
  locationOf(
    namespace: string,
    path: string,
  ): {
    readonly namespace: string;
    readonly path: string;
    readonly mounted: MountOfPath | undefined;
    /** The address of the cluster to which the namespace has moved. */
    readonly movedTo?: string | undefined;
    /** Why nothing could be looked up: this process is sealed, or a snapshot is being restored. */
    readonly closedBy?: StrongroomError;
  };
  /** A keyed hash which proves that a text comes from this cluster; undefined while sealed. */
  markOf(text: string): string | undefined;
  /** A wrapping token as a JWT, signed with the key of `wrapping.publicKey`; undefined while sealed. */
  signWrapped(claims: Readonly<Record<string, string | number>>): string | undefined;
  /** The web sites that may call the API from a browser; undefined: none. */
  cors(): { readonly origins: readonly string[]; readonly headers: readonly string[] } | undefined;
  /** Additional headers for web pages outside the API. */
  pageHeaders(): Readonly<Record<string, string>> | undefined;
  /** What a rate quota has left for the client of this request; undefined unless responses should say so. */
  allowanceOf(
    signal: Cancellation,
  ): { readonly limit: number; readonly left: number; readonly resetMs: number } | undefined;
  /** The request headers for the audit log, if any. `valueOf` returns a header by its lower-case name. */
  auditedHeaders(valueOf: (name: string) => string | undefined): VaultRequest['auditedHeaders'];
  /** Whether this node accepts the token now. This is not a request, and isn't recorded. */
  knows(token: string): boolean;
  /** The tenant that has issued a token; "" for the root namespace, and undefined for an unknown token. */
  tenantOfToken(token: string): string | undefined;
  /**
   * Like `knows`, but first waits for tokens that another node may have just created, and verifies signed ones.
   * @throws StrongroomError if that fails
   */
  learnsOf(token: string, signal: Cancellation, namespace: string): Promise<boolean>;
  /** Waits until an operation may return a different response, or until the signal fires. */
  untilChanged(response: CachedResponse): Promise<void>;
  /**
   * All changes below a path, in order. `revision` says up to which revision they are complete.
   * @param request with `paths`, reports only these secrets of the mount. This needs only permission to read them.
   */
  watch(
    request: Omit<VaultRequest, 'operation' | 'payload' | 'requestId' | 'requestAgeMs'> & {
      readonly mount: string;
      readonly path: string;
      readonly paths?: readonly string[];
      readonly afterRevision: number;
    },
  ): AsyncIterable<WatchBatch>;
}
