import { readFile } from 'node:fs/promises';
import { StrongroomError, signedClaims, utf8Text, whyNoResponse } from '../../lib/index.ts';
import { type OutsideRequest, sendOutside } from '../egress/index.ts';
import { anywhere } from '../reach/index.ts';
import { type GoogleFederation, googleCredentialsIn } from './credentials.ts';
import { exchangedToken } from './google-token.ts';
import { instanceAccount, METADATA_HEADERS } from './metadata.ts';

/** Where a program gets its identity: from a credential file, or from the metadata server of its machine or pod. */
export const GOOGLE_TYPES = ['iam', 'gce'] as const;

export interface GoogleIdentityOptions {
  /** The vault role to log in with. The token is only valid for this role. */
  readonly role: string;
  /** Where the identity comes from. With "iam" and no file, the metadata server is called; by default, never. */
  readonly type?: (typeof GOOGLE_TYPES)[number] | undefined;
  /** The path of the credential file. Default: the one in `GOOGLE_APPLICATION_CREDENTIALS`. */
  readonly credentialsFile?: string | undefined;
}

const RESPONSE_MS_MAX = 10_000;
const RESPONSE_BYTES_MAX = 64 * 1024;
const LIFE_SECONDS = 600;

/**
 * A signed token with which a program logs in to a vault as its service account. The key in a credential file only signs
 * it, and is not sent.
 *
 * @throws StrongroomError
 */
export async function googleIdentity(
  { role, type, credentialsFile }: GoogleIdentityOptions,
  options: {
    readonly nowMs: number;
    readonly environment: Readonly<Record<string, string | undefined>>;
  },
): Promise<string> {
  const { nowMs, environment } = options;
  const path = credentialsFile || environment['GOOGLE_APPLICATION_CREDENTIALS'] || '';
  if (type === 'gce' || (type === 'iam' && path === ''))
    return await instanceIdentity(audienceOf(role), environment);
  if (path === '')
    throw new StrongroomError(
      'cli.usage',
      'Cannot log in with Google: there are no credentials. Set GOOGLE_APPLICATION_CREDENTIALS, or type=gce on a machine or in a pod of Google Cloud',
    );
  const credentials = googleCredentialsIn(await credentialsTextIn(path));
  if (credentials.kind === 'federation') return await federatedIdentity(credentials, role, nowMs);
  const iat = Math.floor(nowMs / 1000);
  const claims = { sub: credentials.email, aud: audienceOf(role), iat, exp: iat + LIFE_SECONDS };
  return signedClaims(credentials.privateKey, claims, credentials.keyId);
}

const audienceOf = (role: string): string => `http://vault/${role}`;

/** Reads a credential file. @throws StrongroomError `cli.file-unreadable` */
export async function credentialsTextIn(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (cause) {
    throw new StrongroomError('cli.file-unreadable', `Cannot read the credentials file ${path}`, {
      cause,
    });
  }
}

async function instanceIdentity(
  audience: string,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<string> {
  const url = instanceAccount('identity', environment);
  url.searchParams.set('audience', audience);
  url.searchParams.set('format', 'full');
  const token = await send(url, { headers: METADATA_HEADERS, mayUseProxy: false });
  return token.trim();
}

/** An identity token of the service account for which the federated identity may act. */
async function federatedIdentity(
  federation: GoogleFederation,
  role: string,
  nowMs: number,
): Promise<string> {
  const { impersonationUrl } = federation;
  if (impersonationUrl === '')
    throw new StrongroomError(
      'cli.usage',
      'Cannot log in with these credentials: they name no service account (service_account_impersonation_url)',
    );
  const own = await exchangedToken(federation, [], nowMs);
  return await accountIdentity(
    new URL(impersonationUrl),
    { authorization: `Bearer ${own.token}` },
    role,
  );
}

/**
 * Requests an identity token of a service account for a role of the vault.
 *
 * @param url that of `generateIdToken` or `generateAccessToken` for the account.
 * @param headers authenticate somebody who may act for the account, directly or through `delegates`.
 * @throws StrongroomError
 */
export async function accountIdentity(
  url: URL,
  headers: Readonly<Record<string, string>>,
  role: string,
  delegates: readonly string[] = [],
): Promise<string> {
  const chain = delegates.map((one) =>
    one.includes('/') ? one : `projects/-/serviceAccounts/${one}`,
  );
  const response = await send(
    new URL(url.href.replace(/:generateAccessToken$/, ':generateIdToken')),
    {
      method: 'POST',
      headers: { ...headers, 'content-type': 'application/json' },
      body: JSON.stringify({
        audience: audienceOf(role),
        includeEmail: true,
        ...(chain.length > 0 && { delegates: chain }),
      }),
    },
  );
  try {
    const { token } = JSON.parse(response) as { readonly token?: unknown };
    if (typeof token === 'string') return token;
  } catch {
    // Invalid JSON is reported below, without the parser's message, because that may quote the token.
  }
  throw noIdentity(url, 'the response contains no credentials');
}

async function send(
  url: URL,
  request: Omit<OutsideRequest, 'signal' | 'answerBytesMax' | 'reach'>,
): Promise<string> {
  let why: string;
  try {
    const { status, bytes } = await sendOutside(url, {
      reach: anywhere,
      ...request,
      answerBytesMax: RESPONSE_BYTES_MAX,
      signal: AbortSignal.timeout(RESPONSE_MS_MAX),
    });
    if (status === 200) return utf8Text(bytes);
    why = `status ${status}`;
  } catch (error) {
    why = whyNoResponse(error);
  }
  throw noIdentity(url, why);
}

function noIdentity({ host }: URL, why: string): StrongroomError {
  return new StrongroomError(
    'client.unreachable',
    `Cannot get the identity of this program from ${host}: ${why}`,
  );
}
