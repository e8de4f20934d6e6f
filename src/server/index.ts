export { exportedKinds } from '../plugins/features/index.ts';
export { RetainedRoot } from '../seal/index.ts';
export { findBackup } from './backups/find-backup.ts';
export { asOneFile } from './backups/pieces/read-backup.ts';
export { searchSnapshot } from './backups/secret-restore/search-snapshot.ts';
export { takeSecretsBack } from './backups/secret-restore/take-secrets-back.ts';
export { checkedSnapshot } from './backups/snapshots/checked-snapshot.ts';
export { describeSnapshot } from './backups/snapshots/describe-snapshot.ts';
export {
  LiveConfig,
  type NodeConfig,
  type NodeConfigInput,
  parseNodeConfig,
  readNodeConfig,
} from './config/index.ts';
export { removeAbandoned } from './data-directory/remove-abandoned.ts';
export { openForeignKey } from './keys/foreign-key.ts';
export { holdRoot } from './keys/root-holder.ts';
export { engineHsmOf, slotConfigOf } from './keys/slots.ts';
export { type LocalNode, localNode } from './lost-majority/local-node.ts';
export { MemoryKeeper } from './memory/memory-keeper.ts';
export { type RunningNode, startNode } from './node.ts';
export { PlannedRestart, shouldRestart } from './participation/kind-change.ts';
export { plugins } from './plugins.ts';
export { needsSudoAt, policyRuleFor, testedRequest } from './policies/policy-rule-for.ts';
export { policyWarnings } from './policies/policy-warnings.ts';
export { surviveLostConnections } from './process/lost-connections.ts';

/** Loaded on demand, because no node needs it. */
export const loadHsmCheck = () => import('./hsm-check/check-hsm.ts');
