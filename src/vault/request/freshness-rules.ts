import {
  type Clock,
  hasCode,
  hex,
  LinkedCancel,
  type Payload,
  type StateAge,
  StrongroomError,
  sleep,
} from '../../lib/index.ts';
import type { Admitted, Consistency, VaultRequest } from '../contract/vault.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { MountTable } from '../mounts/mount-table.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { Operation } from '../plugin/define-operation.ts';
import {
  type ConsistencyRecord,
  type ConsistencyRule,
  consistencySetting,
  effectiveRule,
} from '../records/consistency-record.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { RecordCache } from '../storage/record-cache.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import { type AgeLimits, NO_AGE, requiredFreshness } from './required-freshness.ts';

interface Deps {
  readonly backend: VaultBackend;
  readonly storage: StorageAccess;
  readonly records: RecordCache;
  readonly namespaces: NamespaceRegistry;
  readonly mounts: MountTable;
  readonly clock: Clock;
}

type Declared = Pick<Operation, 'local' | 'mountPath'>;
type Request = Omit<VaultRequest, 'operation' | 'payload' | 'requestId'>;

const LINEARIZABLE: Consistency = { kind: 'linearizable' };
/** The admission of a request whose state a majority has just confirmed. */
export const PROVEN: Admitted = { inOutage: false, usesOutageLimit: false, mayRecheck: false };
/** How often a request that waits for the leader checks whether an outage has begun. */
const LOOK_MS = 200;
/** A proof can fail before the node counts as being in an outage, so a request keeps trying for this long. */
const RETRY_MS = 6_000;

/** Applies the operator's consistency setting to requests. See docs/design/region-outages.md. */
export class FreshnessRules {
  readonly #deps: Deps;
  readonly #widest = new WeakMap<ConsistencyRecord, AgeLimits>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Whether there is any rule. */
  get isSet(): boolean {
    return this.#record() !== undefined;
  }

  /** The rule for a mount, or else for the cluster. */
  ruleOf(mount: Pick<MountRef, 'uuid'> | undefined): Required<ConsistencyRule> {
    const record = this.#record();
    return effectiveRule(record, record && mount && hex(mount.uuid));
  }

  /** The outage roles that a mount's own rule lists, without those that it inherits. */
  ownRolesOf(mount: Pick<MountRef, 'uuid'> | undefined): readonly string[] {
    return (mount && this.#record()?.mounts[hex(mount.uuid)]?.outageRoles) ?? [];
  }

  /** The outage limit that was set for a mount itself; 0 if it has none. */
  ownOutageMs(mount: Pick<MountRef, 'uuid'> | undefined): number {
    return (mount && this.#record()?.mounts[hex(mount.uuid)]?.outageMs) ?? 0;
  }

  /** Whether any rule lets leases outlast an outage. */
  get defersLeases(): boolean {
    const record = this.#record();
    const rules = record === undefined ? [] : [record.cluster, ...Object.values(record.mounts)];
    return rules.some(({ outageLeaseGraceMs = 0 }) => outageLeaseGraceMs > 0);
  }

  /** The greatest limits of any rule. */
  widest(): AgeLimits {
    const record = this.#record();
    if (record === undefined) return NO_AGE;
    let limits = this.#widest.get(record);
    if (limits === undefined) {
      const rules = [record.cluster, ...Object.values(record.mounts)];
      limits = {
        stalenessMs: Math.max(...rules.map((rule) => rule.stalenessMs ?? 0)),
        outageMs: Math.max(...rules.map((rule) => rule.outageMs ?? 0)),
      };
      this.#widest.set(record, limits);
    }
    return limits;
  }

  /** How much longer some mount is served if no proof arrives. */
  outageLeftMs(): number {
    const { stalenessMs, outageMs } = this.widest();
    return Math.max(0, Math.max(stalenessMs, outageMs) - this.#deps.backend.stateAge().ageMs);
  }

  /** Notes the node's present age for a health check, if there is a rule. */
  noteState(request: Request): void {
    if (this.isSet) noteAge(request, admittedAt(this.#deps.backend.stateAge(), false));
  }

  /** The limits for one request. */
  limitsOf(operation: Declared, request: Request, payload: Payload): AgeLimits {
    const { local } = operation;
    if (local === undefined || !this.isSet) return NO_AGE;
    try {
      const mount = local.by === 'caller' ? undefined : this.#mountOf(operation, request, payload);
      if (local.needsOwnRoles === true && this.ownRolesOf(mount).length === 0) return NO_AGE;
      if (local.when !== undefined) {
        using storage = this.#deps.storage.view();
        if (!local.when(payload, { storage, mount, token: request.token })) return NO_AGE;
      }
      const limits = requiredFreshness(this.#ruleBy(local.by, mount), operation, request);
      return local.onlyInOutage ? { ...limits, stalenessMs: 0 } : limits;
    } catch (error) {
      // The usual path reports what is wrong with the request.
      if (error instanceof StrongroomError) return NO_AGE;
      throw error;
    }
  }

  /** Whether the setting lets this node's present state decide a request that would otherwise go to the leader. */
  allowsHere(operation: Declared, request: Request, payload: Payload): boolean {
    const { stalenessMs, outageMs } = this.limitsOf(operation, request, payload);
    if (outageMs === 0) return false;
    const { ageMs, inOutage } = this.#deps.backend.stateAge();
    return inOutage ? ageMs <= outageMs : stalenessMs > 0 && ageMs <= stalenessMs;
  }

  /**
   * Waits until the local state is fresh enough for a request, and notes its age for the response and the audit log.
   * @param otherwise what a request without a consistency needs beyond the setting's limits.
   * @throws StrongroomError as `VaultBackend.freshen` does
   */
  async admit(
    operation: Declared,
    request: Request,
    payload: Payload,
    otherwise = LINEARIZABLE,
  ): Promise<Admitted> {
    const admitted = await this.#admit(operation, request, payload, otherwise);
    noteAge(request, admitted);
    return admitted;
  }

  async #admit(
    operation: Declared,
    request: Request,
    payload: Payload,
    otherwise: Consistency,
  ): Promise<Admitted> {
    const { backend, clock } = this.#deps;
    const { consistency = otherwise, signal } = request;
    const retryUntilMs = clock.monotonicMs() + RETRY_MS;
    if (consistency.kind === 'at-least' && this.isSet)
      await backend.freshen({ ...consistency, ignoresAge: true }, signal);
    for (;;) {
      if (backend.followMain !== undefined && this.isSet) await backend.followMain(signal);
      // The limits are read after every wait, because the setting may have been tightened.
      const limits = this.limitsOf(operation, request, payload);
      const state = backend.stateAge();
      const limitMs = state.inOutage ? limits.outageMs : limits.stalenessMs;
      if (limitMs > 0 && state.ageMs <= limitMs)
        return admittedAt(state, state.ageMs > limits.stalenessMs);
      const mayFallBack = !state.inOutage && limits.outageMs > limits.stalenessMs;
      try {
        if (mayFallBack) await this.#freshenUntilOutage(consistency, request);
        else await backend.freshen(consistency, signal);
        if (consistency.kind === 'linearizable' || limits.outageMs === 0) return PROVEN;
        return admittedAt(backend.stateAge(), false);
      } catch (error) {
        if (signal.aborted || !isUnproven(error)) throw error;
        if (state.inOutage && limitMs > 0) throw tooOld(limitMs, error);
        if (!mayFallBack || clock.monotonicMs() > retryUntilMs) throw error;
      }
      if (!backend.stateAge().inOutage) await sleep(clock, LOOK_MS, signal);
    }
  }

  async #freshenUntilOutage(consistency: Consistency, { signal }: Request): Promise<void> {
    const { backend, clock } = this.#deps;
    using wait = new LinkedCancel(signal);
    const look = (): void => {
      if (backend.stateAge().inOutage)
        wait.abort(new StrongroomError('replication.stale', 'This node has lost the leader'));
      else timer = clock.after(LOOK_MS, look);
    };
    let timer = clock.after(LOOK_MS, look);
    try {
      await backend.freshen(consistency, wait);
    } finally {
      timer.cancel();
    }
  }

  #ruleBy(by: NonNullable<Declared['local']>['by'], mount: MountRef | undefined): AgeLimits {
    if (by === 'own-outage') return { stalenessMs: 0, outageMs: this.ownOutageMs(mount) };
    return by === 'mount' ? this.ruleOf(mount) : this.widest();
  }

  /** Finds the mount as authorisation does, also if the client has split mount and path in the wrong place. */
  #mountOf(operation: Declared, request: Request, payload: Payload): MountRef | undefined {
    const { namespaces, mounts } = this.#deps;
    const namespace = namespaces.find(request.namespace);
    if (namespace.isAbsent === true) return undefined;
    const { path } = payload;
    const rest = typeof path === 'string' ? `/${path}` : '';
    const found = mounts.mountOf(namespace, operation.mountPath(payload) + rest);
    return found && mounts.find(namespace, found.mount, found.type);
  }

  #record(): ConsistencyRecord | undefined {
    try {
      return this.#deps.records.read(consistencySetting.kind, '');
    } catch (error) {
      // The node is sealed or restoring, or the record is damaged. Reads are then linearizable.
      if (error instanceof StrongroomError) return undefined;
      throw error;
    }
  }
}

/** Notes the age of the state from which a request is answered, or that it has none. */
export function noteAge({ notes }: Pick<Request, 'notes'>, { ageMs, inOutage }: Admitted): void {
  if (notes === undefined) return;
  notes.stateAgeMs = ageMs;
  notes.outage = inOutage;
}

/** Whether an error says that the node could not prove how fresh its state is. */
export function isUnproven(error: unknown): error is StrongroomError {
  return hasCode(
    error,
    'replication.stale',
    'replication.behind',
    'replication.unreachable',
    'raft.no-leader',
    'raft.not-leader',
  );
}

function admittedAt({ ageMs, inOutage, isCutOff }: StateAge, usesOutageLimit: boolean): Admitted {
  return {
    ageMs: Number.isFinite(ageMs) ? Math.ceil(ageMs) : undefined,
    inOutage,
    usesOutageLimit,
    mayRecheck: isCutOff !== true,
  };
}

function tooOld(limitMs: number, cause: StrongroomError): StrongroomError {
  return new StrongroomError(
    'replication.stale',
    `The state of this node may be older than the ${limitMs} ms that are allowed. ${cause.message}`,
    { cause, details: { ...cause.details, because: 'outage' } },
  );
}
