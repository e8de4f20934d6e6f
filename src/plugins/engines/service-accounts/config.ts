import { invalidRequest } from '../../../lib/index.ts';
import {
  changedFields,
  changeOf,
  defineOperation,
  isOutsideOnlyAfter,
  type Operation,
  revision,
} from '../../../vault/index.ts';
import { mountField } from '../common-fields.ts';
import { type ClusterConfig, configOf, replaceConfig } from './clusters.ts';
import { fields, readableFields } from './config-fields.ts';

const pathTemplate = '{mount}/config';

export function configOperations(): readonly Operation[] {
  const engine = 'serviceaccount';
  return [
    defineOperation({
      name: `${engine}.configure`,
      setting: {},
      summary: "Configures the Kubernetes cluster and the vault's token for it",
      pathTemplate,
      capability: 'update',
      engine,
      request: { mount: mountField, ...changeOf(fields) },
      response: { revision },
      run: {
        kind: 'write',
        async handle(c, request) {
          const before = configOf(c);
          const config = changedFields(fields, request, before);
          check(config);
          const isOutsideOnly = isOutsideOnlyAfter(c, {
            addresses: ['kubernetesHost'],
            request,
            before,
            after: config,
          });
          await replaceConfig(c, { ...config, isOutsideOnly });
          return {};
        },
      },
    }),
    defineOperation({
      name: `${engine}.getConfig`,
      summary: 'Shows the configuration, but never the token',
      pathTemplate,
      capability: 'read',
      engine,
      request: { mount: mountField },
      response: { revision, ...readableFields },
      run: {
        kind: 'read',
        handle(c) {
          const {
            serviceAccountJwt: _,
            isOutsideOnly: _isOutsideOnly,
            ...config
          } = configOf(c) ?? {};
          return config;
        },
      },
    }),
    defineOperation({
      name: `${engine}.deleteConfig`,
      summary: 'Deletes the configuration; existing accounts stay until their leases expire',
      pathTemplate,
      capability: 'delete',
      engine,
      request: { mount: mountField },
      response: { revision },
      run: {
        kind: 'write',
        async handle(c) {
          await replaceConfig(c, undefined);
          return {};
        },
      },
    }),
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
