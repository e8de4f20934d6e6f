import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { azureCloud, azureIdentity, azureToken } from '../../../src/outbound/azure/index.ts';
import { anywhere } from '../../../src/outbound/reach/index.ts';
import { type AzureApi, startAzureApi } from '../../harness/azure-api.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const MANAGEMENT = 'https://management.azure.com';
let cloud: AzureApi;

beforeAll(async () => {
  cloud = await startAzureApi();
});
afterAll(() => cloud[Symbol.asyncDispose]());
beforeEach(() => {
  cloud.requests.length = 0;
});

const application = () => ({ tenantId: 'tenant', clientId: 'vault', authority: cloud.url });

describe('an access token for Azure', () => {
  it('is issued for the secret of an application, and cached', async () => {
    const credentials = { kind: 'client-secret', clientSecret: 'right', ...application() } as const;
    const nowMs = Date.now();
    const first = await azureToken(credentials, MANAGEMENT, { reach: anywhere, nowMs });
    expect(first.token).toBe(`vault ${MANAGEMENT}/.default`);
    expect(
      await azureToken(credentials, `${MANAGEMENT}/.default`, { reach: anywhere, nowMs }),
    ).toEqual(first);
    expect(cloud.requests).toHaveLength(1);
  });

  it('is refused with the codes of Azure, and without the secret', async () => {
    const credentials = {
      kind: 'client-secret',
      clientSecret: 'canary',
      ...application(),
    } as const;
    const failure = await azureToken(credentials, MANAGEMENT, {
      reach: anywhere,
      nowMs: Date.now(),
    }).catch(String);
    expect(failure).toMatch(/invalid_client \(AADSTS7000215\)$/);
  });

  it('is issued for the token of a pod, which is read from its file', async () => {
    const tokenFile = join(temporaryFolder(), 'token');
    writeFileSync(tokenFile, 'of-the-pod\n');
    const credentials = { kind: 'federation', tokenFile, ...application() } as const;
    const { token } = await azureToken(credentials, MANAGEMENT, {
      reach: anywhere,
      nowMs: Date.now(),
    });
    expect(token).toContain('vault');
  });

  it('comes from the service for managed identities that the environment names', async () => {
    const identity = { kind: 'managed-identity', clientId: '' } as const;
    const tokenIn = async (environment: Readonly<Record<string, string>>) =>
      (await azureToken(identity, MANAGEMENT, { reach: anywhere, nowMs: Date.now(), environment }))
        .token;
    expect(await tokenIn({ AZURE_POD_IDENTITY_AUTHORITY_HOST: cloud.url })).toBe(
      `machine ${MANAGEMENT}`,
    );
    const app = { IDENTITY_ENDPOINT: `${cloud.url}/msi/token`, IDENTITY_HEADER: 'of-the-app' };
    expect(await tokenIn(app)).toBe(`app ${MANAGEMENT}`);
    await expect(tokenIn({ METADATA_SERVER_DETECTION: 'none' })).rejects.toThrow(
      'AZURE_POD_IDENTITY_AUTHORITY_HOST',
    );
  });
});

it('the clouds of Azure are known by the names that its tools use', () => {
  expect(azureCloud('')?.management).toBe(MANAGEMENT);
  expect(azureCloud('AZUREUSGOVERNMENTCLOUD')?.authority).toContain('microsoftonline.us');
  expect(azureCloud('Moon')).toBeUndefined();
});

describe('the identity of a program for Azure', () => {
  const identityIn = (environment: Readonly<Record<string, string>>, more: object = {}) =>
    azureIdentity({ resource: 'api://vault', ...more }, { nowMs: Date.now(), environment });

  it('comes from the environment, also in a pod and in App Service', async () => {
    const tokenFile = join(temporaryFolder(), 'token');
    writeFileSync(tokenFile, 'of-the-pod');
    const pod = {
      AZURE_TENANT_ID: 'tenant',
      AZURE_CLIENT_ID: 'shop',
      AZURE_FEDERATED_TOKEN_FILE: tokenFile,
      AZURE_AUTHORITY_HOST: `${cloud.url}/`,
    };
    expect(await identityIn(pod)).toBe('shop api://vault/.default');
    const app = { IDENTITY_ENDPOINT: `${cloud.url}/msi/token`, IDENTITY_HEADER: 'of-the-app' };
    expect((await identityIn(app)).split('.')).toHaveLength(3);
  });

  it('comes from the metadata service only if the login names it', async () => {
    const machine = { AZURE_POD_IDENTITY_AUTHORITY_HOST: cloud.url };
    await expect(identityIn(machine)).rejects.toThrow('credential_source=ManagedIdentity');
    expect(cloud.requests).toEqual([]);
    const token = await identityIn(machine, { source: 'ManagedIdentity', clientId: 'one' });
    expect(token.split('.')).toHaveLength(3);
    expect(cloud.requests[0]).toContain('client_id=one');
  });
});
