import { arnText, readArn } from '../../formats/principals/index.ts';
import { type Clock, hasCode, hex, StrongroomError, sha256 } from '../../lib/index.ts';
import {
  type AwsEndpoint,
  AwsError,
  awsCredentials,
  callJsonService,
  endpointOf,
} from '../../outbound/aws/index.ts';
import { anywhere } from '../../outbound/reach/index.ts';
import {
  type Environment,
  type Identity,
  type KmsKey,
  kmsFailure,
  noCredentials,
} from './kms-key.ts';

/** How a node reaches a key in AWS KMS. */
export interface AwsKmsSettings {
  readonly kind: 'awskms';
  /** The key's ARN, its id, or an alias such as "alias/strongroom". */
  readonly key: string;
  readonly region?: string | undefined;
  /** The address of KMS. Default: AWS's own address in the region. */
  readonly endpoint?: string | undefined;
  readonly identity?: Identity | undefined;
}

/** The name of the encryption context, which appears in CloudTrail. */
const CONTEXT = 'strongroom-envelope';
const SERVICE = 'AWS KMS';
const MISSING = /^(?:NotFound|Disabled|KMSInvalidState|KeyUnavailable|InvalidKeyUsage|InvalidArn)/;
const DENIED =
  /^(?:AccessDenied|UnrecognizedClient|InvalidClientToken|ExpiredToken|InvalidSign|Incomplete|Missing|OptInRequired|NotAuthorized)/;

/** Opens a key in AWS KMS. @throws StrongroomError `config.invalid` if no region is named. */
export function awsKmsKey(
  settings: AwsKmsSettings,
  environment: Environment,
  clock: Clock,
): KmsKey {
  const endpoint = endpointFor(settings, environment);
  const KeyId = inRegion(settings.key, endpoint);
  const source = settings.identity === 'instance' ? 'Ec2InstanceMetadata' : undefined;
  const call = async (action: string, fields: object, context: Uint8Array, signal: AbortSignal) => {
    const credentials = await awsCredentials(environment, source).catch((cause: unknown) => {
      throw hasCode(cause, 'cli.usage')
        ? noCredentials(SERVICE, 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY', cause)
        : kmsFailure('hsm.unavailable', SERVICE, 'no credentials', cause);
    });
    // Only the seal of another vault has no context.
    const bound = context.length > 0 && { EncryptionContext: { [CONTEXT]: hex(sha256(context)) } };
    const requested = { ...fields, ...bound };
    try {
      return await callJsonService('kms', action, requested, {
        reach: anywhere,
        endpoint,
        credentials,
        signal,
        clock,
      });
    } catch (error) {
      throw error instanceof AwsError ? failureOf(error) : error;
    }
  };
  return {
    hasVersions: false,
    async wrap(secret, context, signal) {
      const fields = { KeyId, Plaintext: base64(secret) };
      const response = await call('Encrypt', fields, context, signal);
      return { key: textOf(response['KeyId']), wrapped: bytesOf(response['CiphertextBlob']) };
    },
    async unwrap(_, wrapped, context, signal) {
      const fields = { KeyId, CiphertextBlob: base64(wrapped) };
      const response = await call('Decrypt', fields, context, signal);
      return { key: textOf(response['KeyId']), secret: bytesOf(response['Plaintext']) };
    },
  };
}

function endpointFor(
  { key, region, endpoint }: AwsKmsSettings,
  environment: Environment,
): AwsEndpoint {
  const named =
    region ??
    readArn(key)?.region ??
    (environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION'] || '');
  const own = endpointOf('kms', named, environment);
  const url = endpoint ?? environment['AWS_ENDPOINT_URL_KMS'] ?? environment['AWS_ENDPOINT_URL'];
  if (own !== undefined) return url === undefined ? own : { ...own, url };
  throw new StrongroomError(
    'config.invalid',
    'Cannot reach AWS KMS: name the region of the key in the seal slot, such as "eu-central-1"',
  );
}

/** Rewrites a key's ARN to the node's region, so that a node uses its local copy of a multi-region key. */
function inRegion(key: string, { region }: AwsEndpoint): string {
  const arn = readArn(key);
  return arn?.resource.startsWith('key/mrk-') ? arnText({ ...arn, region }) : key;
}

function failureOf(error: AwsError): StrongroomError {
  const { code, status, isRefusal } = error;
  const reason = code || (status === 0 ? error.message : `status ${status}`);
  if (!isRefusal) return kmsFailure('hsm.unavailable', SERVICE, reason);
  if (code.startsWith('IncorrectKey'))
    return kmsFailure('hsm.key-mismatch', SERVICE, `${reason}: was its alias moved?`);
  if (MISSING.test(code)) return kmsFailure('hsm.key-missing', SERVICE, reason);
  if (status === 403 || DENIED.test(code)) return kmsFailure('hsm.access-denied', SERVICE, reason);
  return kmsFailure('hsm.data-refused', SERVICE, reason);
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');
const bytesOf = (value: unknown): Uint8Array => Buffer.from(textOf(value), 'base64');
