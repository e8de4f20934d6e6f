import type { VaultHttpOptions } from '../../../client/vault-http/index.ts';
import type { Clock, Random } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { StaleMonitor } from '../../index.ts';
import { AccountSessions } from '../accounts/account-sessions.ts';
import { serviceAccountToken } from '../accounts/service-account-token.ts';
import type { KubernetesApi } from '../api/kubernetes-api.ts';
import { keyOf } from '../api/kubernetes-object.ts';
import { ObjectWatch } from '../api/object-watch.ts';
import { type ClusterSecret, OURS, SecretSync } from './secret-sync.ts';
import { SYNCED_SECRETS, type SyncedSecret } from './synced-secret.ts';
import { Workloads } from './workloads.ts';

export interface ControllerPorts {
  readonly api: KubernetesApi;
  readonly vault: VaultHttpOptions;
  /** Audience of the service accounts' tokens; "" for the API server itself. */
  readonly audience: string;
  readonly stale: StaleMonitor;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Keeps Secrets of the cluster in sync with the vault until the signal fires. */
export async function runController(ports: ControllerPorts, signal: AbortSignal): Promise<void> {
  const { api, audience, log } = ports;
  await using sessions = new AccountSessions(
    (login) => serviceAccountToken(api, { ...login, audience }),
    ports,
  );
  const workloads = new Workloads({ ...ports, signal });
  const syncs = new Map<string, SecretSync>();
  const onFailure = ({ message }: Error) => log.warn({ error: message }, 'The watch has ended');
  const targets = new ObjectWatch<ClusterSecret>(
    { path: '/api/v1/secrets', labelSelector: Object.entries(OURS).flat().join('=') },
    { ...ports, onFailure },
    (secret) => {
      for (const sync of syncs.values()) if (sync.target === keyOf(secret)) sync.check();
    },
  );
  const syncedSecrets = new ObjectWatch<SyncedSecret>(
    { path: SYNCED_SECRETS },
    { ...ports, onFailure },
    (object, isGone) => {
      const key = keyOf(object);
      const known = syncs.get(key);
      // Only the status has changed, which this controller writes itself.
      if (!isGone && known?.isFor(object) === true) return;
      known?.close();
      syncs.delete(key);
      if (isGone || object.metadata.deletionTimestamp !== undefined) return;
      const targetAt = (namespace: string, name: string) =>
        targets.objects.get(`${namespace}/${name}`);
      syncs.set(key, new SecretSync(object, { ...ports, sessions, workloads, targetAt }));
    },
  );
  await Promise.all([targets.run(signal), syncedSecrets.run(signal)]);
  for (const sync of syncs.values()) sync.close();
}
