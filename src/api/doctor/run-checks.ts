import { hasCode, StrongroomError } from '../../lib/index.ts';
import { accessChecks } from './access-checks.ts';
import { alertCheck } from './alert-check.ts';
import { apiCertificateCheck } from './api-certificate-check.ts';
import { backupSealCheck } from './backup-seal-check.ts';
import type { Check, Trouble } from './check.ts';
import { clusterChecks } from './cluster-checks.ts';
import { compromiseCheck } from './compromise-check.ts';
import { dualControlCheck, sharesCheck } from './custodian-checks.ts';
import { overdueCheck } from './deletion-checks.ts';
import { Facts } from './facts.ts';
import { importedWrapCheck } from './imported-wrap-check.ts';
import { kmipCheck, kmipPortsCheck } from './kmip-check.ts';
import { RECONNECT, waitingNodes, whyUnchecked } from './member-advice.ts';
import { pluginCheck } from './plugin-check.ts';
import { recordsCheck } from './records-check.ts';
import { regionChecks } from './region-checks.ts';
import { renewalsCheck } from './renewals-check.ts';
import { restoreChecks } from './restore-checks.ts';
import { AFTER_MANUAL_SEAL } from './seal-advice.ts';
import { sharedEntitiesCheck } from './shared-entities-check.ts';
import type { Source } from './source.ts';
import { storageChecks } from './storage-checks.ts';
import { upgradeCheck } from './upgrade-check.ts';

export const checks: readonly Check[] = [
  ...clusterChecks,
  backupSealCheck,
  ...regionChecks,
  sharesCheck,
  dualControlCheck,
  recordsCheck,
  ...storageChecks,
  overdueCheck,
  ...restoreChecks,
  alertCheck,
  renewalsCheck,
  compromiseCheck,
  kmipCheck,
  kmipPortsCheck,
  pluginCheck,
  upgradeCheck,
  importedWrapCheck,
  sharedEntitiesCheck,
  apiCertificateCheck,
  ...accessChecks,
];

export interface Result extends Pick<Check, 'id' | 'fromDay' | 'about' | 'why'> {
  readonly result: 'ok' | 'advice' | 'trouble' | 'unknown' | 'skipped';
  /** States the result. `about` states the goal, whether or not it is met. */
  readonly title: string;
  readonly troubles: readonly Trouble[];
  readonly notes?: readonly string[];
}

/** Runs the wanted checks that apply to this cluster and namespace. */
export async function runChecks(
  source: Source,
  isWanted: (check: Check) => boolean,
): Promise<readonly Result[]> {
  const facts = new Facts(source);
  const results: Result[] = [];
  const isRoot = source.namespace === '';
  for (const check of checks)
    if (isWanted(check) && (isRoot || check.isOfCluster !== true) && (await applies(check, facts)))
      results.push({
        ...(await resultOf(check, facts)),
        ...(check.notes && { notes: await check.notes(facts) }),
      });
  return results;
}

/** If that is unknown, the checks that need the same facts report why. */
async function applies(check: Check, facts: Facts): Promise<boolean> {
  return (await check.applies?.(facts).catch(() => false)) ?? true;
}

async function resultOf(check: Check, facts: Facts): Promise<Result> {
  const { id, fromDay, about, why } = check;
  const known = { id, fromDay, about, why, title: `Not checked: ${check.subject}` };
  try {
    const troubles = await check.look(facts);
    if (troubles === 'skipped') return { ...known, result: 'skipped', troubles: [] };
    const result =
      check.isAdvice || troubles.every((trouble) => trouble.isAdvice) ? 'advice' : 'trouble';
    if (troubles.length > 0) return { ...known, result, title: check.problem, troubles };
    const unchecked = check.isOfEachNode === true ? await uncheckedNodes(facts) : [];
    if (unchecked.length > 0) return { ...known, result: 'unknown', troubles: unchecked };
    return { ...known, result: 'ok', title: about, troubles };
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    // If only one node cannot be reached, that is a result. If no node can, the command fails.
    if (hasCode(error, 'client.unreachable') && !facts.isReached) throw error;
    const troubles = [{ found: error.message, mend: mendOf(error) }];
    return { ...known, result: 'unknown', troubles };
  }
}

async function uncheckedNodes(facts: Facts): Promise<readonly Trouble[]> {
  const { members } = await facts.query('cluster.status', {});
  const waiting = await waitingNodes(facts);
  return members.flatMap((member) => whyUnchecked(member, waiting) ?? []);
}

function mendOf(error: StrongroomError): string {
  if (hasCode(error, 'auth.permission-denied'))
    return 'use a token that also has this policy: strongroom doctor --show-policy | strongroom policy write doctor -';
  if (hasCode(error, 'client.unreachable'))
    return 'run it from a machine that can reach every node';
  if (hasCode(error, 'barrier.tampered')) return 'repair the damaged records first';
  if (hasCode(error, 'replication.unreachable', 'raft.no-leader')) return RECONNECT;
  if (hasCode(error, 'seal.sealed'))
    return `to see what it waits for: strongroom status. ${AFTER_MANUAL_SEAL}`;
  // A usage error can only concern the address of Prometheus, because no other value comes from the arguments.
  return hasCode(error, 'cli.usage')
    ? 'check the --prometheus URL, such as http://prometheus:9090'
    : 'strongroom status';
}
