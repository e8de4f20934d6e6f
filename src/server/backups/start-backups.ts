import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { Seal } from '../../seal/index.ts';
import type { PeerRequest } from '../cluster/peers/peer-request.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import type { Exchange } from '../node/exchange.ts';
import type { Foundation } from '../node/foundation.ts';
import type { BackupJob } from './backup-job.ts';

const LOOK_MS = 1_000;

/** Starts the backup job if this node is configured to make backups. */
export function startBackups(
  foundation: Foundation,
  {
    keyring,
    exchange,
    seal,
  }: { readonly seal: Seal; readonly keyring: KeyringKeeper; readonly exchange: Exchange },
): readonly BackgroundJob[] {
  const { config, identity, participation, clock, log } = foundation;
  const { dataDir, integrity } = config;
  if (config.backups === undefined) return [];
  const options = {
    ...foundation,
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
    callLeader: (request: PeerRequest) => exchange.callLeader(request),
    log: log.child({ part: 'backups' }),
  };
  let job: BackupJob | undefined;
  return [
    new BackgroundJob(foundation, {
      name: 'backups',
      everyMs: LOOK_MS,
      async run(signal) {
        job ??= new (await import('./backup-job.ts')).BackupJob(options);
        await job.check(signal);
      },
    }),
  ];
}
