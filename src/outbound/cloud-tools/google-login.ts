import { join } from 'node:path';
import { claimsIn } from '../../formats/claims/index.ts';
import { isPayload, jsonObjectIn, type Payload, StrongroomError } from '../../lib/index.ts';
import { safeAddress } from '../egress/index.ts';
import {
  accountIdentity,
  credentialsTextIn,
  type GoogleIdentityOptions,
  googleIdentity,
} from '../google/index.ts';
import { type Environment, existingIn, inHome } from './tool-files.ts';

export interface GoogleLoginOptions extends GoogleIdentityOptions {
  /** The service account to log in as, if it is not that of the credential file. */
  readonly serviceAccount?: string | undefined;
}

const IMPERSONATION = 'impersonated_service_account';

/**
 * A signed token with which a program or a person logs in as a service account. Besides the files that `googleIdentity`
 * reads, it finds the one of `gcloud auth application-default login`, and supports all kinds of them.
 *
 * @throws StrongroomError
 */
export async function googleLoginIdentity(
  login: GoogleLoginOptions,
  options: { readonly nowMs: number; readonly environment: Environment },
): Promise<string> {
  const { role, type } = login;
  // "default" is the metadata server's name for the account of the machine.
  const serviceAccount = ['', 'default'].includes(login.serviceAccount ?? '')
    ? undefined
    : login.serviceAccount;
  const { environment } = options;
  const named = login.credentialsFile || environment['GOOGLE_APPLICATION_CREDENTIALS'];
  const path = named || gcloudFile(environment);
  if (type === 'gce' || path === '')
    return ofAccount(await googleIdentity(login, options), serviceAccount);
  const file = jsonObjectIn(await credentialsTextIn(path));
  if (file === undefined || isOurs(file, serviceAccount))
    return await googleIdentity({ ...login, credentialsFile: path }, options);
  const url = identityAddress(file, serviceAccount, environment);
  // A person's file must not hide the identity of the machine, which this type asks for as a last resort.
  if (url === undefined && !named && type === 'iam') return await googleIdentity(login, options);
  if (url === undefined)
    throw new StrongroomError(
      'cli.usage',
      `Cannot log in with ${path}, because the vault only accepts service accounts: add service_account=EMAIL, for one on which you have the role roles/iam.serviceAccountOpenIdTokenCreator`,
    );
  const { source_credentials: source, delegates } = file;
  const { googleHeaders } = await import('./google-library.ts');
  const headers = await googleHeaders(
    file['type'] === IMPERSONATION && isPayload(source) ? source : file,
  );
  return await accountIdentity(
    url,
    headers,
    role,
    Array.isArray(delegates) ? delegates.map(String) : [],
  );
}

/** Checks that the token of a machine is that of the requested service account. */
function ofAccount(token: string, serviceAccount: string | undefined): string {
  const { email, sub } = claimsIn(token) ?? {};
  if ([undefined, email, sub].includes(serviceAccount)) return token;
  throw new StrongroomError(
    'cli.usage',
    `Cannot log in as ${serviceAccount}: this machine runs as another service account. Leave out service_account, or use a credential file`,
  );
}

function gcloudFile(environment: Environment): string {
  const { CLOUDSDK_CONFIG: folder, APPDATA: ofWindows } = environment;
  const usual = ofWindows ? join(ofWindows, 'gcloud') : inHome(environment, '.config', 'gcloud');
  return existingIn(folder || usual, 'application_default_credentials.json');
}

/** Whether `googleIdentity` can log in with a file, so that Google's library is not needed. */
function isOurs(file: Payload, serviceAccount: string | undefined): boolean {
  if (file['type'] === 'service_account')
    return [undefined, file['client_email']].includes(serviceAccount);
  const { credential_source: source, service_account_impersonation_url: url } = file;
  return (
    serviceAccount === undefined &&
    url !== undefined &&
    isPayload(source) &&
    source['file'] !== undefined
  );
}

/** The address that issues identity tokens of the service account; undefined if nothing names an account. */
function identityAddress(
  file: Payload,
  serviceAccount: string | undefined,
  environment: Environment,
): URL | undefined {
  const own = file['service_account_impersonation_url'];
  const server =
    environment['CLOUDSDK_API_ENDPOINT_OVERRIDES_IAMCREDENTIALS'] ||
    'https://iamcredentials.googleapis.com';
  if (typeof own !== 'string' && serviceAccount === undefined) return undefined;
  const url = safeAddress(typeof own === 'string' ? own : server);
  if (url === undefined)
    throw new StrongroomError(
      'cli.usage',
      'The address for tokens of service accounts must start with https://, or be a loopback address',
    );
  if (serviceAccount === undefined) return url;
  const account = encodeURIComponent(serviceAccount).replace('%40', '@');
  return new URL(`/v1/projects/-/serviceAccounts/${account}:generateIdToken`, url);
}
