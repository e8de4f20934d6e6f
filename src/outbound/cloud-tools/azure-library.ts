import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import {
  ConfidentialClientApplication,
  type INetworkModule,
  ManagedIdentityApplication,
  type NetworkRequestOptions,
} from '@azure/msal-node';
import { jsonObjectIn, StrongroomError, utf8Text } from '../../lib/index.ts';
import { type AzureIdentityOptions, azureCloud } from '../azure/index.ts';
import { safeAddress, sendOutside } from '../egress/index.ts';
import { anywhere } from '../reach/index.ts';
import { callLibrary, REQUEST_MS_MAX } from './call-library.ts';
import type { Environment } from './tool-files.ts';

/** Gets a token of a managed identity from the service at this address. @throws StrongroomError */
export async function managedToken(
  { resource, clientId, objectId }: AzureIdentityOptions,
  service: string,
): Promise<string> {
  const failure = {
    what: 'Cannot get a token of the managed identity',
    advice:
      'check MSI_ENDPOINT or IDENTITY_ENDPOINT. With Azure Arc, this user must be in the group "himds"',
  };
  return await callLibrary(failure, async () => {
    const application = new ManagedIdentityApplication({
      managedIdentityIdParams: {
        ...(clientId ? { userAssignedClientId: clientId } : {}),
        ...(objectId ? { userAssignedObjectId: objectId } : {}),
      },
      system: { networkClient: onlyTo(new URL(service), { mayUseProxy: false }) },
    });
    return (await application.acquireToken({ resource })).accessToken;
  });
}

/** Gets a token of the application whose key and certificate `AZURE_CLIENT_CERTIFICATE_PATH` has. @throws StrongroomError */
export async function certificateToken(
  resource: string,
  environment: Environment,
): Promise<string> {
  const {
    AZURE_TENANT_ID: tenantId,
    AZURE_CLIENT_ID: clientId,
    AZURE_AUTHORITY_HOST: host,
  } = environment;
  const server = safeAddress(host || (azureCloud('')?.authority ?? ''));
  if (!tenantId || !clientId || server === undefined)
    throw new StrongroomError(
      'cli.usage',
      'Cannot log in with the certificate: set AZURE_TENANT_ID and AZURE_CLIENT_ID. AZURE_AUTHORITY_HOST must start with https://',
    );
  const tenant = `${server.href.replace(/\/$/, '')}/${encodeURIComponent(tenantId)}`;
  const auth = {
    clientId,
    clientCertificate: await certificateIn(environment),
    authority: `https://${server.host}/${encodeURIComponent(tenantId)}`,
    // With these two, the library requests nothing but the token.
    knownAuthorities: [server.host],
    authorityMetadata: JSON.stringify({
      issuer: `${tenant}/v2.0`,
      authorization_endpoint: `${tenant}/oauth2/v2.0/authorize`,
      token_endpoint: `${tenant}/oauth2/v2.0/token`,
      jwks_uri: `${tenant}/discovery/v2.0/keys`,
    }),
  };
  const failure = {
    what: `${server.host} did not issue an access token for the certificate`,
    advice: 'check that the application has this certificate, and that it has not expired',
  };
  return await callLibrary(failure, async () => {
    const system = { networkClient: onlyTo(server, { mayUseProxy: true }) };
    const result = await new ConfidentialClientApplication({
      auth,
      system,
    }).acquireTokenByClientCredential({
      scopes: [`${resource}/.default`],
      // A region in the environment could make the library ask the metadata service.
      azureRegion: 'DisableMsalForceRegion',
    });
    if (result === null) throw new SyntaxError('There is no token');
    return result.accessToken;
  });
}

async function certificateIn(environment: Environment) {
  const {
    AZURE_CLIENT_CERTIFICATE_PATH: path = '',
    AZURE_CLIENT_CERTIFICATE_PASSWORD: passphrase = '',
  } = environment;
  try {
    const pem = await readFile(path, 'utf8');
    const sendsChain = /^(?:1|true)$/i.test(
      environment['AZURE_CLIENT_SEND_CERTIFICATE_CHAIN'] ?? '',
    );
    return {
      thumbprintSha256: new X509Certificate(pem).fingerprint256.replaceAll(':', ''),
      privateKey: createPrivateKey({ key: pem, passphrase })
        .export({ type: 'pkcs8', format: 'pem' })
        .toString(),
      ...(sendsChain ? { x5c: pem } : {}),
    };
  } catch (cause) {
    throw new StrongroomError(
      'cli.file-unreadable',
      `Cannot read ${path}: it must contain a certificate and its key in PEM. An encrypted key needs AZURE_CLIENT_CERTIFICATE_PASSWORD`,
      { cause },
    );
  }
}

/** An HTTP client for the library that reaches one server, because the library's last resort is the metadata service. */
function onlyTo(server: URL, { mayUseProxy }: { readonly mayUseProxy: boolean }): INetworkModule {
  const originOf = ({ origin }: URL) => origin.replace('//localhost', '//127.0.0.1');
  const sender =
    (method: 'GET' | 'POST') =>
    async <Body>(address: string, { headers = {}, body }: NetworkRequestOptions = {}) => {
      const url = new URL(address);
      if (originOf(url) !== originOf(server))
        throw new StrongroomError(
          'config.invalid',
          `Azure's library wants to call ${url.host}, which nothing names`,
        );
      const signal = AbortSignal.timeout(REQUEST_MS_MAX);
      const response = await sendOutside(url, {
        reach: anywhere,
        method,
        headers,
        ...(body ? { body } : {}),
        mayUseProxy,
        signal,
      });
      return {
        status: response.status,
        headers: response.headers as Record<string, string>,
        body: (jsonObjectIn(utf8Text(response.bytes)) ?? {}) as Body,
      };
    };
  return { sendGetRequestAsync: sender('GET'), sendPostRequestAsync: sender('POST') };
}
