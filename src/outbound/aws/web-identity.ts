import { readFile } from 'node:fs/promises';
import { StrongroomError } from '../../lib/index.ts';
import { anywhere } from '../reach/index.ts';
import type { Environment } from './metadata-service.ts';
import { GLOBAL_STS, stsOrDefault } from './regions.ts';
import type { SendOptions } from './send-request.ts';
import type { AwsCredentials } from './signed-request.ts';

const RESPONSE_MS_MAX = 10_000;
const RESULT = 'AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials';

export interface WebIdentity {
  readonly role: string;
  /** The file with an identity token of Kubernetes or another provider, which renews it there. */
  readonly tokenFile: string;
}

/** Reads the role and token file of a pod on EKS, or of another job, from the environment, if it has them. */
export function webIdentityIn(environment: Environment): WebIdentity | undefined {
  const { AWS_ROLE_ARN: role = '', AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile = '' } = environment;
  return role === '' || tokenFile === '' ? undefined : { role, tokenFile };
}

/** Exchanges the identity token in a file for credentials of an AWS role. @throws StrongroomError, AwsError */
export async function webIdentityCredentials(
  { role, tokenFile }: WebIdentity,
  environment: Environment,
): Promise<AwsCredentials> {
  const region = environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION'] || '';
  const url =
    environment['AWS_ENDPOINT_URL_STS'] ||
    environment['AWS_ENDPOINT_URL'] ||
    (stsOrDefault(region, environment) ?? GLOBAL_STS).url;
  const token = await readFile(tokenFile, 'utf8').catch((cause: unknown) => {
    throw new StrongroomError(
      'cli.file-unreadable',
      `Cannot read ${tokenFile}, which this program needs to get AWS credentials`,
      { cause },
    );
  });
  const sessionName = environment['AWS_ROLE_SESSION_NAME'] || 'strongroom';
  const found = await assumeWithToken(
    url,
    { role, token: token.trim(), sessionName },
    { reach: anywhere, signal: AbortSignal.timeout(RESPONSE_MS_MAX) },
  );
  if (typeof found !== 'string') return found;
  throw new StrongroomError(
    'client.unreachable',
    `Cannot get credentials for AWS from ${new URL(url).host}: ${found}`,
  );
}

/**
 * Exchanges a token of a provider that the role trusts for temporary credentials. This request is not signed.
 * @returns AWS's error code if it refuses. @throws AwsError if it does not answer.
 */
export async function assumeWithToken(
  url: string,
  request: { readonly role: string; readonly token: string; readonly sessionName: string },
  options: SendOptions,
): Promise<AwsCredentials | string> {
  // The AWS client is loaded on demand, because most serverless functions have their credentials in the environment.
  const [{ readQueryResponse }, { sendRequest }] = await Promise.all([
    import('./query-response.ts'),
    import('./send-request.ts'),
  ]);
  const body = new URLSearchParams({
    Action: 'AssumeRoleWithWebIdentity',
    Version: '2011-06-15',
    RoleArn: request.role,
    RoleSessionName: request.sessionName,
    WebIdentityToken: request.token,
  }).toString();
  const headers = { 'content-type': 'application/x-www-form-urlencoded; charset=utf-8' };
  const response = await sendRequest(url, { headers, body }, readQueryResponse, options);
  const { status, code, content } = response;
  const at = (field: string) => content?.textAt(`${RESULT}/${field}`) ?? '';
  const found = {
    accessKey: at('AccessKeyId'),
    secretKey: at('SecretAccessKey'),
    sessionToken: at('SessionToken'),
  };
  const isWhole = status === 200 && found.accessKey !== '' && found.secretKey !== '';
  return isWhole ? found : code || `status ${status}`;
}
