import type { JWTPayload } from 'jose';
import { claimInside, claimsIn, claimText } from '../../../formats/claims/index.ts';
import { type ProofContext, wrongCredentials } from '../../../vault/index.ts';
import { jwtConfig } from '../jwt/config.ts';
import { type KeyRing, UnexpectedResponse } from '../jwt/keys.ts';
import { verifiedClaims } from '../jwt/verify.ts';
import { type GcpConfig, serverOf } from './config.ts';
import { JWT_MS_MAX } from './roles.ts';
import { unavailable } from './unavailable.ts';

/** An instance of Compute Engine, as its token describes it. */
export interface Instance {
  readonly id: string;
  readonly name: string;
  readonly projectId: string;
  readonly projectNumber: string;
  readonly zone: string;
  readonly createdAt: string;
}

/** The owner of a token. At least one of the two names is known. */
export interface Caller {
  readonly email?: string | undefined;
  readonly uniqueId?: string | undefined;
  readonly instance?: Instance | undefined;
}

const ISSUERS = ['https://accounts.google.com', 'accounts.google.com'];
/** Matches the e-mail address of every service account, and of no person. */
const EMAIL = /^[\w.-]{1,128}@[\w.-]{1,128}\.gserviceaccount\.com$/;
const UNIQUE_ID = /^\d{1,32}$/;
const SKEW_SECONDS = 60;

/**
 * Verifies a token of Google, or one that a service account has signed itself.
 *
 * @param options.role the token must be issued for "vault/ROLE", so that one for another service is refused.
 * @param options.selfSignedMsMax how long a token of the second kind may still be valid.
 * @throws StrongroomError `auth.wrong-credentials`, `gcp.unavailable`
 */
export async function callerOf(
  rings: { readonly google: KeyRing; readonly accounts: KeyRing },
  { nowMs, log, mount }: Pick<ProofContext, 'nowMs' | 'log' | 'mount'>,
  options: {
    readonly config: GcpConfig;
    readonly role: string;
    readonly jwt: string;
    readonly selfSignedMsMax: number;
  },
): Promise<Caller> {
  const { config, jwt } = options;
  // These claims only choose the keys that verify the token.
  const unverified: JWTPayload | undefined = claimsIn(jwt);
  if (unverified === undefined) throw wrongCredentials('The token is not a valid JWT');
  const { iss } = unverified;
  const sub = claimText(unverified.sub) ?? '';
  const isOfGoogle = ISSUERS.includes(iss ?? '');
  if (!isOfGoogle && !EMAIL.test(sub) && !UNIQUE_ID.test(sub))
    throw wrongCredentials('The token is neither from Google nor from a service account');
  const path = isOfGoogle ? 'oauth2/v3/certs' : `service_accounts/v1/metadata/jwk/${sub}`;
  const source = { ...jwtConfig.defaults, jwksUrl: `${serverOf(config, 'api')}/${path}` };
  const keysOf = (isMissing: boolean) =>
    (isOfGoogle ? rings.google : rings.accounts)
      .keysOf(mount.egress, source, nowMs, isMissing)
      .catch((error: unknown) => {
        if (!isOfGoogle && error instanceof UnexpectedResponse && error.status === 404)
          throw wrongCredentials('Google has no keys for this service account');
        log.warn({ mount: mount.path, error: String(error) }, 'Google publishes no usable keys');
        throw unavailable();
      });
  const { claims } = await verifiedClaims(jwt, keysOf, () => ({
    algorithms: ['RS256'],
    requiredClaims: ['aud', 'exp', 'sub'],
    currentDate: new Date(nowMs),
    clockTolerance: SKEW_SECONDS,
    ...(isOfGoogle ? { issuer: ISSUERS } : {}),
  }));
  requireAudience(claims, options.role);
  const lifeMsMax = isOfGoogle ? JWT_MS_MAX : options.selfSignedMsMax;
  if (Number(claims.exp) * 1000 > nowMs + lifeMsMax + SKEW_SECONDS * 1000)
    throw wrongCredentials(`The token is valid for longer than ${lifeMsMax / 60_000} minutes`);
  if (!isOfGoogle) return EMAIL.test(sub) ? { email: sub } : { uniqueId: sub };
  const email = claims['email_verified'] === true ? String(claims['email']) : '';
  if (!EMAIL.test(email))
    throw wrongCredentials(
      'The token names no service account: request it with the format "full", as a service account',
    );
  return { email, uniqueId: sub, instance: instanceIn(claims) };
}

function requireAudience({ aud }: JWTPayload, role: string): void {
  const audiences = [aud ?? []].flat();
  const isForRole = (audience: string) => `/${audience}`.toLowerCase().endsWith(`/vault/${role}`);
  if (audiences.length === 0 || !audiences.every(isForRole))
    throw wrongCredentials('The token is not for this role: its audience must end with vault/ROLE');
}

function instanceIn(claims: JWTPayload): Instance | undefined {
  const text = (name: string) =>
    claimText(claimInside(claims, ['google', 'compute_engine', name])) ?? '';
  const instance = {
    id: text('instance_id'),
    name: text('instance_name'),
    projectId: text('project_id'),
    projectNumber: text('project_number'),
    zone: text('zone'),
    createdAt: text('instance_creation_timestamp'),
  };
  return instance.id === '' || instance.projectId === '' ? undefined : instance;
}
