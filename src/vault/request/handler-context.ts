import { type Cancellation, type Payload, type Random, StrongroomError } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import { leaseDeferralMsMax } from '../../replication/regions/index.ts';
import type { Egress } from '../egress/egress.ts';
import { notMounted } from '../mounts/mount-table.ts';
import { requireUnlocked } from '../namespaces/namespace-registry.ts';
import type { SecretGuard } from '../plugin/operations/secret-guard.ts';
import type { Caller } from '../records/caller.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { knownName } from '../tokens/known-name.ts';
import type { ResponsePart } from './authorisation/partial-response.ts';
import { RequestGuard } from './authorisation/request-guard.ts';
import type { RequestDeps } from './request-deps.ts';
import type { AllowedRequest, AuthorisedRequest } from './resolved-request.ts';

/** The context of a handler. Don't spread it: that would lose its getters. */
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
  readonly #deps: RequestDeps;
  readonly #allowed: AllowedRequest;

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
    this.#deps = deps;
    this.#allowed = resolved;
  }

  get caller(): Caller {
    return this.#authorised.caller;
  }

  get secrets(): SecretGuard {
    return new RequestGuard(this.#deps.operations, this.#authorised);
  }

  inNamespace(path: string): { readonly namespace: NamespaceRef; readonly secrets: SecretGuard } {
    const namespace = this.#deps.namespaces.find(path);
    requireUnlocked(namespace);
    return {
      namespace,
      secrets: new RequestGuard(this.#deps.operations, this.#authorised, namespace),
    };
  }

  get approvedRevision(): number | undefined {
    return this.#allowed.request.approved?.revision;
  }

  get isApproved() {
    return this.#allowed.request.approved?.isApproved;
  }

  get undeleted(): Payload | undefined {
    return this.#allowed.request.undeleted?.saved;
  }

  get isRepair(): boolean | undefined {
    return this.#allowed.request.isRepair;
  }

  get inOutage(): boolean {
    return this.#allowed.request.admitted?.inOutage === true;
  }

  get region(): string | undefined {
    return this.#allowed.request.region ?? this.#deps.backend.region;
  }

  keepsCase(storage: StorageView, mount: MountRef): boolean {
    return this.#deps.operations.get(`${mount.type}.login`)?.keepsCase?.(storage, mount) === true;
  }

  leaseDeferralMsMax(mount: MountRef): number {
    return leaseDeferralMsMax(this.#deps.freshness.ruleOf(mount));
  }

  get consumer(): string {
    const { request, caller } = this.#allowed;
    return request.consumer ?? (caller === undefined ? '' : knownName(caller));
  }

  get egress(): Egress {
    return this.#deps.egress.of(this.#allowed.namespace.uuid);
  }

  get mount(): MountRef {
    const { mount, operation } = this.#allowed;
    if (mount === undefined) throw notMounted(operation.engine ?? 'none');
    return mount;
  }

  get #authorised(): AuthorisedRequest {
    if (this.#allowed.caller !== undefined) return this.#allowed;
    throw new StrongroomError('node.internal', 'An anonymous request has no caller');
  }
}

/** The context of a handler in a transaction, with tasks that run after the commit. */
export class WritingContext extends HandlerContext<StorageTransaction> {
  growthBytesMax: number | undefined;
  #followUps: (() => void)[] | undefined;

  afterCommit(task: () => void): void {
    this.#followUps ??= [];
    this.#followUps.push(task);
  }

  followUp(): void {
    for (const task of this.#followUps ?? []) task();
  }
}
