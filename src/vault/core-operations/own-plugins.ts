import type { Clock } from '../../lib/index.ts';
import { consentPlugin } from '../consents/consent-plugin.ts';
import type { Consents } from '../consents/consents.ts';
import type { SignedTokenVerifier } from '../contract/signed-token-verifier.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { DeletedDeps } from '../deleted-items/deleted-deps.ts';
import { deletedPlugin } from '../deleted-items/deleted-plugin.ts';
import { issuedByMounts } from '../leases/issued-by-mounts.ts';
import type { LeaseDeps } from '../leases/lease-deps.ts';
import { leasePlugin } from '../leases/lease-plugin.ts';
import { endLeasesOf, expireLeasesOf } from '../leases/lease-store.ts';
import { mountOperations } from '../mounts/mount-operations.ts';
import type { EndOfNamespace } from '../mounts/unmount.ts';
import type { NamespaceDeletion } from '../namespaces/namespace-deletion.ts';
import { namespaceOperations } from '../namespaces/namespace-operations.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import { operationTable } from '../plugin/operations/define-operation.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { AclSource } from '../policy-store/acl-source.ts';
import { policyPlugin } from '../policy-store/policy-operations.ts';
import { tenantPlugin } from '../tenants/tenant-plugin.ts';
import { knownName } from '../tokens/known-name.ts';
import { type TokenDeps, tokenPlugin } from '../tokens/token-plugin.ts';
import { aiAgentPlugin } from './ai-agents/agent-plugin.ts';
import type { ApprovalDeps } from './approvals/approval-deps.ts';
import { approvalPlugin } from './approvals/approval-operations.ts';
import { nobodyListens } from './approvals/step-events.ts';
import type { AuditControls } from './audit-api/audit-controls.ts';
import { type AuditNames, noAuditNames } from './audit-api/audit-names.ts';
import { auditPlugin } from './audit-api/audit-operations.ts';
import { type BackupControls, noBackups } from './cluster/backup-operations.ts';
import type { ClusterControls } from './cluster/cluster-controls.ts';
import { clusterPlugin } from './cluster/cluster-operations.ts';
import { cubbyholePlugin } from './cubbyhole/cubbyhole-operations.ts';
import { type DamageDeps, damagePlugin } from './damage/damage-plugin.ts';
import { type FactorDeps, factorPlugin } from './identity/factor-plugin.ts';
import { identityPlugin } from './identity/identity-plugin.ts';
import { type ImportDeps, importPlugin } from './import/import-plugin.ts';
import { oauthPlugin } from './oauth/oauth-plugin.ts';
import { type RecoveryControls, recoveryPlugin } from './recovery/recovery-operations.ts';
import { type ConsistencyDeps } from './regions/consistency-operations.ts';
import { consistencyPlugin } from './regions/consistency-plugin.ts';
import type { SealControls } from './seal/seal-controls.ts';
import { sealPlugin } from './seal/seal-operations.ts';
import { type HistoryDeps, historyPlugin } from './settings/history-plugin.ts';
import { type WrappingDeps, wrappingPlugin } from './wrapping/wrapping-operations.ts';

/** The dependencies of the vault's own operations. */
export interface OwnParts {
  readonly tokens: TokenDeps;
  readonly leases: LeaseDeps;
  readonly wrapping: WrappingDeps;
  readonly approvals: ApprovalDeps;
  readonly factors: Omit<FactorDeps, 'operations'>;
  readonly imports: ImportDeps;
  readonly consistency: ConsistencyDeps;
  readonly damage: DamageDeps;
  readonly deleted: DeletedDeps;
  readonly history: HistoryDeps;
  readonly backend: VaultBackend;
  readonly acls: AclSource;
  readonly consents: Consents;
  readonly deletion: NamespaceDeletion;
  readonly namespacesBelowMax?: number;
  readonly seal: SealControls;
  readonly cluster: ClusterControls;
  readonly audit: AuditControls;
  readonly auditNames?: AuditNames | undefined;
  readonly recovery: RecoveryControls;
  readonly backups?: BackupControls;
  readonly clock: Pick<Clock, 'wallMs' | 'jump'>;
  readonly namespaceEnds?: EndOfNamespace | undefined;
  readonly signedTokens?: SignedTokenVerifier | undefined;
}

/** Returns the core's own plug-ins. @param others the engines and auth methods that can be mounted. */
export function ownPlugins(parts: OwnParts, others: readonly Plugin[]): readonly Plugin[] {
  const { backend, deletion, namespacesBelowMax = Number.POSITIVE_INFINITY } = parts;
  const { deferral } = parts.leases;
  const { deletedItems } = parts.deleted;
  const issued = issuedByMounts(parts.leases);
  return [
    tokenPlugin({
      ...parts.tokens,
      endHeld: endLeasesOf,
      expireHeld: (storage, token, page) => expireLeasesOf(storage, token, page, deferral),
      deferral,
    }),
    leasePlugin(parts.leases),
    cubbyholePlugin({
      storage: parts.leases.storage,
      runner: parts.wrapping.runner,
    }),
    policyPlugin(() => [...parts.approvals.operations().values()], knownName),
    {
      kind: 'system',
      type: 'namespace',
      about:
        'Namespaces, which are tenants with their own key, and the engines and auth methods mounted in them.',
      forms: {
        create: { title: 'Namespace', section: 'Tenants' },
        mount: { title: 'Secrets engine', common: ['description', 'defaultTtlMs', 'maxTtlMs'] },
        enableAuth: {
          title: 'Auth method',
          common: ['description', 'listingVisibility', 'defaultTtlMs', 'maxTtlMs'],
        },
      },
      actions: ['lock', 'unlock', 'reloadPlugins', 'remount'],
      operations: [
        ...namespaceOperations(backend, deletion, namespacesBelowMax, {
          ...issued,
          deletedItems,
          namespaceEnds: parts.namespaceEnds,
        }),
        ...mountOperations(others, { leases: issued, deletedItems }, backend),
      ],
      duties: [{ name: 'namespace-deletion', run: () => deletion.resume() }],
    },
    sealPlugin(parts.seal, {
      storage: parts.leases.storage,
      runner: parts.wrapping.runner,
      clock: parts.clock,
    }),
    clusterPlugin(parts.cluster, parts.backups ?? noBackups),
    auditPlugin({
      audit: parts.audit,
      names: parts.auditNames ?? noAuditNames,
      namespaces: parts.approvals.namespaces,
      storage: parts.leases.storage,
      cluster: parts.cluster,
      operations: () => parts.approvals.operations(),
    }),
    recoveryPlugin(parts.recovery),
    consentPlugin(parts.consents),
    wrappingPlugin(parts.wrapping, parts.approvals),
    approvalPlugin(parts.approvals),
    identityPlugin(parts.deleted.storage, parts.acls),
    aiAgentPlugin(),
    oauthPlugin(parts.signedTokens),
    factorPlugin({ ...parts.factors, operations: () => parts.approvals.operations() }),
    importPlugin(parts.imports),
    damagePlugin(parts.damage),
    deletedPlugin(parts.deleted),
    historyPlugin(parts.history),
    consistencyPlugin(parts.consistency),
    tenantPlugin,
  ];
}

/** Returns all operations of a vault by name. */
export function operationsOf(plugins: readonly Plugin[]): ReadonlyMap<string, Operation> {
  return operationTable(plugins.flatMap((plugin) => plugin.operations));
}

/** Returns all plug-ins for their declarations only, such as the rights that an operation needs. They can't run. */
export function declaredPlugins(others: readonly Plugin[]): readonly Plugin[] {
  const idle = {} as never;
  const parts: OwnParts = {
    tokens: idle,
    leases: idle,
    wrapping: idle,
    approvals: { outlet: nobodyListens } as never,
    factors: idle,
    imports: idle,
    damage: idle,
    deleted: idle,
    history: idle,
    consistency: idle,
    backend: idle,
    deletion: idle,
    acls: idle,
    consents: idle,
    seal: idle,
    cluster: idle,
    audit: idle,
    recovery: idle,
    clock: { wallMs: idle },
  };
  return [...ownPlugins(parts, others), ...others];
}
