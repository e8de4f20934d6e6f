import { isRecoveryDue } from '../lost-majority/sole-voter.ts';
import { isSalvaged } from '../records/salvage-mark.ts';
import type { ParticipationOptions } from './voter.ts';

/**
 * Cuts a salvaged node off from Raft and from the feeds of replicas, unless this start recovers it. It can't lead
 * meanwhile, because it has lost its log. It still exchanges reports, which `operator recover` needs.
 */
export async function isolateSalvaged(
  options: ParticipationOptions,
): Promise<ParticipationOptions> {
  const { config, identity, records, log } = options;
  if (!isSalvaged(records)) return options;
  if (identity.kind === 'voter' && (await isRecoveryDue(config.dataDir, records))) return options;
  log.warn({}, 'The state was salvaged, so this node waits for "strongroom operator recover"');
  return { ...options, peerServices: { addService: () => {} }, addressOf: () => undefined };
}
