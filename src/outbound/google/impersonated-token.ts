import { type Reach, StrongroomError, utf8Text, whyNoResponse } from '../../lib/index.ts';
import { type AccessToken, sendOutside } from '../egress/index.ts';

const RESPONSE_MS_MAX = 10_000;
const RESPONSE_BYTES_MAX = 64 * 1024;

/**
 * The access token of a service account, issued to somebody with the role "Service Account Token Creator" on it.
 *
 * @param url that of `projects.serviceAccounts.generateAccessToken` in the IAM Service Account Credentials API.
 * @param lifeSeconds default: an hour, which is also the maximum unless the organisation allows more.
 * @throws StrongroomError `account.refused`, `account.server-unreachable`
 */
export async function impersonatedToken(
  url: URL,
  own: AccessToken,
  scopes: readonly string[],
  { reach, lifeSeconds = 3600 }: { readonly reach: Reach; readonly lifeSeconds?: number },
): Promise<AccessToken> {
  let status: number;
  let text: string;
  try {
    const response = await sendOutside(url, {
      method: 'POST',
      headers: { authorization: `Bearer ${own.token}`, 'content-type': 'application/json' },
      body: JSON.stringify({ scope: scopes, lifetime: `${lifeSeconds}s` }),
      reach,
      answerBytesMax: RESPONSE_BYTES_MAX,
      signal: AbortSignal.timeout(RESPONSE_MS_MAX),
    });
    status = response.status;
    text = utf8Text(response.bytes);
  } catch (error) {
    throw unreachable(url, whyNoResponse(error));
  }
  if (status >= 500 || status === 429) throw unreachable(url, `status ${status}`);
  if (status !== 200)
    throw new StrongroomError(
      'account.refused',
      `${url.host} did not issue an access token for this service account (status ${status}): the caller needs the role roles/iam.serviceAccountTokenCreator on it`,
    );
  try {
    const { accessToken: token, expireTime } = JSON.parse(text) as Readonly<
      Record<string, unknown>
    >;
    const expiresAtMs = Date.parse(String(expireTime));
    if (typeof token === 'string' && token !== '' && expiresAtMs > 0) return { token, expiresAtMs };
  } catch {
    // Invalid JSON is reported below, without the parser's message, because that may quote the token.
  }
  throw unreachable(url, 'the response contains no credentials');
}

function unreachable({ host }: URL, why: string): StrongroomError {
  return new StrongroomError(
    'account.server-unreachable',
    `Cannot get an access token from ${host}: ${why}`,
  );
}
