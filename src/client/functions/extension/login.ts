import { anywhere } from '../../../outbound/reach/index.ts';
import type { Environment } from '../connection.ts';
import type { LoginCall } from '../vault-session.ts';

const RESPONSE_MS_MAX = 5_000;
const SESSION = 'vault_auth';

/** Logs in with the role of the function, or with another one that it may assume. */
export function functionLogin(
  { provider, role }: { readonly provider: string; readonly role: string },
  environment: Environment,
): () => Promise<LoginCall> {
  const of = (name: string) => environment[name]?.trim() ?? '';
  // As for AWS's own libraries, the global STS is the default.
  const isRegional = of('AWS_STS_REGIONAL_ENDPOINTS') === 'regional';
  const region = of('VAULT_STS_ENDPOINT_REGION') || (isRegional ? of('AWS_REGION') : '');
  const assumed = of('VAULT_ASSUMED_ROLE_ARN');
  return async () => {
    const { assumeRole, awsCredentials, GLOBAL_STS, signedIdentity, stsOrDefault } = await import(
      '../../../outbound/aws/index.ts'
    );
    let credentials = await awsCredentials(environment);
    if (assumed !== '') {
      const known = stsOrDefault(region, environment) ?? GLOBAL_STS;
      const url = of('AWS_ENDPOINT_URL_STS') || known.url;
      credentials = await assumeRole(
        { role: assumed, session: SESSION },
        {
          credentials,
          reach: anywhere,
          endpoint: { url, region: known.region },
          signal: AbortSignal.timeout(RESPONSE_MS_MAX),
        },
      );
    }
    const options = {
      region,
      headerValue: of('VAULT_IAM_SERVER_ID'),
      nowMs: Date.now(),
      environment,
    };
    const data = { role, ...signedIdentity(credentials, options) };
    return { path: `auth/${provider}/login`, data };
  };
}
