import { type Clock, type Payload, type Random, StrongroomError } from '../../lib/index.ts';
import type { Logger, Metrics } from '../../lib/telemetry/index.ts';
import type { Consents } from '../consents/consents.ts';
import type { VaultRequest } from '../contract/vault.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { Refusals } from '../core-operations/refusals.ts';
import type { EgressSource } from '../egress/egress.ts';
import type { MountTable } from '../mounts/mount-table.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { RecordsDeliveries } from '../plugin/hooks/outlet.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { SettingKind } from '../plugin/settings/setting-kinds.ts';
import type { AclSource } from '../policy-store/acl-source.ts';
import type { DeletionKeeper } from '../records/deleted-item.ts';
import type { RecordCache } from '../storage/record-cache.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import type { Tenants } from '../tenants/tenants.ts';
import type { Authenticator } from '../tokens/authenticator.ts';
import type { Auditor } from './audit-records/auditor.ts';
import type { RevokedCertificates } from './logins/revoked-certificates.ts';
import type { FreshnessRules } from './routing/freshness-rules.ts';

export interface RequestDeps extends RecordsDeliveries {
  readonly operations: ReadonlyMap<string, Operation>;
  readonly engines: readonly Plugin[];
  readonly egress: EgressSource;
  readonly settings: readonly SettingKind[];
  readonly deletedItems: DeletionKeeper;
  readonly backend: VaultBackend;
  readonly storage: StorageAccess;
  readonly records: RecordCache;
  readonly namespaces: NamespaceRegistry;
  readonly mounts: MountTable;
  readonly authenticator: Authenticator;
  readonly tenants: Tenants;
  readonly acls: AclSource;
  readonly freshness: FreshnessRules;
  readonly auditor: Auditor;
  readonly consents: Consents;
  readonly refusals: Refusals;
  readonly revoked: RevokedCertificates;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Runs a request whose message was checked. It may throw before it returns a promise. */
export type RunRequest = (request: VaultRequest, payload: Payload) => Promise<Payload>;

export async function forwardToLeader(
  { backend }: RequestDeps,
  request: VaultRequest,
): Promise<Payload> {
  if (request.undeleted !== undefined)
    throw new StrongroomError('raft.not-leader', 'Cannot undelete: the leader has changed, retry');
  // The request may run here again, if this node becomes the leader.
  const plain = request.admitted === undefined ? request : { ...request, admitted: undefined };
  return (await backend.forward(plain)).payload;
}
