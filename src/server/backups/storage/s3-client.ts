import { systemClock } from '../../../lib/index.ts';
import { sha256, signedHeaders } from '../../../outbound/aws/index.ts';
import { anywhere } from '../../../outbound/reach/index.ts';
import type { S3Settings } from './s3-settings.ts';
import { encodedPath, type SentRequest, StoreClient, type StoreRequest } from './store-client.ts';

const GOOGLE_SCOPES = ['https://www.googleapis.com/auth/devstorage.read_write'];

/**
 * Sends requests to one bucket with the credentials in the settings only: signed (AWS Signature Version 4), or with an
 * access token of Google.
 */
export class S3Client extends StoreClient {
  /** The store's name in errors, such as "the S3 store". */
  readonly store: string;
  /** The metadata header that names the multipart upload which created a file. */
  readonly markHeader: string;

  constructor(settings: S3Settings) {
    const isGoogle = settings.scheme === 'gs';
    const store = isGoogle ? 'Google Cloud Storage' : 'the S3 store';
    super({
      store,
      ca: settings.ca,
      prepare: (request, headers) => prepared(settings, request, headers),
    });
    this.store = store;
    this.markHeader = isGoogle ? 'x-goog-meta-upload' : 'x-amz-meta-upload';
  }
}

async function prepared(
  { endpoint, bucket, region, isPathStyle, credentials }: S3Settings,
  request: StoreRequest,
  described: Readonly<Record<string, string>>,
): Promise<SentRequest> {
  const url = new URL(endpoint);
  const host = isPathStyle ? url.host : `${bucket}.${url.host}`;
  const base = `${url.pathname.replace(/\/$/, '')}${isPathStyle ? `/${bucket}` : ''}`;
  const path = encodedPath(base, request);
  const origin = new URL(`${url.protocol}//${host}`);
  if ('kind' in credentials) {
    // Imported on demand, because other stores don't need it.
    const { googleToken } = await import('../../../outbound/google/index.ts');
    const { token } = await googleToken(credentials, GOOGLE_SCOPES, {
      reach: anywhere,
      isForNode: true,
      nowMs: systemClock.wallMs(),
    });
    return { origin, path, headers: { ...described, authorization: `Bearer ${token}` } };
  }
  const { accessKeyId: accessKey, secretAccessKey: secretKey, sessionToken } = credentials;
  // The range stays unsigned, because a proxy in front of the store may change it.
  const { range, ...toSign } = described;
  const payloadHash = request.body?.sha256 ?? sha256('');
  const [pathname = '', query = ''] = path.split(/(?=\?)/);
  const headers = { ...toSign, 'x-amz-content-sha256': payloadHash };
  const signed = signedHeaders(
    { method: request.method, host, path: pathname, query, headers, payloadHash },
    { region: region || 'us-east-1', service: 's3' },
    { accessKey, secretKey, sessionToken },
    systemClock.wallMs(),
  );
  return { origin, path, headers: { ...signed, ...(range && { range }) } };
}
