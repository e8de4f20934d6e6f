export { exportedKinds } from '../plugins/features/index.ts';
export { RetainedRoot } from '../seal/index.ts';
export { findBackup } from './backups/find-backup.ts';
export { asOneFile } from './backups/incremental/read-backup.ts';
export { checkedSnapshot } from './backups/snapshots/checked-snapshot.ts';
export { describeSnapshot } from './backups/snapshots/describe-snapshot.ts';
export { PlannedRestart, shouldRestart } from './cluster/consensus/kind-change.ts';
export { type LocalNode, localNode } from './cluster/lost-majority/local-node.ts';
export {
  LiveConfig,
  type NodeConfig,
  type NodeConfigInput,
  parseNodeConfig,
  readNodeConfig,
} from './config/index.ts';
export { openForeignKey } from './keys/foreign-key.ts';
export { holdRoot } from './keys/root-holder.ts';
export { engineHsmOf, slotConfigOf } from './keys/slots.ts';
export { removeAbandoned } from './machine/data-directory/remove-abandoned.ts';
export { MemoryKeeper } from './machine/memory/memory-keeper.ts';
export { surviveLostConnections } from './machine/process/lost-connections.ts';
export { type RunningNode, startNode } from './node/start-node.ts';
export { allPlugins, plugins } from './plugins.ts';
export type { SalvageReport } from './salvage/salvage-node.ts';
export { needsSudoAt, policyRuleFor, testedRequest } from './serving/policies/policy-rule-for.ts';
export { policyWarnings } from './serving/policies/policy-warnings.ts';

/** Loaded on demand, because no running node needs them. */
export const loadHsmCheck = () => import('./keys/hsm-check/check-hsm.ts');
export const loadMachineCheck = () => import('./node/check-machine.ts');
export const loadSalvage = () => import('./salvage/salvage-node.ts');
