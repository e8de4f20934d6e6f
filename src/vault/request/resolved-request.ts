import { type Cancellation, type Payload, type Random, StrongroomError } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { VaultRequest } from '../contract/vault.ts';
import { notMounted } from '../mounts/mount-table.ts';
import type { Operation } from '../plugin/define-operation.ts';
import type { Caller } from '../records/caller.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { knownName } from '../tokens/known-name.ts';
import type { ResponsePart } from './partial-response.ts';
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

/** The context of a handler. Don't spread it: the getters `mount` and `caller` throw if there is none. */
export class HandlerContext<Storage extends StorageView | StorageTransaction | undefined> {
  readonly storage: Storage;
  readonly log: Logger;
  readonly signal: Cancellation;
  readonly nowMs: number;
  readonly namespace: NamespaceRef;
  readonly wrapMs: number | undefined;
  readonly remoteAddress: string;
  readonly random: Random;
  readonly isShown: ResponsePart['isShown'];
  readonly #claimed: string | undefined;
  readonly #caller: Caller | undefined;
  readonly #mount: MountRef | undefined;
  readonly #engine: string | undefined;

  constructor(deps: RequestDeps, resolved: AllowedRequest, storage: Storage) {
    this.storage = storage;
    this.log = deps.log;
    this.signal = resolved.request.signal;
    this.nowMs = resolved.nowMs;
    this.namespace = resolved.namespace;
    this.wrapMs = resolved.request.wrapMs;
    this.remoteAddress = resolved.request.remoteAddress;
    this.random = deps.random;
    this.isShown = 'part' in resolved ? resolved.part?.isShown : undefined;
    this.#claimed = resolved.request.consumer;
    this.#caller = resolved.caller;
    this.#mount = resolved.mount;
    this.#engine = resolved.operation.engine;
  }

  get caller(): Caller {
    if (this.#caller === undefined)
      throw new StrongroomError('node.internal', 'An anonymous request has no caller');
    return this.#caller;
  }

  get consumer(): string {
    if (this.#claimed !== undefined) return this.#claimed;
    return this.#caller === undefined ? '' : knownName(this.#caller);
  }

  get mount(): MountRef {
    if (this.#mount === undefined) throw notMounted(this.#engine ?? 'none');
    return this.#mount;
  }
}

/** The context of a handler in a transaction, with tasks that run after the commit. */
export class WritingContext extends HandlerContext<StorageTransaction> {
  #followUps: (() => void)[] | undefined;

  afterCommit(task: () => void): void {
    this.#followUps ??= [];
    this.#followUps.push(task);
  }

  followUp(): void {
    for (const task of this.#followUps ?? []) task();
  }
}

/**
 * Adds the revision to a response, unless it has one. The fields are copied one by one, because in Node 20 a spread
 * with additional fields gets a new hidden class each time. That costs 2 µs here, and as much again wherever the
 * answer is read.
 */
export function withRevision(response: Payload, revision: number | undefined): Payload {
  if (revision === undefined || response['revision'] !== undefined) return response;
  const shown: Record<string, unknown> = {};
  for (const name in response) shown[name] = response[name];
  shown['revision'] = revision;
  return shown;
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
