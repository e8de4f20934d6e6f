import { agentCutOff, agentDiskFull, agentKilled } from './agent.ts';
import { auditSink } from './audit.ts';
import { backupStoreAway, backupsDamaged } from './backups.ts';
import { breakGlass } from './break-glass.ts';
import { certificateExpiry, clockJump, clockSkew, clockStrobe } from './clocks.ts';
import { databaseAway, databaseCutOff } from './database.ts';
import { cutTail, flipBits, replaceDisk, rollBackDisk } from './disk-damage.ts';
import { diskFull, failedSync, slowSync } from './disks.ts';
import type { Fault } from './fault.ts';
import {
  hsmSessionLost,
  hsmSlow,
  hsmTokenRemoved,
  hsmUnreachable,
  hsmWrongPin,
  unsealStorm,
} from './hsm.ts';
import { transferLeadership } from './leadership.ts';
import { leakedLogin, leaver } from './leaks.ts';
import { corrupt, delay, duplicate, loss, reorder, slowLinks } from './links.ts';
import { clientStorm, fillLog, leaseStorm, signatureFlood, snapshotPressure } from './load.ts';
import { loseForGood } from './lost-majority.ts';
import { demote, membershipChurn } from './membership.ts';
import { partition } from './partition.ts';
import { pluginFault, pluginMissing } from './plugins.ts';
import { kill, pause, powerCut } from './processes.ts';
import { switchRegion } from './regions.ts';
import { removeMount } from './remove-mount.ts';
import { rollingRestart, upgrade } from './rolling.ts';
import { rotate, seal } from './seal.ts';

/** All faults. `docs/contributing/chaos-development.md` says how to add one. */
export const faults: readonly Fault[] = [
  kill,
  powerCut,
  pause,
  rollingRestart,
  upgrade,
  partition,
  delay,
  loss,
  duplicate,
  reorder,
  corrupt,
  slowLinks,
  clockJump,
  clockSkew,
  clockStrobe,
  certificateExpiry,
  diskFull,
  failedSync,
  slowSync,
  flipBits,
  cutTail,
  rollBackDisk,
  replaceDisk,
  hsmUnreachable,
  hsmSlow,
  hsmSessionLost,
  hsmTokenRemoved,
  hsmWrongPin,
  unsealStorm,
  auditSink,
  transferLeadership,
  membershipChurn,
  leaseStorm,
  clientStorm,
  signatureFlood,
  fillLog,
  snapshotPressure,
  demote,
  loseForGood,
  switchRegion,
  rotate,
  seal,
  breakGlass,
  backupStoreAway,
  backupsDamaged,
  databaseAway,
  databaseCutOff,
  pluginFault,
  pluginMissing,
  agentKilled,
  agentCutOff,
  agentDiskFull,
  leakedLogin,
  leaver,
  removeMount,
];

const byName = new Map(faults.map((fault) => [fault.name, fault]));

/** @throws Error for an unknown name, which the scenario reader should have rejected. */
export function faultNamed(name: string): Fault {
  const fault = byName.get(name);
  if (fault === undefined) throw new Error(`No fault is called ${name}`);
  return fault;
}
