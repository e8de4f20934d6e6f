import { type Payload } from '../../lib/index.ts';
import type { VaultRequest } from '../contract/vault.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import type { Caller } from '../records/caller.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { TouchedSecrets } from './audit-records/touched-secrets.ts';
import type { ResponsePart } from './authorisation/partial-response.ts';
import type { RequestDeps } from './request-deps.ts';

/** A request whose operation, namespace and policy path have been looked up. */
export interface ResolvedRequest {
  readonly request: VaultRequest;
  readonly operation: Operation;
  readonly payload: Payload;
  readonly namespace: NamespaceRef;
  readonly policyPath: string;
  readonly nowMs: number;
}

export interface AuthorisedRequest extends ResolvedRequest {
  readonly caller: Caller;
  readonly mount: MountRef | undefined;
  readonly dependsOnStored: boolean;
  /** Set if the caller may see only a part of the response. */
  readonly part?: ResponsePart | undefined;
  /** The guard sets this for the audit log, if the handler touches secrets through it. */
  touched?: TouchedSecrets;
}

/** A request for an operation that needs no token. */
export interface AnonymousRequest extends Omit<AuthorisedRequest, 'caller'> {
  readonly caller: undefined;
}

export type AllowedRequest = AuthorisedRequest | AnonymousRequest;

/** A login, which has no caller yet. */
export interface LoginRequest extends ResolvedRequest {
  readonly mount: MountRef;
  /** Called when the login was accepted, before the token is committed. */
  readonly beforeCommit: (storage: StorageTransaction) => Promise<void>;
}

/** Adds the revision at which a response was read or written, unless the response names one itself. */
export function withRevision(response: Payload, revision: number | undefined): Payload {
  if (revision === undefined || response['revision'] !== undefined) return response;
  return { ...response, revision };
}

/** The error that the caller of a failed request gets. */
export function errorForCaller(
  deps: RequestDeps,
  error: unknown,
  allowed: AllowedRequest,
): unknown {
  return allowed.caller === undefined ? error : deps.refusals.ofCaller(error, allowed);
}

export function runsOnLeader({ run }: Operation): boolean {
  return run.kind === 'node' ? run.at === 'leader' : run.kind !== 'read';
}
