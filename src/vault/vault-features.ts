import { type Clock, type Random, StrongroomError } from '../lib/index.ts';
import type { Logger, Metrics } from '../lib/telemetry/index.ts';
import type { RegionRules } from '../replication/regions/index.ts';
import type { Consents } from './consents/consents.ts';
import type { Vault } from './contract/vault.ts';
import type { VaultBackend } from './contract/vault-backend.ts';
import type { AuditNames } from './core-operations/audit-api/audit-names.ts';
import type { ClusterControls } from './core-operations/cluster/cluster-controls.ts';
import type { Refusals } from './core-operations/refusals.ts';
import type { HistoryDeps } from './core-operations/settings/history-plugin.ts';
import type { DeletedDeps } from './deleted-items/deleted-deps.ts';
import type { EgressSource } from './egress/egress.ts';
import type { IdentitySource } from './identity/identity-source.ts';
import type { OperationPaths } from './mounts/operation-paths.ts';
import type { EndOfNamespace } from './mounts/unmount.ts';
import type { NamespaceRegistry } from './namespaces/namespace-registry.ts';
import type { RecordsDeliveries } from './plugin/hooks/outlet.ts';
import { withCheck } from './plugin/logins/wrong-credentials.ts';
import type { Plugin } from './plugin/plugin.ts';
import type { AclSource } from './policy-store/acl-source.ts';
import type { RecordCache } from './storage/record-cache.ts';
import type { StorageAccess } from './storage/storage-access.ts';
import type { TransactionRunner } from './storage/transaction-runner.ts';
import type { Tenants } from './tenants/tenants.ts';
import type { Authenticator } from './tokens/authenticator.ts';

/** The parts of a running vault on which features are built. */
export interface VaultCore extends RecordsDeliveries {
  readonly backend: VaultBackend;
  readonly records: RecordCache;
  readonly storage: StorageAccess;
  readonly runner: TransactionRunner;
  readonly namespaces: NamespaceRegistry;
  readonly egress: EgressSource;
  readonly authenticator: Authenticator;
  readonly tenants: Tenants;
  readonly deletedItems: DeletedDeps['deletedItems'];
  readonly consents: Consents;
  readonly freshness: RegionRules;
  readonly acls: AclSource;
  readonly identities: IdentitySource;
  /** The operations at each path. */
  readonly paths: OperationPaths;
  readonly engines: readonly Plugin[];
  /** All plug-ins, including the vault's own. Call it only while serving. */
  readonly plugins: () => readonly Plugin[];
  readonly settingReads: Pick<HistoryDeps, 'kinds' | 'asReader'>;
  readonly namespacesBelowMax: number;
  readonly cluster: ClusterControls;
  /** The keyed hash that replaces sensitive values in the audit log. */
  readonly hash: (value: string) => string;
  /** Runs the duties soon, because something has just become due. */
  readonly wake: () => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Everything above the core. The core decides about requests in the same way without it. */
export interface VaultFeatures {
  readonly plugins: readonly Plugin[];
  readonly refusals: Refusals;
  /** Settings for browsers. They are only called while the node is unsealed. */
  readonly browsers: Pick<Vault, 'cors' | 'pageHeaders'>;
  readonly namespaceEnds?: EndOfNamespace;
  /** Runs in the transaction that undeletes a namespace, or a mount in it. */
  readonly recordsReturn?: DeletedDeps['recordsReturn'];
  readonly auditNames?: AuditNames;
  /** Starts the background jobs. */
  start(): void;
  /** Clears everything that was decrypted through the barrier, because the node was sealed. */
  forget(): void;
  stop(): void;
}

/** The empty set of features, for a vault that consists of its core alone. */
export function noFeatures(): VaultFeatures {
  const same = (error: unknown) => error;
  const ofLogin: Refusals['ofLogin'] = (error, _, check) =>
    error instanceof StrongroomError ? withCheck(error, check) : error;
  const nothing = () => undefined;
  return {
    plugins: [],
    refusals: { ofCaller: same, ofUnauthenticated: same, ofLogin },
    browsers: { cors: nothing, pageHeaders: nothing },
    start: nothing,
    forget: nothing,
    stop: nothing,
  };
}
