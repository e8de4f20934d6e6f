import { createHash, randomUUID } from 'node:crypto';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { CompactSign, exportJWK, generateKeyPair } from 'jose';
import { testIdentity } from './tls.ts';

export type Claims = Readonly<Record<string, unknown>>;

export interface IdentityProvider extends AsyncDisposable {
  /** Its name, which is also its address. */
  readonly issuer: string;
  /** PEM: the authority of its certificate. */
  readonly ca: string;
  readonly jwksUrl: string;
  /** The user who logs in with a browser. A test can change it. */
  person: Claims;
  /** Information about the user besides the ID token. */
  userInfo: Record<string, unknown>;
  /** Changed claims for the next ID tokens. */
  forged: Claims;
  /** Requested paths. */
  readonly asked: string[];
  isDown: boolean;
  /** The client was registered to send its secret in the form, not in a header like others. */
  isPostOnly: boolean;
  sign(claims: Claims, header?: Record<string, unknown>): Promise<string>;
  /** From now on, signs with another key. The previous one is withdrawn. */
  rotate(): Promise<void>;
}

interface Begun {
  readonly challenge: string;
  readonly nonce: string;
  readonly redirectUri: string;
}

/** A small OpenID provider over TLS on loopback: discovery, keys, codes for browsers, tokens, user info. */
export async function startIdentityProvider(options: {
  readonly clientId: string;
  readonly clientSecret: string;
  /** The vault's time, for signed tokens. */
  readonly nowMs: () => number;
}): Promise<IdentityProvider> {
  const identity = await testIdentity();
  const codes = new Map<string, Begun>();
  const newKey = async () => ({ kid: randomUUID(), pair: await generateKeyPair('ES256') });
  let key = await newKey();

  const token = async (form: URLSearchParams, authorization: string | undefined) => {
    const { clientId, clientSecret } = options;
    const credentials = Buffer.from(`${clientId}:${clientSecret}`).toString('base64');
    // A client must not use both methods in one request (RFC 6749 2.3).
    const isProven = provider.isPostOnly
      ? form.get('client_id') === clientId &&
        form.get('client_secret') === clientSecret &&
        authorization === undefined
      : authorization === `Basic ${credentials}` && !form.has('client_secret');
    if (!isProven) return { error: 'invalid_client' };
    const begun = codes.get(form.get('code') ?? '');
    codes.delete(form.get('code') ?? '');
    const verifier = createHash('sha256').update(form.get('code_verifier') ?? '');
    const isRight =
      begun?.challenge === verifier.digest('base64url') &&
      begun.redirectUri === form.get('redirect_uri');
    if (!isRight) return { error: 'invalid_grant' };
    const claims = { aud: clientId, nonce: begun.nonce, ...provider.person, ...provider.forged };
    return { id_token: await provider.sign(claims), access_token: 'opaque', token_type: 'Bearer' };
  };

  const server = createServer({ cert: identity.certificate, key: identity.privateKey });
  server.on('request', (request, response) => {
    const tell = (status: number, body: object, headers = {}) => {
      response.writeHead(status, { 'content-type': 'application/json', ...headers });
      response.end(JSON.stringify(body));
    };
    const serve = async () => {
      const url = new URL(request.url ?? '/', provider.issuer);
      provider.asked.push(url.pathname);
      if (provider.isDown) return tell(500, {});
      const query = url.searchParams;
      if (url.pathname === '/.well-known/openid-configuration')
        return tell(200, {
          issuer: provider.issuer,
          jwks_uri: provider.jwksUrl,
          authorization_endpoint: `${provider.issuer}/authorize`,
          token_endpoint: `${provider.issuer}/token`,
          userinfo_endpoint: `${provider.issuer}/userinfo`,
        });
      // An issuer of tokens without a login page, like `identity/oidc` of a vault.
      if (url.pathname === '/programs/.well-known/openid-configuration')
        return tell(200, { issuer: `${provider.issuer}/programs`, jwks_uri: provider.jwksUrl });
      if (url.pathname === '/keys') {
        // The type that Kubernetes API servers send.
        const type = 'application/jwk-set+json';
        if (!request.headers.accept?.includes(type)) return tell(406, {});
        const jwk = { ...(await exportJWK(key.pair.publicKey)), kid: key.kid, use: 'sig' };
        return tell(200, { keys: [jwk] }, { 'content-type': type });
      }
      if (url.pathname === '/authorize') {
        const code = randomUUID();
        const redirectUri = query.get('redirect_uri') ?? '';
        const challenge = query.get('code_challenge') ?? '';
        codes.set(code, { challenge, nonce: query.get('nonce') ?? '', redirectUri });
        const back = new URL(redirectUri);
        back.searchParams.set('code', code);
        back.searchParams.set('state', query.get('state') ?? '');
        return tell(302, {}, { location: back.href });
      }
      if (url.pathname === '/token') {
        const form = new URLSearchParams(await text(request));
        const given = await token(form, request.headers.authorization);
        return tell('error' in given ? 400 : 200, given);
      }
      if (url.pathname === '/userinfo') return tell(200, provider.userInfo);
      return tell(404, {});
    };
    serve().catch(() => response.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const issuer = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const provider: IdentityProvider = {
    issuer,
    ca: identity.ca,
    jwksUrl: `${issuer}/keys`,
    person: { sub: 'u1' },
    userInfo: {},
    forged: {},
    asked: [],
    isDown: false,
    isPostOnly: false,
    sign(claims, header = {}) {
      const seconds = Math.floor(options.nowMs() / 1000);
      const whole = { iss: issuer, iat: seconds, exp: seconds + 300, ...claims };
      const given = Object.fromEntries(
        Object.entries(whole).filter(([, one]) => one !== undefined),
      );
      return new CompactSign(Buffer.from(JSON.stringify(given)))
        .setProtectedHeader({ alg: 'ES256', kid: key.kid, ...header })
        .sign(key.pair.privateKey, { crit: { 'unheard-of': true } });
    },
    async rotate() {
      key = await newKey();
    },
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
  return provider;
}
