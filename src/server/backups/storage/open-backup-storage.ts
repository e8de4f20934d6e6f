import type { NodeConfig } from '../../config/index.ts';
import type { AzureStorageSettings } from './azure-settings.ts';
import type { BackupStorage } from './backup-storage.ts';
import { DirectoryStorage } from './directory-storage.ts';
import type { S3Settings } from './s3-settings.ts';

/** Where backups are stored, with the settings to reach it. */
export type StorageConfig =
  | { readonly kind: 'directory'; readonly path: string }
  | { readonly kind: 's3'; readonly settings: S3Settings }
  | { readonly kind: 'azure'; readonly settings: AzureStorageSettings };

/** The proxy, and the servers that issue access tokens to this machine. */
const VARIABLES =
  /^(?:https_proxy|no_proxy|metadata_server_detection|gce_metadata_host|azure_pod_identity_authority_host|identity_endpoint|identity_header)$/i;

type Backups = NonNullable<NodeConfig['backups']>;

/** Opens the backup storage. Its code is imported on demand, because a node uses one kind at most. */
export async function openBackupStorage(config: StorageConfig): Promise<BackupStorage> {
  switch (config.kind) {
    case 'directory':
      return new DirectoryStorage(config.path);
    case 's3':
      return new (await import('./s3-storage.ts')).S3Storage(config.settings);
    case 'azure':
      return new (await import('./azure-storage.ts')).AzureStorage(config.settings);
  }
}

/** Reads the settings of the backup storage. Called for each backup, because credentials change while a node runs. */
export async function storageConfigOf(
  { to, s3 = {}, gcs = {}, azure = {} }: Pick<Backups, 'to' | 's3' | 'gcs' | 'azure'>,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Promise<StorageConfig> {
  switch (/^(\w+):\/\//.exec(to)?.[1]) {
    case 's3': {
      const { s3Settings } = await import('./s3-settings.ts');
      return { kind: 's3', settings: await s3Settings(to, s3, environment) };
    }
    case 'gs': {
      const { googleStorageSettings } = await import('./google-settings.ts');
      return { kind: 's3', settings: await googleStorageSettings(to, gcs, environment) };
    }
    case 'az': {
      const { azureStorageSettings } = await import('./azure-settings.ts');
      return { kind: 'azure', settings: await azureStorageSettings(to, azure, environment) };
    }
    default:
      return { kind: 'directory', path: to };
  }
}

/** Selects the environment variables that the process which tests a backup needs to reach the storage. */
export function variablesForStores(
  environment: Readonly<Record<string, string | undefined>>,
): Readonly<Record<string, string>> {
  const found = Object.entries(environment).flatMap(([name, value]) =>
    value !== undefined && VARIABLES.test(name) ? [[name, value] as const] : [],
  );
  return Object.fromEntries(found);
}
