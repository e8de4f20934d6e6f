import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { Seal } from '../../seal/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { PeerRequest } from '../cluster/peers/peer-request.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import type { BackupJob } from './backup-job.ts';

const LOOK_MS = 1_000;

/** Starts the backup job if this node is configured to make backups. */
export function startBackups(
  parts: Needs<'version' | 'store' | 'records' | 'participation' | 'exchange'>,
  keyring: KeyringKeeper,
  seal: Seal,
): readonly BackgroundJob[] {
  const { config, identity, participation, clock, log } = parts;
  const { dataDir, integrity } = config;
  if (config.backups === undefined) return [];
  const options = {
    ...parts,
    config: config.backups,
    dataDir,
    clusterId: identity.clusterId,
    recordsPerSecondMax: integrity.verifyRecordsPerSecondMax,
    // Stores of clouds refuse a machine whose clock is wrong.
    root: () =>
      participation.position().healthy && clock.errorMs() === 0 ? keyring.root : undefined,
    // The key alone proves nothing, because it stays in memory for an hour after its HSM is gone.
    opensSealWrapped: () =>
      seal.sealWrapState() === 'open' &&
      seal.status().slots.some(({ kind, health }) => kind !== 'shamir' && health === 'ok'),
    callLeader: (request: PeerRequest) => parts.exchange.callLeader(request),
    log: log.child({ part: 'backups' }),
  };
  let job: BackupJob | undefined;
  return [
    new BackgroundJob(parts, {
      name: 'backups',
      everyMs: LOOK_MS,
      async run(signal) {
        job ??= new (await import('./backup-job.ts')).BackupJob(options);
        await job.check(signal);
      },
    }),
  ];
}
