import { StrongroomError, utf8Text, whyNoResponse } from '../../lib/index.ts';
import type { OutsideRequest } from '../egress/index.ts';
import { anywhere } from '../reach/index.ts';
import type { AwsCredentials } from './signed-request.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const RESPONSE_MS_MAX = 5_000;
const RESPONSE_BYTES_MAX = 64 * 1024;

/** Requests credentials or a token from a metadata service of this machine or container. @throws StrongroomError */
export async function callMetadataService(
  url: URL,
  request: Pick<OutsideRequest, 'method' | 'headers'>,
): Promise<string> {
  // The HTTP client is loaded on demand, because most serverless functions have their credentials in the environment.
  const { sendOutside } = await import('../egress/index.ts');
  let why: string;
  try {
    const { status, bytes } = await sendOutside(url, {
      ...request,
      answerBytesMax: RESPONSE_BYTES_MAX,
      reach: anywhere,
      mayUseProxy: false,
      signal: AbortSignal.timeout(RESPONSE_MS_MAX),
    });
    if (status === 200) return utf8Text(bytes);
    why = `status ${status}`;
  } catch (error) {
    why = whyNoResponse(error);
  }
  throw noCredentials(url, why);
}

/** Parses the credentials from a metadata service. @throws StrongroomError that quotes nothing of the response. */
export function credentialsIn(url: URL, json: string): AwsCredentials {
  try {
    const {
      AccessKeyId: accessKey,
      SecretAccessKey: secretKey,
      Token: sessionToken,
    } = JSON.parse(json) as Readonly<Record<string, unknown>>;
    if (
      [accessKey, secretKey, sessionToken].every(
        (value) => typeof value === 'string' && value !== '',
      )
    )
      return { accessKey, secretKey, sessionToken } as AwsCredentials;
  } catch {
    // Invalid JSON is reported below, like missing credentials.
  }
  throw noCredentials(url, 'the response contains no credentials');
}

function noCredentials({ host }: URL, why: string): StrongroomError {
  return new StrongroomError(
    'client.unreachable',
    `Cannot get credentials for AWS from ${host}: ${why}`,
  );
}
