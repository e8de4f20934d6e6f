import type { IncomingMessage } from 'node:http';

/** Status codes of a store that is busy or restarts. */
const PASSING = new Set([408, 429, 500, 502, 503, 504]);
/** Error codes of a busy store, needed because some answer 200 first and report a failure at the end. */
const PASSING_CODES = new Set([
  'InternalError',
  'OperationAborted',
  'RequestTimeout',
  'ServerBusy',
  'ServiceUnavailable',
  'SlowDown',
]);

/** AWS error codes for a request to the wrong region. */
const WRONG_REGION = new Set([
  'AuthorizationHeaderMalformed',
  'IllegalLocationConstraintException',
  'PermanentRedirect',
]);
/** The path of the error code in a response. */
export const CODE = 'Error/Code';

/** An error answer of the store. The store's own message is left out, because it names keys and buckets. */
export class Refused extends Error {
  readonly status: number;
  /** The error code of the store, such as "NoSuchUpload"; empty if it sent none. */
  readonly code: string;
  readonly why: string;

  /**
   * @param store such as "the S3 store".
   * @param texts the texts of the response by their paths.
   */
  constructor(
    store: string,
    { statusCode = 0, headers }: IncomingMessage,
    texts: ReadonlyMap<string, readonly string[]> = new Map(),
  ) {
    super('refused');
    this.status = statusCode;
    // Azure also answers requests without a body, such as HEAD, with its code.
    const code = texts.get(CODE)?.[0] ?? String(headers['x-ms-error-code'] ?? '');
    this.code = /^[A-Za-z]{1,60}$/.test(code) ? code : '';
    const region = String(headers['x-amz-bucket-region'] ?? texts.get('Error/Region')?.[0] ?? '');
    const isInOtherRegion = (statusCode >= 300 && statusCode < 400) || WRONG_REGION.has(this.code);
    this.why =
      reasons[this.code] ??
      (isInOtherRegion && region !== ''
        ? `the bucket is in the region ${region.replace(/[^a-z0-9-]/g, '').slice(0, 60)}: set s3.region`
        : `${store} ${refusals[this.code] ?? 'refuses the request'} (${[statusCode, this.code].filter(Boolean).join(' ')})`);
  }

  /** Whether the same request may succeed in a moment. */
  get isRetryable(): boolean {
    return PASSING.has(this.status) || PASSING_CODES.has(this.code);
  }
}

const reasons: Readonly<Record<string, string>> = {
  ExpiredToken: 'the credentials for the S3 store have expired',
  NoSuchBucket: 'there is no such bucket',
  ContainerNotFound: 'there is no such container',
  NoSuchKey: 'it was not found',
  BlobNotFound: 'it was not found',
  RequestTimeTooSkewed: 'the clocks of this machine and of the S3 store differ too much',
  XMinioStorageFull: 'the backup storage is full',
  QuotaExceeded: 'the backup storage is full',
  EntityTooLarge: 'the file is too large for the backup storage',
  RequestBodyTooLarge: 'the file is too large for the backup storage',
  BlobImmutableDueToPolicy: 'a retention policy of the container protects it',
};

const CREDENTIALS = 'refuses the credentials';
const RIGHTS = 'denies access to these credentials';
const refusals: Readonly<Record<string, string>> = {
  SignatureDoesNotMatch: CREDENTIALS,
  InvalidAccessKeyId: CREDENTIALS,
  AuthenticationRequired: CREDENTIALS,
  AuthenticationFailed: CREDENTIALS,
  InvalidAuthenticationInfo: CREDENTIALS,
  AccessDenied: RIGHTS,
  AuthorizationPermissionMismatch: RIGHTS,
  AuthorizationFailure: 'does not accept requests from this network, or does not allow them',
  ServiceUnavailable: 'is busy, or has no space left',
  ServerBusy: 'is busy',
};
