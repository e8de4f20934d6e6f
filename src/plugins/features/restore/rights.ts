import { StrongroomError } from '../../../lib/index.ts';
import { CallerRights, type ProcedureContext } from '../../../vault/index.ts';
import type { RestoreJob } from './restore-job.ts';

/** Stands in for having the file. It takes `sudo`, because an old state holds what a new snapshot no longer has. */
export function requireStoredSources(c: ProcedureContext): void {
  new CallerRights(c).demand('sys/storage/raft/snapshot', 'read', true);
}

/** Records other than secrets have no path of their own, so the caller needs the rights to all paths below theirs. */
export async function requireFullRights(job: RestoreJob, path: string): Promise<void> {
  if (await job.rights.mayAllBelow(`${path}/`, ['read', 'update'])) return;
  throw denied(`this token needs "read" and "update" on everything in "${path}/", without limits`);
}

/** Policies name paths, so a copy at another path could otherwise escape a rule. */
export async function requireNoGain(job: RestoreJob, from: string, to: string): Promise<void> {
  if (from === to || !(await job.rights.gainsAt(`${from}/`, `${to}/`))) return;
  throw denied(`this token would have rights in "${to}/" that it lacks in "${from}/"`);
}

export function denied(why: string): StrongroomError {
  return new StrongroomError('auth.permission-denied', `Cannot restore: ${why}`);
}
