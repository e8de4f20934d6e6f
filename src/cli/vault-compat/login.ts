import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { readKeyValues } from '../input/key-values.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { loginWithBrowser } from '../login/browser-login.ts';
import { cloudIdentity, hasCloudIdentity } from '../login/cloud-identity.ts';
import { isNamedInPath } from '../login/logins.ts';
import { withSecondFactor } from '../login/second-factor.ts';
import { printValue } from '../output/print-value.ts';
import { storeIssuer } from '../requests/token-issuer.ts';
import { UNWRAPPED } from './api.ts';
import { required, Wrapped } from './failures.ts';
import type { VaultCall } from './form.ts';
import { hiddenArgument } from './hidden-argument.ts';
import { documentOf, fieldsOf, keyValues, quoted } from './printer.ts';
import { storeToken, tokenFile } from './token-file.ts';

const LOGGED_IN = `Success! You are now authenticated. The token information displayed below
is already stored in the token helper. You do NOT need to run "vault login"
again. Future Vault requests will automatically use this token.

`;

const WAITS_FOR_FACTOR = `A login request was issued that is subject to MFA validation. Please make sure
to validate the login by sending another request to sys/mfa/validate endpoint.

`;

/** Logs in with an existing token, or with the credentials of an auth method. */
export async function login(
  c: VaultCall<'method' | 'path' | 'no-store' | 'no-print' | 'token-only'>,
): Promise<void> {
  const { options, io, out } = c;
  const method = options.text('method') ?? 'token';
  if (method === 'token' && options.has('path'))
    throw usageError('The flag -path has no effect without -method');
  const isAlone = options.flag('token-only');
  const isStored = !isAlone && !options.flag('no-store');
  const first = await (method === 'token' ? ownToken(c) : byMethod(c, method)).catch(
    async (error: unknown): Promise<http.Envelope> => {
      if (!(error instanceof Wrapped)) throw error;
      const { token } = error;
      // A wrapped login is unwrapped at once if its token is to be stored. Otherwise it is meant for somebody else.
      if (isStored) return await c.api.unwrap(token);
      if (isAlone) return { auth: { client_token: token } };
      throw error;
    },
  );
  const body = await withSecondFactor(io, first, (codes) =>
    c.api.fetch('PUT', 'sys/mfa/validate', codes),
  );
  if (body === undefined) {
    io.err(WAITS_FOR_FACTOR);
    return await out.print(first, () => keyValues(fieldsOf(first)));
  }
  const token = required(body.auth).client_token;
  if (isAlone) return printValue(io, token);
  if (isStored) {
    const file = tokenFile(io);
    const get = (path: string) => c.api.get(path, { 'x-vault-token': token });
    if (file !== undefined) await storeIssuer(file, { token, urls: c.api.clusterUrls, get });
    storeToken(io, token);
    const variable = c.api.tokenVariable;
    if (variable !== undefined)
      io.err(`WARNING! The ${variable} environment variable is set! It takes precedence.\n`);
  }
  if (options.flag('no-print') || (await out.fieldOf(body))) return;
  await out.print(
    documentOf(body),
    () => `${isStored ? LOGGED_IN : ''}${keyValues(quoted(fieldsOf(body)))}`,
  );
}

type TokenInfo = Required<
  Pick<http.Auth, 'accessor' | 'policies' | 'renewable' | 'entity_id' | 'orphan'>
> & {
  readonly identity_policies?: readonly string[];
  readonly ttl: number;
  readonly meta: Readonly<Record<string, string>> | null;
};

async function ownToken(c: VaultCall): Promise<http.Envelope> {
  const token = (await hiddenArgument(c, 'Token')).replace(/^token=/, '').trim();
  if (token === '') throw usageError('A token must be passed to auth');
  const headers = { 'x-vault-token': token, ...UNWRAPPED };
  const path = 'auth/token/lookup-self';
  const { data } = await c.api.fetch<http.Envelope<TokenInfo>>('GET', path, undefined, headers);
  const info = required(data);
  const { accessor, policies, identity_policies, renewable, entity_id, orphan } = info;
  const auth = {
    client_token: token,
    accessor,
    policies: identity_policies ? [...new Set([...policies, ...identity_policies])] : policies,
    token_policies: policies,
    ...(identity_policies && { identity_policies }),
    lease_duration: info.ttl,
    metadata: info.meta,
  };
  return { auth: { ...auth, renewable, entity_id, orphan } };
}

async function byMethod(c: VaultCall<'path'>, method: string) {
  const mount = trimSlashes(c.options.text('path') ?? method);
  const { username, ...data }: Record<string, unknown> = await readKeyValues(c.args, c.io, {
    isTyped: true,
  });
  if (method === 'oidc') return await byBrowser(c, mount, data);
  if (method === 'github')
    data['token'] ??=
      c.io.env['VAULT_AUTH_GITHUB_TOKEN'] ||
      (await c.io.askHidden('GitHub Personal Access Token (will be hidden): '));
  if (!isNamedInPath(method)) {
    const typed = username === undefined ? data : { ...data, username };
    const fields = hasCloudIdentity(method)
      ? await cloudIdentity(c.io, method, textsIn(typed))
      : typed;
    return await c.api.fetch('PUT', `auth/${mount}/login`, fields);
  }
  if (typeof username !== 'string') throw usageError('"username" must be specified');
  const password = data['password'] ?? (await c.io.askHidden('Password (will be hidden): '));
  return await c.api.fetch('PUT', `auth/${mount}/login/${username}`, { ...data, password });
}

function textsIn(data: object): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(data).map(([name, value]) => [name, String(value)]));
}

/** Logs in with a browser that returns to this machine. See `loginWithBrowser`. */
async function byBrowser({ api, io }: VaultCall, mount: string, data: object) {
  return await loginWithBrowser(io, mount, textsIn(data), async ({ method, path, query, body }) => {
    const at = query === undefined ? path : `${path}?${new URLSearchParams(query).toString()}`;
    const sent = body === undefined ? undefined : (JSON.parse(body) as object);
    return await api.fetch(method, at, sent);
  });
}
