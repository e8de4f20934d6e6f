export { RetainedRoot } from '../seal/index.ts';
export { findBackup } from './backups/find-backup.ts';
export { asOneFile } from './backups/pieces/read-backup.ts';
export {
  LiveConfig,
  type NodeConfig,
  type NodeConfigInput,
  parseNodeConfig,
  readNodeConfig,
} from './config/index.ts';
export { removeAbandoned } from './data-directory/remove-abandoned.ts';
export { tuneHeapGrowth } from './heap-growth.ts';
export { holdRoot } from './keys/root-holder.ts';
export { engineHsmOf, slotConfigOf } from './keys/slots.ts';
export { surviveLostConnections } from './lost-connections.ts';
export { type RunningNode, startNode } from './node.ts';
export { KindChange, shouldRestart } from './participation/kind-change.ts';
export { needsSudoAt, policyRuleFor } from './policy-rule-for.ts';
export { policyWarnings } from './policy-warnings.ts';
export { type LocalNode, localNode } from './recover/local-node.ts';
export { searchSnapshot } from './secrets-back/search-snapshot.ts';
export { takeSecretsBack } from './secrets-back/take-secrets-back.ts';
export { checkedSnapshot } from './snapshots/checked-snapshot.ts';
export { describeSnapshot } from './snapshots/describe-snapshot.ts';
