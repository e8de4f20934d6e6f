import { principalOf } from '../../../../formats/principals/index.ts';
import { hasCode } from '../../../../lib/index.ts';
import {
  type AwsCallOptions,
  type AwsCredentials,
  AwsError,
  assumeRole,
  CREDENTIAL_SOURCES,
  callJsonService,
  endpointOf,
  nodeCredentials,
} from '../../../../outbound/aws/index.ts';
import { StoreFailure } from '../store-requests.ts';
import type { Connection, StoreDeps, StoreKind } from '../sync-store.ts';

/** Credentials of a role or of the node last at least 15 minutes. */
const CREDENTIALS_MS = 5 * 60_000;

/** The connection settings of AWS Secrets Manager and Parameter Store. */
export const awsFields = {
  fields: [
    'accessKeyId',
    'secretAccessKey',
    'credentialSource',
    'roleArn',
    'externalId',
    'stsEndpoint',
    'region',
    'kmsKeyId',
  ],
  location: ['region', 'kmsKeyId'],
  account: ['accessKeyId', 'credentialSource', 'roleArn', 'stsEndpoint'],
  usesNode: ({ accessKeyId }) => (accessKeyId === '' ? 'aws' : undefined),
} as const satisfies Partial<StoreKind>;

export function faultOfAws(connection: Connection): string | undefined {
  const { accessKeyId, secretAccessKey, credentialSource, roleArn, region } = connection;
  if ((accessKeyId === '') !== (secretAccessKey === ''))
    return 'access_key_id and secret_access_key must be set together';
  if (credentialSource !== '' && (accessKeyId !== '' || sourceOf(connection) === undefined))
    return `credential_source must be one of ${CREDENTIAL_SOURCES.join(', ')}, without an access key`;
  if (roleArn !== '' && principalOf(roleArn)?.kind !== 'role')
    return 'role_arn must be an ARN such as "arn:aws:iam::123456789012:role/copies"';
  if (roleArn === '' && connection.externalId !== '') return 'external_id needs role_arn';
  return endpointOf('ssm', region) === undefined ? 'region is missing or unknown' : undefined;
}

export function awsAddress(
  service: 'secretsmanager' | 'ssm',
  { endpoint, region }: Connection,
): string {
  return endpoint === '' ? (endpointOf(service, region)?.url ?? '') : `${endpoint}/`;
}

/** @returns undefined if AWS refuses the request with one of the `absent` codes. @throws StoreFailure */
type AwsCall = (
  action: string,
  fields: Readonly<Record<string, unknown>>,
  absent?: readonly string[],
) => Promise<Readonly<Record<string, unknown>> | undefined>;

/** AWS error codes that concern a single value or name. */
const OF_COPY = /^(?:Validation|Invalid|LimitExceeded|Parameter|Hierarchy|Malformed|Encryption)/;

export function awsStoreClient(
  service: 'secretsmanager' | 'ssm',
  connection: Connection,
  deps: StoreDeps,
): AwsCall {
  const { reach, signal, clock } = deps;
  const endpoint = { url: awsAddress(service, connection), region: connection.region };
  let cached: { readonly credentials: AwsCredentials; readonly untilMs: number } | undefined;
  return async (action, fields, absent = []) => {
    try {
      const nowMs = clock.monotonicMs();
      if (cached === undefined || cached.untilMs <= nowMs)
        cached = {
          credentials: await credentialsOf(connection, deps),
          untilMs: nowMs + CREDENTIALS_MS,
        };
      const { credentials } = cached;
      const callOptions: AwsCallOptions = {
        credentials,
        endpoint,
        reach,
        signal,
        clock,
        retries: 0,
      };
      return await callJsonService(service, action, fields, callOptions);
    } catch (error) {
      if (hasCode(error, 'namespace.over-limit', 'request.invalid'))
        throw new StoreFailure('refused', error.message);
      if (!(error instanceof AwsError)) throw error;
      const { code, status, isRefusal, message } = error;
      if (absent.includes(code)) return undefined;
      const isOfCopy = OF_COPY.test(code);
      if (!isOfCopy) cached = undefined;
      if (isRefusal) throw new StoreFailure('refused', message, { isOfCopy });
      throw new StoreFailure(status > 0 && status < 500 ? 'busy' : 'unavailable', message);
    }
  };
}

/** @throws AwsError, StoreFailure */
async function credentialsOf(
  connection: Connection,
  { issuers: reach, signal, clock }: StoreDeps,
): Promise<AwsCredentials> {
  const {
    accessKeyId,
    secretAccessKey,
    roleArn: role,
    externalId,
    stsEndpoint,
    region,
  } = connection;
  const credentials =
    accessKeyId !== ''
      ? { accessKey: accessKeyId, secretKey: secretAccessKey }
      : await nodeCredentials(reach, process.env, sourceOf(connection)).catch(() => {
          throw new StoreFailure(
            'refused',
            'This node has no credentials for AWS: run it with a role, or set access_key_id and secret_access_key',
          );
        });
  if (role === '') return credentials;
  const endpoint = { url: stsEndpoint || (endpointOf('sts', region)?.url ?? ''), region };
  return await assumeRole(
    { role, externalId, session: 'strongroom-sync' },
    { credentials, endpoint, reach, signal, clock, retries: 0 },
  );
}

function sourceOf({ credentialSource }: Connection) {
  return CREDENTIAL_SOURCES.find((source) => source === credentialSource);
}

/** The tag that marks copies. */
export const MARK = 'strongroom-copy';

export interface Tag {
  readonly Key: string;
  readonly Value: string;
}

export function tagsOf(mark: string, tags: Readonly<Record<string, string>>): readonly Tag[] {
  return Object.entries({ ...tags, [MARK]: mark }).map(([Key, Value]) => ({ Key, Value }));
}

export function markIn(tags: unknown): string | undefined {
  return (tags as readonly Tag[] | undefined)?.find(({ Key }) => Key === MARK)?.Value;
}
