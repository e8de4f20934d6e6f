import {
  type AuthClient,
  ExternalAccountAuthorizedUserClient,
  type ExternalAccountAuthorizedUserClientOptions,
  ExternalAccountClient,
  type ExternalAccountClientOptions,
  UserRefreshClient,
} from 'google-auth-library';
import { type Payload, StrongroomError } from '../../lib/index.ts';
import { safeAddress } from '../egress/index.ts';
import { googleKeyIn, googleToken } from '../google/index.ts';
import { anywhere } from '../reach/index.ts';
import { callLibrary, REQUEST_MS_MAX } from './call-library.ts';

const SCOPES = ['https://www.googleapis.com/auth/cloud-platform'];
const FAILURE = {
  what: 'Cannot get an access token for the Google credentials',
  advice:
    'run `gcloud auth application-default login` again, or check the credential_source of a federation file',
};

/**
 * The headers that authenticate the owner of a credential file. The library's own search (`GoogleAuth`) is not used,
 * because it probes the metadata server. A federation file can still name a metadata service as its source.
 *
 * @throws StrongroomError
 */
export async function googleHeaders(file: Payload): Promise<Readonly<Record<string, string>>> {
  if (file['type'] === 'service_account') {
    const { token } = await googleToken(googleKeyIn(JSON.stringify(file)), SCOPES, {
      reach: anywhere,
      nowMs: Date.now(),
    });
    return { authorization: `Bearer ${token}` };
  }
  for (const name of ['token_uri', 'token_url'])
    if (file[name] !== undefined && safeAddress(textOf(file[name])) === undefined)
      throw new StrongroomError(
        'cli.usage',
        `${name} of the credentials must start with https://, or be a loopback address`,
      );
  return Object.fromEntries(await callLibrary(FAILURE, () => clientOf(file).getRequestHeaders()));
}

function clientOf(file: Payload): AuthClient {
  const transporterOptions = { timeout: REQUEST_MS_MAX };
  if (file['type'] === 'authorized_user') {
    const url = textOf(file['token_uri']);
    const client = new UserRefreshClient({
      transporterOptions,
      endpoints: url === '' ? {} : { oauth2TokenUrl: url },
    });
    client.fromJSON(file);
    return client;
  }
  // The federated identity itself requests the identity token, so it needs no access token of the service account.
  const options: object = {
    ...file,
    service_account_impersonation_url: undefined,
    scopes: SCOPES,
    transporterOptions,
  };
  if (file['type'] === 'external_account_authorized_user')
    return new ExternalAccountAuthorizedUserClient(
      options as ExternalAccountAuthorizedUserClientOptions,
    );
  const client = ExternalAccountClient.fromJSON(options as ExternalAccountClientOptions);
  if (client !== null) return client;
  throw new StrongroomError('cli.usage', 'The Google credentials have an unknown type');
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');
