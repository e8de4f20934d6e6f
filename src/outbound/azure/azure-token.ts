import { readFile } from 'node:fs/promises';
import { invalidRequest, type Reach, StrongroomError } from '../../lib/index.ts';
import {
  type AccessToken,
  AccessTokens,
  metadataAddress,
  requestAccessToken,
  requireUnreserved,
  safeAddress,
} from '../egress/index.ts';
import { anywhere } from '../reach/index.ts';

interface Application {
  readonly tenantId: string;
  readonly clientId: string;
  /** The address that issues tokens, such as "https://login.microsoftonline.com". */
  readonly authority: string;
}

/** The credentials of an Azure application that logs in with a client secret. */
export interface AzureClientSecret extends Application {
  readonly kind: 'client-secret';
  readonly clientSecret: string;
}

/** Workload identity: another provider's token, in a file that is renewed, is exchanged for one of the application. */
export interface AzureFederation extends Application {
  readonly kind: 'federation';
  readonly tokenFile: string;
}

/** The managed identity of this machine, container or function. */
export interface AzureManagedIdentity {
  readonly kind: 'managed-identity';
  /** The client id that chooses one of several managed identities; "": the only one. */
  readonly clientId: string;
  /** Chooses the managed identity by the object id of its service principal, instead of by client id. */
  readonly objectId?: string | undefined;
}

export type AzureCredentials = AzureClientSecret | AzureFederation | AzureManagedIdentity;
type Environment = Readonly<Record<string, string | undefined>>;

const FORM = { 'content-type': 'application/x-www-form-urlencoded' };
const tokens = new AccessTokens();

/**
 * An access token for one of Azure's APIs. It is cached until shortly before it ends.
 *
 * @param resource such as "https://management.azure.com", or its scope with "/.default" at the end.
 * @param options.environment has `IDENTITY_ENDPOINT` and `IDENTITY_HEADER` on App Service. Elsewhere it can name the
 *   address of the metadata service in `AZURE_POD_IDENTITY_AUTHORITY_HOST`. Only managed identities ask one of these.
 * @param options.isNew bypasses the cache, to test an application's credentials.
 * @param options.isForNode the token goes to a server from the node's configuration, which no request can change.
 * @throws StrongroomError `account.refused`, `account.server-unreachable`, `config.invalid`
 */
export async function azureToken(
  credentials: AzureCredentials,
  resource: string,
  options: {
    readonly nowMs: number;
    readonly reach: Reach;
    readonly environment?: Environment;
    readonly isNew?: boolean;
    readonly isForNode?: boolean;
  },
): Promise<AccessToken> {
  const { nowMs, reach, environment = process.env } = options;
  const wanted = resource.replace(/\/\.default$/, '');
  if (credentials.kind !== 'client-secret') reach.requireIdentity('azure');
  if (credentials.kind === 'managed-identity') {
    if (options.isForNode !== true) requireUnreserved('Azure');
    const { url, headers } = identityService(credentials, wanted, environment);
    return await tokens.tokenFor([url.href, headers], nowMs, () =>
      requestAccessToken(url, { headers, reach: anywhere, mayUseProxy: false }, nowMs),
    );
  }
  const cache = options.isNew === true ? new AccessTokens() : tokens;
  return await cache.tokenFor([credentials, wanted, reach.id], nowMs, async () => {
    const { tenantId, clientId, authority } = credentials;
    const url = safeAddress(`${authority}/${encodeURIComponent(tenantId)}/oauth2/v2.0/token`);
    if (url === undefined)
      throw invalidRequest(
        'The Azure authority URL must start with https://, or be a loopback address',
      );
    const body = new URLSearchParams({
      grant_type: 'client_credentials',
      client_id: clientId,
      scope: `${wanted}/.default`,
      ...(await proofOf(credentials)),
    }).toString();
    return await requestAccessToken(url, { method: 'POST', headers: FORM, body, reach }, nowMs);
  });
}

async function proofOf(credentials: AzureClientSecret | AzureFederation) {
  if (credentials.kind === 'client-secret') return { client_secret: credentials.clientSecret };
  const { tokenFile } = credentials;
  try {
    return {
      client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
      // The token file is read each time, because the token in it is renewed.
      client_assertion: (await readFile(tokenFile, 'utf8')).trim(),
    };
  } catch (cause) {
    throw new StrongroomError(
      'config.invalid',
      `Cannot read ${tokenFile}, which this program needs to get Azure credentials`,
      { cause },
    );
  }
}

/** @throws StrongroomError `config.invalid` */
function identityService(
  { clientId, objectId = '' }: AzureManagedIdentity,
  resource: string,
  environment: Environment,
): { readonly url: URL; readonly headers: Readonly<Record<string, string>> } {
  const { IDENTITY_ENDPOINT: ofApp = '', IDENTITY_HEADER: secret = '' } = environment;
  const isApp = ofApp !== '' && secret !== '';
  const server = isApp
    ? metadataAddress({ variable: 'IDENTITY_ENDPOINT', usual: '', environment })
    : new URL(
        '/metadata/identity/oauth2/token',
        metadataAddress({
          variable: 'AZURE_POD_IDENTITY_AUTHORITY_HOST',
          usual: 'http://169.254.169.254',
          environment,
        }),
      );
  server.searchParams.set('api-version', isApp ? '2019-08-01' : '2018-02-01');
  server.searchParams.set('resource', resource);
  if (clientId !== '') server.searchParams.set('client_id', clientId);
  // App Service uses another name for the query parameter with the object id.
  if (objectId !== '') server.searchParams.set(isApp ? 'principal_id' : 'object_id', objectId);
  return { url: server, headers: isApp ? { 'x-identity-header': secret } : { metadata: 'true' } };
}
