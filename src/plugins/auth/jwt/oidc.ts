import { createHash, randomBytes } from 'node:crypto';
import { type Claims } from '../../../formats/claims/index.ts';
import type { OutsideRequest } from '../../../outbound/egress/index.ts';
import {
  authResponse,
  defineOperation,
  halfHash,
  isSameRedirect,
  isSameSecret,
  type Operation,
  type ProofContext,
  revision,
  wrongCredentials,
} from '../../../vault/index.ts';
import { mountField, nameField } from '../names.ts';
import { addressNamedBy, requestJson } from '../outside/request-json.ts';
import { type JwtConfig, jwtConfig, kinds } from './config.ts';
import { grantTo, renewal } from './grant.ts';
import { type Issuer, type KeyRing, reachOf } from './keys.ts';
import { redeemCode } from './redeem-code.ts';
import { type JwtRole, type JwtRoles, skewOf } from './roles.ts';
import { LOGIN_MS_MAX, type LoginState } from './state-terms.ts';
import { unavailable } from './unavailable.ts';

type IssuerContext = Pick<ProofContext, 'log' | 'mount' | 'signal'> & Pick<OutsideRequest, 'reach'>;

/** Imports the code for login states on demand, so a node starts without the library for signed tokens. */
const states = () => import('./state.ts');

/** Logins of people with a browser (OpenID Connect Core 1.0, 3.1), with PKCE (RFC 7636). */
export function browserOperations(
  type: string,
  ring: KeyRing,
  roles: JwtRoles,
): readonly Operation[] {
  return [begin(type, ring, roles), finish(type, ring, roles)];
}

function begin(type: string, ring: KeyRing, roles: JwtRoles): Operation {
  return defineOperation({
    name: `${type}.authUrl`,
    summary: 'Returns the URL at which users log in with a browser',
    pathTemplate: 'auth/{mount}/oidc/auth_url',
    capability: 'update',
    auth: type,
    request: {
      mount: mountField,
      role: { ...nameField, about: 'The role; by default, the default role' },
      redirectUri: { type: 'string', max: 2048, about: 'URL to which the browser is redirected' },
      clientNonce: {
        type: 'string',
        sensitive: true,
        max: 256,
        about: 'A random value that is needed to complete the login',
      },
    },
    response: {
      revision,
      authUrl: {
        type: 'string',
        sensitive: true,
        max: 16_384,
        about: 'The URL to open in a browser',
      },
    },
    run: {
      kind: 'login',
      async prove(c, request) {
        const { config, role, name } = settingsOf(c, roles, request.role);
        if (
          !role.allowedRedirectUris.some((allowed) => isSameRedirect(allowed, request.redirectUri))
        )
          throw wrongCredentials('The redirect_uri is not in allowed_redirect_uris of the role');
        const issuer = await issuerOf(ring, c, config);
        const state: LoginState = {
          role: name,
          redirectUri: request.redirectUri,
          nonce: randomText(),
          verifier: randomText(),
          clientNonce: request.clientNonce,
        };
        const page = issuer.authorization_endpoint;
        const address = addressNamedBy(config.oidcDiscoveryUrl, page);
        if (address === undefined && page !== undefined) throw unavailable(type);
        const parameters = {
          client_id: config.oidcClientId,
          response_type: 'code',
          redirect_uri: state.redirectUri,
          scope: [...new Set(['openid', ...role.oidcScopes])].join(' '),
          state: await (await states()).seal(state, config, c.nowMs),
          nonce: state.nonce,
          code_challenge: createHash('sha256').update(state.verifier).digest('base64url'),
          code_challenge_method: 'S256',
          ...(role.maxAgeMs > 0 ? { max_age: String(Math.floor(role.maxAgeMs / 1000)) } : {}),
        };
        // Some issuers, such as another vault, name no login page. Their clients know it, and only need the query.
        if (address === undefined)
          return () => ({ authUrl: `?${new URLSearchParams(parameters).toString()}` });
        for (const [key, value] of Object.entries(parameters)) address.searchParams.set(key, value);
        return () => ({ authUrl: address.href });
      },
    },
  });
}

function finish(type: string, ring: KeyRing, roles: JwtRoles): Operation {
  return defineOperation({
    name: `${type}.callback`,
    summary: "Exchanges the identity provider's response for a token",
    pathTemplate: 'auth/{mount}/oidc/callback',
    capability: 'read',
    auth: type,
    request: {
      mount: mountField,
      state: {
        type: 'string',
        sensitive: true,
        max: 8192,
        about: 'A value that the browser returned',
      },
      code: {
        type: 'string',
        sensitive: true,
        max: 8192,
        about: 'A value that the browser returned',
      },
      clientNonce: {
        type: 'string',
        sensitive: true,
        max: 256,
        about: 'The nonce that was sent when the login began',
      },
      nonce: {
        type: 'string',
        sensitive: true,
        max: 256,
        about: 'The nonce in the address, for a login that began without its own',
      },
    },
    response: authResponse,
    run: {
      kind: 'login',
      async prove(c, request) {
        const config = jwtConfig.read(c);
        const state = config && (await (await states()).open(request.state, config, c.nowMs));
        if (config === undefined || state === undefined)
          throw wrongCredentials('The login was not started here, or has expired');
        // The login must end in the client that began it, or an attacker could have somebody else complete theirs.
        const isTheirs =
          state.clientNonce === ''
            ? isSameSecret(request.nonce, state.nonce)
            : isSameSecret(request.clientNonce, state.clientNonce);
        const spent = [createHash('sha256').update(request.state).digest('base64url')];
        const area = c.mount.area(kinds.spent);
        if (!isTheirs || c.storage.get(area, spent) !== undefined)
          throw wrongCredentials(
            'The login was started by another client, or has already finished',
          );
        const { role, name } = settingsOf(c, roles, state.role);
        const claims = await redeem(ring, c, { config, role, state, code: request.code });
        const grant = grantTo(c, name, role, claims);
        return (login) => {
          const expiresAtMs = login.nowMs + LOGIN_MS_MAX;
          login.storage.put(area, spent, new Uint8Array([1]), { expiresAtMs });
          return login.issueToken(grant);
        };
      },
      renew: renewal(roles),
    },
  });
}

/** @throws StrongroomError `auth.wrong-credentials` */
function settingsOf(c: ProofContext, roles: JwtRoles, requested: string) {
  const config = jwtConfig.read(c);
  const name = (requested || config?.defaultRole || '').toLowerCase();
  const role = roles.read(c, name);
  const isForBrowsers = role?.roleType === 'oidc' && config?.oidcClientId !== '';
  if (config === undefined || role === undefined || !isForBrowsers)
    throw wrongCredentials('There is no such role for OIDC logins');
  return { config, role, name };
}

async function issuerOf(ring: KeyRing, c: ProofContext, config: JwtConfig): Promise<Issuer> {
  try {
    const { issuer } = await ring.keysOf(c.mount.egress, config, c.nowMs);
    if (issuer !== undefined) return issuer;
  } catch (error) {
    c.log.warn({ mount: c.mount.path, error: String(error) }, 'An issuer is unreachable');
  }
  throw unavailable(c.mount.type);
}

/** Exchanges the code for the person's claims, and checks them as in OpenID Connect Core 1.0, 3.1.3.7. */
async function redeem(
  ring: KeyRing,
  c: ProofContext,
  request: {
    readonly config: JwtConfig;
    readonly role: JwtRole;
    readonly state: LoginState;
    readonly code: string;
  },
): Promise<Claims> {
  const { config, role, state, code } = request;
  const issuer = await issuerOf(ring, c, config);
  const callOptions = {
    log: c.log,
    mount: c.mount,
    signal: c.signal,
    reach: reachOf(c.mount.egress, config),
  };
  const { idToken, accessToken } = await tokensFor(callOptions, issuer, config, state, code);
  const { claimsOf } = await import('./verify.ts');
  const { claims } = await claimsOf(ring, c, { config, role, jwt: idToken });
  const { aud, azp, nonce, iat, auth_time, at_hash } = claims;
  const audiences = Array.isArray(aud) ? aud.map(String) : [String(aud)];
  const [header = ''] = idToken.split('.');
  const { alg } = JSON.parse(Buffer.from(header, 'base64url').toString()) as { alg: string };
  const oldestMs = c.nowMs - role.maxAgeMs - skewOf(role);
  const isRight =
    audiences.includes(config.oidcClientId) &&
    // A token can have further audiences if it was issued to this vault, or if the role accepts them.
    (azp === undefined
      ? audiences.every(
          (audience) => audience === config.oidcClientId || role.boundAudiences.includes(audience),
        )
      : azp === config.oidcClientId) &&
    typeof nonce === 'string' &&
    isSameSecret(nonce, state.nonce) &&
    typeof iat === 'number' &&
    iat * 1000 >= c.nowMs - LOGIN_MS_MAX - skewOf(role) &&
    (at_hash === undefined || at_hash === halfHash(accessToken, alg)) &&
    (role.maxAgeMs === 0 || Number(auth_time) * 1000 >= oldestMs);
  if (!isRight)
    throw wrongCredentials(
      'The ID token is not for this login: aud, azp, nonce, iat, at_hash or auth_time is wrong',
    );
  return {
    ...(await userInfoOf(callOptions, issuer, config, accessToken, claims['sub'])),
    ...claims,
  };
}

async function tokensFor(
  { log, mount, reach, signal }: IssuerContext,
  issuer: Issuer,
  config: JwtConfig,
  state: LoginState,
  code: string,
): Promise<{ readonly idToken: string; readonly accessToken: string }> {
  const request = { redirectUri: state.redirectUri, verifier: state.verifier, code };
  const response = await redeemCode(issuer, config, request, { reach, signal }).catch(
    () => undefined,
  );
  if (response === undefined || response.status >= 500) throw unavailable(mount.type);
  const { id_token: idToken, access_token: accessToken = '', error } = response.json ?? {};
  if (response.status === 200 && typeof idToken === 'string')
    return { idToken, accessToken: String(accessToken) };
  const errorCode =
    typeof error === 'string' && /^[a-z_]{1,64}$/.test(error) ? error : 'no ID token';
  log.warn(
    { mount: mount.path, status: response.status, said: errorCode },
    'An issuer returned no ID token',
  );
  throw wrongCredentials('The issuer rejected the authorization code');
}

/**
 * Claims from the userinfo endpoint, because many issuers only list groups there. They must be about the same person.
 */
async function userInfoOf(
  { reach, signal }: IssuerContext,
  { userinfo_endpoint }: Issuer,
  { oidcDiscoveryCaPem: ca, oidcDiscoveryUrl }: JwtConfig,
  accessToken: string,
  subject: unknown,
): Promise<Claims> {
  const address = addressNamedBy(oidcDiscoveryUrl, userinfo_endpoint);
  if (address === undefined || accessToken === '') return {};
  const headers = { authorization: `Bearer ${accessToken}` };
  const response = await requestJson(address, { headers, ca, reach, signal }).catch(
    () => undefined,
  );
  const { status, json = {} } = response ?? {};
  return status === 200 && json['sub'] === subject ? json : {};
}

function randomText(): string {
  return randomBytes(32).toString('base64url');
}
