import { type Clock, type Networks, type Random } from '../lib/index.ts';
import type { Logger, Metrics } from '../lib/telemetry/index.ts';
import type { Custodians } from './consents/consents.ts';
import type { AuditSink } from './contract/audit-sink.ts';
import type { SignedTokenVerifier } from './contract/signed-token-verifier.ts';
import type { VaultBackend } from './contract/vault-backend.ts';
import type { StepListener } from './core-operations/approvals/step-events.ts';
import type { AuditControls } from './core-operations/audit-api/audit-controls.ts';
import type { BackupControls } from './core-operations/cluster/backup-operations.ts';
import type { ClusterControls } from './core-operations/cluster/cluster-controls.ts';
import type { Rehearse } from './core-operations/import/import-plugin.ts';
import type { RecoveryControls } from './core-operations/recovery/recovery-operations.ts';
import type { SealControls } from './core-operations/seal/seal-controls.ts';
import type { Plugin } from './plugin/plugin.ts';
import type { TokenForm } from './tokens/token-name.ts';
import type { VaultCore, VaultFeatures } from './vault-features.ts';

export interface VaultOptions<Features extends VaultFeatures = VaultFeatures> {
  readonly backend: VaultBackend;
  readonly seal: SealControls;
  readonly cluster: ClusterControls;
  readonly audit: AuditControls;
  readonly recovery: RecoveryControls;
  /** The holders of key shares. Without them, there is no dual control. */
  readonly custodians?: Custodians;
  /** Controls the node's backups. Without it, there are none. */
  readonly backups?: BackupControls;
  /** The audit sinks. The list is read for each record, because it can change while the vault runs. */
  readonly sinks: readonly AuditSink[];
  /** Wraps the writing of each record, so that its duration can be traced. */
  readonly traceAudit?: (write: () => Promise<void>) => Promise<void>;
  readonly engines: readonly Plugin[];
  /** Builds everything above the core. For the core alone, pass `noFeatures`. */
  readonly features: (core: VaultCore) => Features;
  /** Runs requests of an import against a copy of the state. Without it, imports cannot be checked. */
  readonly rehearse?: Rehearse;
  /** Verifies signed tokens of OAuth issuers. Without it, they aren't accepted. */
  readonly signedTokens?: SignedTokenVerifier;
  /** Receives notifications about requests that need approval. */
  readonly approvalOutlet?: StepListener;
  /** Limit on namespaces below each top-level namespace, at all depths. If absent, there is none. */
  readonly namespacesBelowMax?: number;
  /** Networks of this machine or its link that hooks and tenants may contact. Default: none. */
  readonly allowAddresses?: Networks | undefined;
  /** Creates a new vault without the engine `secret/`. */
  readonly emptyAtFirst?: boolean;
  /** The first token of a new vault, for development only. By default, it is random. */
  readonly firstRootToken?: string | undefined;
  /** The prefix of new tokens. */
  readonly tokenForm?: TokenForm;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
}
