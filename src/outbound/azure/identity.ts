import { StrongroomError } from '../../lib/index.ts';
import { anywhere } from '../reach/index.ts';
import { azureToken } from './azure-token.ts';
import { azureCredentialsIn } from './own-credentials.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** The sources from which a program can get its Azure identity. */
export const AZURE_SOURCES = ['Environment', 'ManagedIdentity'] as const;

export interface AzureIdentityOptions {
  /** The resource that the token is for: the vault's application, as in the auth method's configuration. */
  readonly resource: string;
  /**
   * Where the identity comes from. Default: the environment. The metadata service of a virtual machine is only called
   * for a managed identity.
   */
  readonly source?: (typeof AZURE_SOURCES)[number] | undefined;
  /** Whether the managed identity is used if the environment has no credentials. */
  readonly isManagedOtherwise?: boolean | undefined;
  /** The ids that choose one of several managed identities. */
  readonly clientId?: string | undefined;
  readonly objectId?: string | undefined;
}

/** Gets an Azure access token with which a program logs in to the vault. @throws StrongroomError */
export async function azureIdentity(
  { resource, source, isManagedOtherwise, clientId = '', objectId }: AzureIdentityOptions,
  options: { readonly nowMs: number; readonly environment: Environment },
): Promise<string> {
  const { environment } = options;
  const managed = { kind: 'managed-identity', clientId, objectId } as const;
  const own = source === 'ManagedIdentity' ? managed : azureCredentialsIn(environment);
  const isApp = (environment['IDENTITY_HEADER'] ?? '') !== '';
  const credentials = own ?? (isApp || isManagedOtherwise === true ? managed : undefined);
  if (credentials === undefined)
    throw new StrongroomError(
      'cli.usage',
      'Cannot log in with Azure: there are no credentials. Set AZURE_TENANT_ID, AZURE_CLIENT_ID and AZURE_CLIENT_SECRET, or on a virtual machine credential_source=ManagedIdentity',
    );
  return (await azureToken(credentials, resource, { ...options, reach: anywhere })).token;
}
