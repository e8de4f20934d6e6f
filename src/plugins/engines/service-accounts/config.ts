import { invalidRequest } from '../../../lib/index.ts';
import { type Operation } from '../../../vault/index.ts';
import { type ClusterConfig, clusterConfig, retireCluster } from './clusters.ts';

export function configOperations(): readonly Operation[] {
  return [
    clusterConfig.configure({
      name: 'configure',
      summary: "Configures the Kubernetes cluster and the vault's token for it",
      reach: { addresses: ['kubernetesHost'] },
      async checked(config, { c }) {
        check(config);
        await retireCluster(c, config);
        return config;
      },
    }),
    clusterConfig.show('Shows the configuration, but never the token'),
    clusterConfig.remove(
      'Deletes the configuration; existing accounts stay until their leases expire',
      retireCluster,
    ),
  ];
}

/** @throws StrongroomError `request.invalid` */
function check({
  kubernetesHost,
  kubernetesCaCert,
  disableLocalCaJwt,
  serviceAccountJwt,
}: ClusterConfig): void {
  if (disableLocalCaJwt && kubernetesCaCert === '')
    throw invalidRequest('kubernetes_ca_cert must be given when disable_local_ca_jwt is true');
  if (disableLocalCaJwt && serviceAccountJwt === '')
    throw invalidRequest('service_account_jwt must be given when disable_local_ca_jwt is true');
  if (kubernetesCaCert !== '' && !/^\s*-----BEGIN CERTIFICATE-----/.test(kubernetesCaCert))
    throw invalidRequest('kubernetes_ca_cert must be a certificate in PEM');
  const isAddress = URL.canParse(kubernetesHost) && new URL(kubernetesHost).protocol === 'https:';
  if (kubernetesHost !== '' && !isAddress)
    throw invalidRequest('kubernetes_host must be a URL that starts with https://');
}
