import { type Clock, type Payload, rethrowUnless } from '../../../lib/index.ts';
import {
  type Admitted,
  type AgeLimits,
  admit,
  admittedAt,
  type ConsistencyRecord,
  NO_AGE,
  RegionRules,
} from '../../../replication/regions/index.ts';
import type { Consistency, VaultRequest } from '../../contract/vault.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import type { MountTable } from '../../mounts/mount-table.ts';
import type { NamespaceRegistry } from '../../namespaces/namespace-registry.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import { consistencySetting } from '../../records/consistency-record.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { RecordCache } from '../../storage/record-cache.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { UNREADABLE } from '../../storage/unreadable.ts';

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

/** Connects `RegionRules` to the vault: it reads the stored setting, and finds the mount of a request. */
export class FreshnessRules extends RegionRules {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    super(deps.backend);
    this.#deps = deps;
  }

  /** Notes the node's present age for a health check, if there is a rule. */
  noteState(request: Request): void {
    if (this.isSet) noteAge(request, admittedAt(this.#deps.backend.stateAge(), false));
  }

  /** The limits for one request. */
  limitsOf(operation: Declared, request: Request, payload: Payload): AgeLimits {
    const { local } = operation;
    if (local === undefined || !this.isSet) return NO_AGE;
    // These requests store something, so they need the leader.
    if (request.wrapMs !== undefined || request.approved !== undefined || request.needsWrite)
      return NO_AGE;
    try {
      const mount = local.by === 'caller' ? undefined : this.#mountOf(operation, request, payload);
      if (local.when !== undefined) {
        using storage = this.#deps.storage.view();
        if (!local.when(payload, { storage, mount, token: request.token })) return NO_AGE;
      }
      return this.limitsFor(local, mount, request.consistency);
    } catch (error) {
      // The usual path reports what is wrong with the request.
      rethrowUnless(error, [...UNREADABLE, 'request.invalid']);
      return NO_AGE;
    }
  }

  /** Whether the setting lets this node's present state decide a request that would otherwise go to the leader. */
  allowsHere(operation: Declared, request: Request, payload: Payload): boolean {
    return this.allows(this.limitsOf(operation, request, payload));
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
    const admitted = await admit(this.#deps, {
      rules: this,
      limits: () => this.limitsOf(operation, request, payload),
      consistency: request.consistency ?? otherwise,
      signal: request.signal,
    });
    noteAge(request, admitted);
    return admitted;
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

  protected override record(): ConsistencyRecord | undefined {
    try {
      return this.#deps.records.read(consistencySetting.kind, '');
    } catch (error) {
      // Without the setting, reads are linearizable.
      rethrowUnless(error, UNREADABLE);
      return undefined;
    }
  }
}

/** Notes the age of the state from which a request is answered, or that it has none. */
export function noteAge({ notes }: Pick<Request, 'notes'>, { ageMs, inOutage }: Admitted): void {
  if (notes === undefined) return;
  notes.stateAgeMs = ageMs;
  notes.outage = inOutage;
}
