import { StaleMonitor } from '../../../src/delivery/index.ts';
import { KubernetesApi } from '../../../src/delivery/kubernetes/index.ts';
import { SystemRandom, utf8Bytes, waitingClock } from '../../../src/lib/index.ts';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { kubernetes } from '../../../src/plugins/auth/index.ts';
import type { Plugin } from '../../../src/vault/index.ts';
import { type ApiServer, startApiServer } from '../../harness/kubernetes/api-server.ts';
import { chartNamespace, installChart } from '../../harness/kubernetes/chart.ts';
import { startTlsVault, type TlsVault } from '../../harness/tls-vault.ts';

/** A vault that accepts the service accounts of a cluster. */
export interface VaultInCluster extends AsyncDisposable {
  readonly cluster: ApiServer;
  readonly vault: TlsVault;
  /** Connections for parts of Strongroom in that cluster. */
  readonly ports: {
    readonly api: KubernetesApi;
    readonly vault: { readonly addresses: readonly string[]; readonly ca: string };
    readonly clock: typeof waitingClock;
    readonly stale: StaleMonitor;
    readonly random: SystemRandom;
    readonly log: typeof quietLogger;
  };
  put(path: string, fields: object): Promise<unknown>;
  /** How often the vault has run this operation. */
  count(operation: string): number;
}

/**
 * @param account the service account of the chart whose rights these parts have.
 * @param install installs the chart in the cluster.
 */
export async function startVaultInCluster(
  account: string,
  install: (cluster: ApiServer) => unknown = installChart,
  plugins: readonly Plugin[] = [],
): Promise<VaultInCluster> {
  const [cluster, vault] = await Promise.all([
    startApiServer(),
    startTlsVault([kubernetes(), ...plugins]),
  ]);
  await install(cluster);
  const v = vault.vault;
  // Everything else uses the real time.
  v.clock.nowMs = Date.now();
  const ticking = setInterval(() => v.clock.advance(Date.now() - v.clock.nowMs), 20);
  await v.call('namespace.enableAuth', { path: 'kubernetes', type: 'kubernetes' });
  await v.call('kubernetes.configure', {
    mount: 'kubernetes',
    kubernetesHost: cluster.host,
    kubernetesCaCert: cluster.ca,
    tokenReviewerJwt: cluster.tokenOf(chartNamespace, 'strongroom-reviewer'),
  });
  const policy = 'path "secret/data/shop/*" { capabilities = ["read"] }';
  await v.call('policy.put', { name: 'shop', policy });
  // Logins with the second role expire soon.
  for (const [name, tokenMaxTtlMs] of [
    ['shop', 0],
    ['brief', 2_000],
  ] as const)
    await v.call('kubernetes.putRole', {
      mount: 'kubernetes',
      name,
      boundServiceAccountNames: { items: ['web'] },
      boundServiceAccountNamespaces: { items: ['shop'] },
      tokenPolicies: { items: ['shop'] },
      tokenMaxTtlMs,
    });
  cluster.put('/api/v1/namespaces/shop/serviceaccounts/web', { metadata: {} });
  const token = cluster.tokenOf(chartNamespace, account);
  const api = new KubernetesApi({ host: cluster.host, ca: cluster.ca, token: () => token });
  const stale = new StaleMonitor({ clock: waitingClock, log: quietLogger });
  return {
    cluster,
    vault,
    ports: {
      api,
      vault: { addresses: [`https://${vault.address}`], ca: vault.identity.ca },
      clock: waitingClock,
      stale,
      random: new SystemRandom(),
      log: quietLogger,
    },
    put: (path, fields) =>
      v.call('kv.put', { mount: 'secret', path, data: utf8Bytes(JSON.stringify(fields)) }),
    count: (operation) =>
      v.audit.filter((one) => one.type === 'request' && one.fields['operation'] === operation)
        .length,
    async [Symbol.asyncDispose]() {
      clearInterval(ticking);
      stale[Symbol.dispose]();
      api[Symbol.dispose]();
      await vault[Symbol.asyncDispose]();
      await cluster[Symbol.asyncDispose]();
    },
  };
}
