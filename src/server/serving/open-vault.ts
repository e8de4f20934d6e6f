import { Networks } from '../../lib/index.ts';
import { learnOperations } from '../../lib/wire/index.ts';
import { signedTokenVerifier } from '../../plugins/auth/index.ts';
import { handedOut, type PrepareUse } from '../../plugins/engines/index.ts';
import { ExternalPlugins } from '../../plugins/external/index.ts';
import {
  Deliveries,
  type ExportControls,
  type RestoreSources,
} from '../../plugins/features/index.ts';
import {
  createVault,
  type FullVault,
  type HsmKeys,
  type VaultBackend,
  type VaultOptions,
} from '../../vault/index.ts';
import type { ClusterParts } from '../cluster/needs.ts';
import { reserveSealIdentity } from '../keys/dual-control/seal-identity.ts';
import type { Tracing } from '../monitoring/tracing.ts';
import { openApprovalWebhooks } from '../monitoring/webhooks/approval-webhooks.ts';
import { type Features, features, plugins } from '../plugins.ts';
import type { Gate } from './gate.ts';
import { secretRotation } from './secret-rotation.ts';

/** How a process writes, and proves that its state is fresh. The rest of its backend is the same in every process. */
export type ClusterAccess = Omit<VaultBackend, 'store' | 'barrier' | 'deliveries'>;

/** Everything in which the vaults of the main process and of a worker differ. */
export interface ProcessDeps
  extends Pick<
    VaultOptions,
    | 'seal'
    | 'custodians'
    | 'cluster'
    | 'audit'
    | 'recovery'
    | 'backups'
    | 'sinks'
    | 'firstRootToken'
    | 'random'
    | 'rehearse'
  > {
  readonly access: ClusterAccess;
  readonly hsms: HsmKeys;
  /** Only the main process has it, because workers don't write. */
  readonly prepareUse?: PrepareUse;
  /** Only the main process has them, for the same reason. */
  readonly exports?: ExportControls;
  readonly restoreSources?: RestoreSources;
}

/**
 * Creates the vault of a process, behind its gate. The main process and the workers all get theirs here, so a guard or
 * a setting holds for each of them.
 */
export async function openVault(
  node: Pick<ClusterParts, 'config' | 'store' | 'clock' | 'log'> &
    Pick<VaultOptions, 'metrics'> & { readonly tracing: Tracing | undefined },
  gate: Gate,
  { access, hsms, prepareUse, exports, restoreSources, ...own }: ProcessDeps,
) {
  const { config, store, tracing, clock, log, metrics } = node;
  const gated: VaultBackend = { ...access, store, barrier: () => gate.barrier() };
  const deliveries = new Deliveries(handedOut, gated, clock);
  const backend = tracing?.backend({ ...gated, deliveries }) ?? { ...gated, deliveries };
  const outlets = await openApprovalWebhooks(config.emergency.webhooks, metrics);
  const rotation = await secretRotation(config.rotation, metrics);
  const isCompatible = config.profile !== undefined;
  const external = new ExternalPlugins(config.plugins);
  const options = { ...rotation, prepareUse };
  const engines = plugins(outlets.emergency, isCompatible, hsms, config.acme, options, external);
  const vault: FullVault<Features> = createVault({
    ...own,
    backend,
    ...(tracing === undefined ? {} : { traceAudit: tracing.audit }),
    engines,
    features(core) {
      external.attach(core);
      return features(core, exports, restoreSources);
    },
    signedTokens: signedTokenVerifier(),
    allowAddresses: new Networks(config.rotation.allowAddresses),
    approvalOutlet: outlets.approval,
    namespacesBelowMax: config.limits.namespacesBelowMax,
    emptyAtFirst: config.emptyAtFirst,
    // Clients of Vault, and their tests, check how a token begins.
    tokenForm: isCompatible ? 'hvs' : 'srt',
    clock,
    log: log.child({ part: 'vault' }),
    metrics,
  });
  gate.keyring.onBarrier((barrier) => {
    if (barrier !== undefined) return;
    vault.forget();
    deliveries.forget();
    external.reset();
  });
  // Adds the operations of plug-ins, which are not in the protocol files.
  await learnOperations(vault.operations.values());
  return {
    vault: tracing?.vault(vault) ?? vault,
    features: vault.features,
    backend,
    engines,
    deliveries,
    external,
    reservation: reserveSealIdentity(store, config.seal.slots),
  };
}
