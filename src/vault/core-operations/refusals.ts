import type { Operation } from '../plugin/operations/define-operation.ts';
import type { Caller } from '../records/caller.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import type { Authenticator } from '../tokens/authenticator.ts';

export interface RefusedRequest {
  readonly operation: Pick<Operation, 'name'> & Partial<Pick<Operation, 'capability'>>;
  readonly namespace: NamespaceRef;
  /** The request's path as the policies of its own namespace name it, if known. */
  readonly policyPath?: string;
  readonly request: {
    readonly correlationId: string;
    readonly remoteAddress: string;
    readonly token?: string | undefined;
  };
  readonly nowMs: number;
}

/** Gets every refusal and returns the error for the caller, for example with an id under which it can be looked up. */
export interface Refusals {
  ofCaller(error: unknown, refused: RefusedRequest & { readonly caller: Caller }): unknown;
  /** Handles the refusal of a client without a valid token. */
  ofUnauthenticated(
    error: unknown,
    refused: RefusedRequest,
    authenticator: Pick<Authenticator, 'explain'>,
  ): unknown;
  /**
   * Handles a refused login.
   * @param check the check that failed, if known. The returned error passes it on to the audit log (`withCheck`), but
   *   not to the caller.
   */
  ofLogin(error: unknown, refused: RefusedRequest, check: string): unknown;
}
