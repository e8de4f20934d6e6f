import type { ClusterParts } from '../cluster/needs.ts';
import { isCaKeyLost } from '../cluster/records/ca-key.ts';
import { RESTORING_RECORD } from '../cluster/records/system-records.ts';
import type { KeyringKeeper } from './keyring-keeper.ts';

/**
 * Reports in log and metrics when the CA's key is lost, because nobody else would notice before certificates expire.
 * @returns a function that checks once, and has to be called repeatedly.
 */
export function caKeyWatch(
  { records, log, metrics }: Pick<ClusterParts, 'records' | 'log' | 'metrics'>,
  keyring: KeyringKeeper,
): () => void {
  const lost = metrics.gauge({
    name: 'strongroom_ca_key_lost',
    help: "1 if the private key of the cluster's CA cannot be decrypted, so that no node can join and certificates are not renewed.",
  });
  let isLost = false;
  return () => {
    const barrier = keyring.barrier();
    // While the node is sealed, or has half of another state, the key cannot be checked.
    if (barrier === undefined || records.get(RESTORING_RECORD) !== undefined) return;
    const wasLost = isLost;
    isLost = isCaKeyLost(records, barrier);
    lost.set(isLost ? 1 : 0);
    if (isLost && !wasLost) {
      log.error(
        {},
        'The key of the cluster CA cannot be decrypted, or does not match its certificate: no node can join, and certificates will expire; run strongroom operator rotate ca',
      );
    }
  };
}
