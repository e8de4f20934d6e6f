import { readFile } from 'node:fs/promises';
import { type Reach, StrongroomError, signedClaims } from '../../lib/index.ts';
import {
  type AccessToken,
  AccessTokens,
  requestAccessToken,
  requireUnreserved,
} from '../egress/index.ts';
import { anywhere } from '../reach/index.ts';
import type { GoogleCredentials, GoogleFederation, GoogleKey } from './credentials.ts';
import { impersonatedToken } from './impersonated-token.ts';
import { instanceAccount, METADATA_HEADERS } from './metadata.ts';

const LIFE_SECONDS = 3600;
const FORM = { 'content-type': 'application/x-www-form-urlencoded' };
const tokens = new AccessTokens();

/**
 * An access token for Google's APIs. It is cached until shortly before it ends.
 *
 * @param scopes such as "https://www.googleapis.com/auth/cloud-platform".
 * @param options.environment can name the address of the metadata server in `GCE_METADATA_HOST`. Only credentials of the
 *   kind "instance" ask it.
 * @param options.isForNode the token goes to a server from the node's configuration, which no request can change.
 * @throws StrongroomError `account.refused`, `account.server-unreachable`, `config.invalid`
 */
export async function googleToken(
  credentials: GoogleCredentials,
  scopes: readonly string[],
  options: {
    readonly nowMs: number;
    readonly reach: Reach;
    readonly isForNode?: boolean;
    readonly environment?: Readonly<Record<string, string | undefined>>;
  },
): Promise<AccessToken> {
  const { nowMs, reach, environment = process.env } = options;
  const scope = scopes.join(' ');
  if (credentials.kind !== 'key') reach.requireIdentity('gcp');
  switch (credentials.kind) {
    case 'key':
      return await tokens.tokenFor([credentials, scope, reach.id], nowMs, () =>
        newGoogleToken(credentials, scopes, options),
      );
    case 'instance': {
      if (options.isForNode !== true) requireUnreserved('Google');
      const url = instanceAccount('token', environment);
      url.searchParams.set('scopes', scopes.join(','));
      return await tokens.tokenFor([url.href], nowMs, () =>
        requestAccessToken(
          url,
          { headers: METADATA_HEADERS, reach: anywhere, mayUseProxy: false },
          nowMs,
        ),
      );
    }
    case 'federation':
      return await tokens.tokenFor([credentials, scope], nowMs, () =>
        federatedToken(credentials, scopes, nowMs),
      );
  }
}

/** Exchanges a service account's key for a new access token, by Google's JWT bearer grant (RFC 7523 2.1). */
export async function newGoogleToken(
  key: GoogleKey,
  scopes: readonly string[],
  { nowMs, reach }: { readonly nowMs: number; readonly reach: Reach },
): Promise<AccessToken> {
  const issuedAt = Math.floor(nowMs / 1000);
  const claims = {
    iss: key.email,
    scope: scopes.join(' '),
    aud: key.tokenUri,
    iat: issuedAt,
    exp: issuedAt + LIFE_SECONDS,
  };
  const assertion = signedClaims(key.privateKey, claims, key.keyId);
  const body = new URLSearchParams({
    grant_type: 'urn:ietf:params:oauth:grant-type:jwt-bearer',
    assertion,
  }).toString();
  const request = { method: 'POST', headers: FORM, body, reach } as const;
  return await requestAccessToken(new URL(key.tokenUri), request, nowMs);
}

async function federatedToken(
  federation: GoogleFederation,
  scopes: readonly string[],
  nowMs: number,
): Promise<AccessToken> {
  const own = await exchangedToken(federation, scopes, nowMs);
  const { impersonationUrl } = federation;
  return impersonationUrl === ''
    ? own
    : await impersonatedToken(new URL(impersonationUrl), own, scopes, { reach: anywhere });
}

/**
 * Exchanges another provider's token for one of Google (RFC 8693). If the credentials name a service account, that
 * token can only be used to impersonate it.
 */
export async function exchangedToken(
  federation: GoogleFederation,
  scopes: readonly string[],
  nowMs: number,
): Promise<AccessToken> {
  const { impersonationUrl } = federation;
  const body = new URLSearchParams({
    grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
    requested_token_type: 'urn:ietf:params:oauth:token-type:access_token',
    audience: federation.audience,
    scope:
      impersonationUrl === '' ? scopes.join(' ') : 'https://www.googleapis.com/auth/cloud-platform',
    subject_token_type: federation.tokenType,
    subject_token: await subjectToken(federation),
  }).toString();
  const request = { method: 'POST', headers: FORM, body, reach: anywhere } as const;
  return await requestAccessToken(new URL(federation.tokenUrl), request, nowMs);
}

/** Reads the other provider's token. Its file is read each time, because the token in it is renewed. */
async function subjectToken({ tokenFile, tokenField }: GoogleFederation): Promise<string> {
  let text: string;
  try {
    text = (await readFile(tokenFile, 'utf8')).trim();
  } catch (cause) {
    throw new StrongroomError(
      'config.invalid',
      `Cannot read ${tokenFile}, which this program needs to get Google credentials`,
      { cause },
    );
  }
  if (tokenField === '') return text;
  try {
    const found = (JSON.parse(text) as Readonly<Record<string, unknown>>)[tokenField];
    if (typeof found === 'string') return found;
  } catch {
    // Invalid JSON is reported below, without the parser's message, because that may quote the token.
  }
  throw new StrongroomError('config.invalid', `${tokenFile} has no field ${tokenField}`);
}
