/**
 * No ceremony may destroy the last way to open the latest backup. So a verified backup must have the present seal before
 * keys are destroyed, and after a change that makes people destroy shares or give a device away.
 *
 * The leader decides that by revisions, so no clock takes part. If the cluster gives no answer, as during a restore,
 * the ceremony stops and can be resumed.
 */
import { ANY_CODE, rethrowUnless, StrongroomError, sleep } from '../../lib/index.ts';
import type { CeremonyDeps } from './work.ts';

const POLL_MS = 1_000;
/** How long to wait while no backup is running. The cluster begins one by itself within this time. */
const IDLE_MS_MAX = 300_000;
const WAIT_MS_MAX = 3_600_000;
const NO_BACKUPS =
  'no node takes backups any more, and the last one needs the previous keys or shares';

type Deps = Pick<CeremonyDeps, 'environment' | 'table' | 'clock'> & {
  readonly token: string | undefined;
};

/**
 * Has the cluster take a backup, unless it has never taken one, or the present seal opens the latest.
 * @returns an exception for the transcript, if backups were turned off and the participants accept that.
 * @throws StrongroomError `ceremony.stopped`
 */
export async function secureBackup(
  deps: Deps,
): Promise<{ readonly what: string; readonly reason: string } | undefined> {
  const { table } = deps;
  const seal = await sealInBackup(deps);
  if (seal === 'no-backup') return undefined;
  const before = await statusOf(deps, { trySeal: seal === 'present' });
  const isOpen = ['opened', 'untried'].includes(before?.sealTrial?.result ?? '');
  if (seal === 'present' && (isOpen || before === undefined)) return undefined;
  table.report([['Backup', 'waiting for a new one that has the present keys and shares']]);
  if (!(await takeBackup(deps, before?.last?.endedAtMs ?? 0))) {
    const reason = before?.isConfigured === false ? await table.excuse(NO_BACKUPS) : undefined;
    if (reason === undefined) throw stopped('no new one was verified in time');
    return { what: NO_BACKUPS, reason };
  }
  const after = await statusOf(deps, { trySeal: true });
  // "unreadable" is accepted, because the node that has just read the backup back may have a directory of its own.
  if (after?.sealTrial?.result === 'closed' || after?.sealTrial?.result === 'previous-key')
    throw stopped(after.sealTrial.reason);
  table.report([['Backup', `${after?.proved?.name ?? 'a new one'} is verified`]]);
  return undefined;
}

/**
 * Ends a ceremony with a backup of its new keys. A failure only warns, because the previous keys still open the latest
 * backup, and the cluster tries again by itself.
 */
export async function renewBackup(deps: Deps): Promise<void> {
  try {
    const status = await statusOf(deps, { trySeal: false });
    if (status?.isConfigured !== true || status.lacksKeys !== true) return;
    deps.table.report([['Backup', 'waiting for a new one that has the new keys']]);
    if (await takeBackup(deps, status.last?.endedAtMs ?? 0)) return;
  } catch (error) {
    // The warning below covers every reason.
    rethrowUnless(error, ANY_CODE);
  }
  deps.table.report([['Warning', 'No backup has the new keys yet: strongroom operator backup']]);
}

/** Without the right to request a backup, this waits for the cluster's own. @returns false if no node takes one. */
async function takeBackup(deps: Deps, previousEndMs: number): Promise<boolean> {
  const { environment, token, clock } = deps;
  const request = await environment.call('cluster.makeBackup', {}, token).catch(unlessRefused);
  const startedAtMs = clock.monotonicMs();
  let busyAtMs = startedAtMs;
  while (clock.monotonicMs() - busyAtMs < IDLE_MS_MAX) {
    if (busyAtMs - startedAtMs > WAIT_MS_MAX) throw stopped('the new one takes over an hour');
    const seal = await sealInBackup(deps);
    const status = await statusOf(deps, { trySeal: false });
    if (status === undefined && seal === 'present') return true;
    if (status?.makingNode) busyAtMs = clock.monotonicMs();
    const last = status?.last;
    if (last?.result && last.endedAtMs !== previousEndMs) {
      const isRequested = request === undefined || last.attempt >= request.attempt;
      if (last.result !== 'proved' && isRequested) throw stopped(last.reason);
      if (last.result === 'proved' && seal === 'present') return true;
    }
    await sleep(clock, POLL_MS);
  }
  return false;
}

async function sealInBackup({ environment }: Deps): Promise<string> {
  return (await environment.call('recovery.begin', {})).sealInBackup;
}

function statusOf({ environment, token }: Deps, { trySeal }: { readonly trySeal: boolean }) {
  return environment.call('cluster.backups', { trySeal }, token).catch(unlessRefused);
}

/** The ceremony's token may have no rights for backups. */
function unlessRefused(error: unknown): undefined {
  rethrowUnless(error, ['auth.permission-denied', 'cluster.change-refused']);
  return undefined;
}

function stopped(why: string): StrongroomError {
  return new StrongroomError(
    'ceremony.stopped',
    `Cannot continue without a backup that the present keys open: ${why}. Keep all previous keys and shares, and resume the ceremony once "strongroom operator backup" succeeds`,
  );
}
