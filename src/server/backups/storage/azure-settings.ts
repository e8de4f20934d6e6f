import { type TrustedCa } from '../../../lib/index.ts';
import { type AzureCredentials, azureCredentialsIn } from '../../../outbound/azure/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { readNamedCa } from '../../config/index.ts';
import { folderIn, tokenEndpoint, unusable } from './store-settings.ts';

/** The settings to reach one container. The process that proves a backup gets them through a pipe. */
export interface AzureStorageSettings {
  readonly container: string;
  /** Precedes the names of files, and ends with "/"; empty for the top of the container. */
  readonly prefix: string;
  /** The storage account's URL, without "/" at the end. */
  readonly endpoint: string;
  /** The CA certificates to trust, in PEM. If undefined, Node's own list is used. */
  readonly ca: TrustedCa | undefined;
  readonly credentials: AzureCredentials;
}

export type AzureStorageConfig = NonNullable<NonNullable<NodeConfig['backups']>['azure']>;
type Environment = Readonly<Record<string, string | undefined>>;

const STORE = 'Azure Blob Storage';
const CONTAINER = /^[a-z0-9](?:-?[a-z0-9]){2,62}$/;
/** Variables with the address that issues tokens to this machine, or to an app in App Service. */
const SERVICES = ['AZURE_POD_IDENTITY_AUTHORITY_HOST', 'IDENTITY_ENDPOINT'] as const;
const ACCOUNT = /^[a-z0-9]{3,24}$/;

/**
 * Reads the settings for "az://container/folder" from the configuration, then from the variables of Azure's own tools.
 * The metadata service of a machine is only asked if the configuration or a variable names it.
 *
 * @throws StrongroomError `config.invalid`, `config.unreadable`
 */
export async function azureStorageSettings(
  address: string,
  config: AzureStorageConfig,
  environment: Environment,
): Promise<AzureStorageSettings> {
  const { bucket: container, prefix } = folderIn(address);
  if (!CONTAINER.test(container))
    throw unusable(STORE, 'it names no container: az://CONTAINER/FOLDER');
  const { caFile, identity } = config;
  const isNamed = SERVICES.some((name) => environment[name]);
  const credentials =
    azureCredentialsIn(environment, identity) ??
    (isNamed ? azureCredentialsIn(environment, 'instance') : undefined);
  if (credentials === undefined)
    throw unusable(
      STORE,
      'there are no credentials: set AZURE_TENANT_ID, AZURE_CLIENT_ID and AZURE_CLIENT_SECRET or AZURE_FEDERATED_TOKEN_FILE, or identity: instance on Azure machines',
    );
  return {
    container,
    prefix,
    endpoint: tokenEndpoint(STORE, endpointOf(config, environment)),
    ca: await readNamedCa(caFile, `the CA of ${STORE}`),
    credentials,
  };
}

function endpointOf(config: AzureStorageConfig, environment: Environment): string {
  const configured = config.endpoint || environment['AZURE_STORAGE_SERVICE_ENDPOINT'];
  if (configured) return configured;
  const account = config.account || environment['AZURE_STORAGE_ACCOUNT'] || '';
  if (ACCOUNT.test(account)) return `https://${account}.blob.core.windows.net`;
  throw unusable(STORE, 'it names no storage account: set account or AZURE_STORAGE_ACCOUNT');
}
