import { homedir } from 'node:os';
import { join } from 'node:path';
import { type TrustedCa } from '../../../lib/index.ts';
import {
  awsCredentials,
  endpointOf as awsEndpointOf,
  hasOwnRole,
} from '../../../outbound/aws/index.ts';
import type { GoogleCredentials } from '../../../outbound/google/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { readNamedCa } from '../../config/index.ts';
import { folderIn, readSetting, unusable } from './store-settings.ts';

/** The settings to reach one bucket. The process that proves a backup gets them through a pipe. */
export interface S3Settings {
  /** "gs": Google Cloud Storage, whose XML API is compatible with S3 except for the credentials. */
  readonly scheme: 's3' | 'gs';
  readonly bucket: string;
  /** Precedes the names of files, and ends with "/"; empty for the top of the bucket. */
  readonly prefix: string;
  /** Scheme, host, port and, if the store has one, a path without its last "/". */
  readonly endpoint: string;
  readonly region: string;
  readonly isPathStyle: boolean;
  /** The CA certificates to trust, in PEM. If undefined, Node's own list is used. */
  readonly ca: TrustedCa | undefined;
  readonly credentials: S3Credentials | GoogleCredentials;
}

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string | undefined;
}

export type S3Config = NonNullable<NonNullable<NodeConfig['backups']>['s3']>;
type Environment = Readonly<Record<string, string | undefined>>;

const BUCKET = /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;

/**
 * Reads the settings for "s3://bucket/folder" from the configuration, then from the variables that all S3 tools use.
 * The metadata service of a machine is only asked if the configuration names it.
 *
 * @throws StrongroomError `config.invalid`, `config.unreadable`
 */
export async function s3Settings(
  address: string,
  config: S3Config,
  environment: Environment,
): Promise<S3Settings> {
  const { bucket, prefix } = folderIn(address);
  if (!BUCKET.test(bucket)) throw invalid('it names no bucket: s3://BUCKET/FOLDER');
  const region =
    config.region ?? environment['AWS_REGION'] ?? environment['AWS_DEFAULT_REGION'] ?? 'us-east-1';
  const configured =
    config.endpoint ?? environment['AWS_ENDPOINT_URL_S3'] ?? environment['AWS_ENDPOINT_URL'];
  const caFile = config.caFile ?? environment['AWS_CA_BUNDLE'];
  return {
    scheme: 's3',
    bucket,
    prefix,
    endpoint: endpointOf(
      configured ??
        awsEndpointOf('s3', region, environment)?.url ??
        `https://s3.${region}.amazonaws.com`,
    ),
    region,
    // A wildcard certificate does not match a bucket name with dots.
    isPathStyle: config.pathStyle ?? (configured !== undefined || bucket.includes('.')),
    ca: await readNamedCa(caFile, 'the CA of the S3 store'),
    credentials: await credentialsOf(config, environment),
  };
}

function endpointOf(endpoint: string): string {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  const isPlain = url?.search === '' && url.hash === '' && url.username === '';
  if (url !== undefined && isPlain && /^https?:$/.test(url.protocol))
    return `${url.origin}${url.pathname.replace(/\/+$/, '')}`;
  // The endpoint is left out of the message, because it may contain a password.
  throw invalid('its endpoint is not of the form https://HOST:PORT/PATH');
}

/**
 * Reads the configured file, else the variables, else the role of the machine, pod or container, else the file that the
 * variables name, or the default file.
 */
async function credentialsOf(config: S3Config, environment: Environment): Promise<S3Credentials> {
  const {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
    AWS_SHARED_CREDENTIALS_FILE: sharedFile = join(homedir(), '.aws', 'credentials'),
    AWS_PROFILE: profile = 'default',
  } = environment;
  if (config.credentialsFile === undefined && accessKeyId && secretAccessKey) {
    return { accessKeyId, secretAccessKey, sessionToken };
  }
  const source = config.identity === 'instance' ? 'Ec2InstanceMetadata' : undefined;
  if (config.credentialsFile === undefined && (source !== undefined || hasOwnRole(environment))) {
    const { accessKey, secretKey, sessionToken: token } = await awsCredentials(environment, source);
    return { accessKeyId: accessKey, secretAccessKey: secretKey, sessionToken: token };
  }
  const file = config.credentialsFile ?? sharedFile;
  const text = await readSetting(file, 'the credentials of the S3 store', 'secret');
  const found = section(text, config.profile ?? profile);
  const [id, secret] = [found.get('aws_access_key_id'), found.get('aws_secret_access_key')];
  if (id !== undefined && secret !== undefined) {
    const token = found.get('aws_session_token');
    return { accessKeyId: id, secretAccessKey: secret, sessionToken: token };
  }
  throw invalid(
    `${file} has no aws_access_key_id and aws_secret_access_key under [${config.profile ?? profile}]`,
  );
}

/** The values in one section. Lines before the first heading count, too, because a single key often has none. */
function section(text: string, wanted: string): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  let heading = wanted;
  for (const line of text.split('\n')) {
    const name = /^\s*\[\s*(.*?)\s*\]\s*$/.exec(line)?.[1];
    if (name !== undefined) heading = name;
    const [, key, value] = /^\s*([A-Za-z_]+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (heading !== wanted || key === undefined || value === undefined || value === '') continue;
    found.set(key.toLowerCase(), value);
  }
  return found;
}

function invalid(why: string) {
  return unusable('the S3 store', why);
}
