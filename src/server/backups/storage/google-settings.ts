import { hasCode } from '../../../lib/index.ts';
import { type GoogleCredentials, googleCredentialsIn } from '../../../outbound/google/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { readNamedCa } from '../../config/index.ts';
import type { S3Settings } from './s3-settings.ts';
import { folderIn, readSetting, tokenEndpoint, unusable } from './store-settings.ts';

export type GoogleStorageConfig = NonNullable<NonNullable<NodeConfig['backups']>['gcs']>;
type Environment = Readonly<Record<string, string | undefined>>;

const STORE = 'Google Cloud Storage';
/** Matches the name of a Google bucket. Names with dots can be longer than others. */
const BUCKET = /^[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]$/;

/**
 * Reads the settings for "gs://bucket/folder" from the configuration, then from the variables of Google's own tools. The
 * metadata server of a machine is only asked if the configuration or `GCE_METADATA_HOST` names it.
 *
 * @throws StrongroomError `config.invalid`, `config.unreadable`
 */
export async function googleStorageSettings(
  address: string,
  config: GoogleStorageConfig,
  environment: Environment,
): Promise<S3Settings> {
  const { bucket, prefix } = folderIn(address);
  if (!BUCKET.test(bucket)) throw unusable(STORE, 'it names no bucket: gs://BUCKET/FOLDER');
  const endpoint =
    config.endpoint ||
    environment['CLOUDSDK_API_ENDPOINT_OVERRIDES_STORAGE'] ||
    'https://storage.googleapis.com';
  const { caFile } = config;
  return {
    scheme: 'gs',
    bucket,
    prefix,
    endpoint: tokenEndpoint(STORE, endpoint),
    region: '',
    isPathStyle: true,
    ca: await readNamedCa(caFile, `the CA of ${STORE}`),
    credentials: await credentialsOf(config, environment),
  };
}

async function credentialsOf(
  { identity, credentialsFile }: GoogleStorageConfig,
  environment: Environment,
): Promise<GoogleCredentials> {
  if (identity === 'instance') return { kind: 'instance' };
  const file = credentialsFile || environment['GOOGLE_APPLICATION_CREDENTIALS'] || '';
  if (file === '' && environment['GCE_METADATA_HOST']) return { kind: 'instance' };
  if (file === '')
    throw unusable(
      STORE,
      'there are no credentials: set credentialsFile or GOOGLE_APPLICATION_CREDENTIALS, or identity: instance on Google Cloud machines',
    );
  const what = `the credentials for ${STORE}`;
  try {
    const found = googleCredentialsIn(await readSetting(file, what));
    // The file of a federated identity has no secret, and is often readable for everybody.
    if (found.kind === 'key') await readSetting(file, what, 'secret');
    return found;
  } catch (error) {
    if (hasCode(error, 'request.invalid')) throw unusable(STORE, error.message);
    throw error;
  }
}
