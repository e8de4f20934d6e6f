import type { http } from '../../wire/index.ts';
import { loginWithBrowser } from '../browser-login.ts';
import { cloudIdentity, hasCloudIdentity } from '../cloud-identity.ts';
import { usageError } from '../errors/usage.ts';
import { readKeyValues } from '../input/key-values.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { isNamedInPath } from '../logins.ts';
import { withSecondFactor } from '../second-factor.ts';
import { required, UNWRAPPED, Wrapped } from './api.ts';
import { type CommandCall, command, countArgs, type VaultCommands } from './command.ts';
import { count, duration, isSwitch, list, pairs, printed, text } from './flags.ts';
import { hiddenArgument } from './hidden-argument.ts';
import { fieldsOf, keyValues, quoted } from './printer.ts';
import { storeToken } from './token-file.ts';

const LOGGED_IN = `Success! You are now authenticated. The token information displayed below
is already stored in the token helper. You do NOT need to run "vault login"
again. Future Vault requests will automatically use this token.

`;

const WAITS_FOR_FACTOR = `A login request was issued that is subject to MFA validation. Please make sure
to validate the login by sending another request to sys/mfa/validate endpoint.

`;

const byAccessor = { accessor: isSwitch('the argument is the accessor of a token') };
const increment = duration('the new lifetime, from now', { short: 'i' });

const loginFlags = {
  ...printed,
  method: text('the auth method: token, userpass, ldap, oidc ...'),
  path: text('the mount path of the auth method'),
  'no-store': isSwitch('do not store the token'),
  'no-print': isSwitch('do not print the token'),
  'token-only': isSwitch('print only the token, and do not store it'),
};

const newTokenFlags = {
  ...printed,
  policy: list('a policy for the token'),
  role: text('create the token from this token role'),
  ttl: duration('its lifetime, unless it is renewed'),
  'explicit-max-ttl': duration('its maximum lifetime, including renewals'),
  period: duration('it never expires as long as it is renewed this often'),
  'use-limit': count('how often it can be used'),
  renewable: isSwitch('whether it can be renewed: -renewable=false'),
  orphan: isSwitch('it outlives your own token'),
  'no-default-policy': isSwitch('it does not have the policy "default"'),
  type: text('its type; batch tokens are not stored', { choices: ['service', 'batch'] }),
  'display-name': text('its name in the audit log'),
  metadata: pairs('metadata for the audit log'),
  'entity-alias': text('the alias of its owner, which the role must allow'),
  id: text('the token itself, of your own choice'),
};

/** Commands for tokens, leases and logins. */
export const tokenCommands: VaultCommands = {
  login: command({
    about: 'log in, and store the token for later commands',
    args: ['data...'],
    flags: loginFlags,
    modes: { 'no-print': ['method', 'path'], 'token-only': ['method', 'path', 'no-store'] },
    run: login,
  }),
  'token create': command({
    about: 'create a token with some of your own permissions',
    flags: newTokenFlags,
    request: (c) => ['POST', createPath(c), newToken(c)],
  }),
  'token lookup': command({
    about: 'show a token, or your own',
    args: ['[token]'],
    flags: { ...printed, ...byAccessor },
    request(c) {
      const { suffix, body } = namedToken(c);
      return [body === undefined ? 'GET' : 'POST', `auth/token/lookup${suffix}`, body];
    },
  }),
  'token renew': command({
    about: 'renew a token, or your own',
    args: ['[token]'],
    flags: { ...printed, ...byAccessor, increment },
    request(c) {
      const { suffix, body } = namedToken(c);
      return [
        'PUT',
        `auth/token/renew${suffix}`,
        { increment: c.flags.text('increment'), ...body },
      ];
    },
  }),
  'token revoke': command({
    about: 'revoke a token and its child tokens',
    args: ['[token]'],
    flags: {
      ...byAccessor,
      self: isSwitch('revoke your own token'),
      mode: text(
        'orphan: keep its child tokens; path: revoke all tokens that were issued below the path in the argument',
        { choices: ['orphan', 'path'] },
      ),
    },
    modes: { self: [], accessor: [] },
    request(c, path) {
      countArgs(c.args, c.flags.flag('self') === true ? 0 : 1);
      const mode = c.flags.text('mode');
      if (mode === 'path') return ['PUT', `sys/leases/revoke-prefix/${path}`, {}];
      const { suffix, body = {} } = namedToken(c);
      return ['PUT', `auth/token/revoke${mode === 'orphan' ? '-orphan' : suffix}`, body];
    },
    done: () => 'Success! Revoked token (if it existed)',
  }),
  'token capabilities': command({
    about: 'show what a token, or your own, may do at a path',
    args: ['[token]', 'path'],
    flags: { format: printed.format },
    request: ({ args: [first, path] }) =>
      path === undefined
        ? ['POST', 'sys/capabilities-self', { paths: [first] }]
        : ['POST', 'sys/capabilities', { token: first, paths: [path] }],
    async print(c, { data }: http.Envelope<{ readonly capabilities: readonly string[] }>) {
      const { capabilities } = required(data);
      await c.out.print(capabilities, () => `${capabilities.join(', ')}\n`);
    },
  }),
  'print token': command({
    about: 'print the token that commands use',
    isLocal: true,
    run: async (c) => c.out.line(c.api.token ?? ''),
  }),
  'lease lookup': command({
    about: 'show a lease',
    args: ['lease'],
    flags: printed,
    request: (_, lease_id) => ['PUT', 'sys/leases/lookup', { lease_id }],
  }),
  'lease renew': command({
    about: 'extend a lease',
    args: ['lease'],
    flags: { ...printed, increment },
    request: (c, lease_id) => [
      'PUT',
      'sys/leases/renew',
      { lease_id, increment: c.flags.text('increment') },
    ],
  }),
  'lease revoke': command({
    about: 'end a lease, or all below a prefix',
    args: ['lease'],
    flags: {
      prefix: isSwitch('revoke all leases that begin with the argument'),
      force: isSwitch('delete them even if their engine fails to revoke them', { short: 'f' }),
      sync: isSwitch('wait until the revocation has finished'),
    },
    run: revokeLease,
  }),
};

function createPath({ flags }: CommandCall<'role' | 'orphan'>): string {
  const role = flags.text('role');
  // An empty role, such as from an unset shell variable, is refused. Otherwise the new token would have all rights of
  // the caller.
  if (role === '') throw usageError('The role is empty: name one, or leave out -role');
  if (role !== undefined) return `auth/token/create/${role}`;
  return `auth/token/create${flags.flag('orphan') === true ? '-orphan' : ''}`;
}

function newToken({ flags }: CommandCall<keyof typeof newTokenFlags>): object {
  return {
    id: flags.text('id'),
    policies: flags.all('policy'),
    ttl: flags.text('ttl'),
    explicit_max_ttl: flags.text('explicit-max-ttl'),
    period: flags.text('period'),
    num_uses: flags.text('use-limit'),
    display_name: flags.text('display-name'),
    renewable: flags.flag('renewable'),
    no_default_policy: flags.flag('no-default-policy'),
    type: flags.text('type'),
    entity_alias: flags.text('entity-alias'),
    meta: flags.pairs('metadata'),
    no_parent: (flags.has('role') && flags.flag('orphan')) || undefined,
  };
}

async function revokeLease(
  c: CommandCall<'force' | 'prefix' | 'sync'>,
  lease_id: string,
): Promise<void> {
  const isForced = c.flags.flag('force') === true;
  const isPrefix = c.flags.flag('prefix') === true;
  if (isForced && !isPrefix) throw usageError('Specifying -force requires also specifying -prefix');
  const sync = c.flags.flag('sync');
  if (isForced) await c.api.send('PUT', `sys/leases/revoke-force/${lease_id}`);
  else if (isPrefix) await c.api.send('PUT', `sys/leases/revoke-prefix/${lease_id}`, { sync });
  else await c.api.send('PUT', 'sys/leases/revoke', { lease_id, sync });
  const what = isPrefix ? 'any leases with prefix' : 'lease';
  c.out.line(
    isForced || sync === true
      ? `Success! ${isForced ? 'Force revoked' : 'Revoked'} ${what}: ${lease_id}`
      : 'All revocation operations queued successfully!',
  );
}

/** Logs in with an existing token, or with the credentials of an auth method. */
async function login(c: CommandCall<keyof typeof loginFlags>): Promise<void> {
  const { flags, io, out } = c;
  const method = flags.text('method') ?? 'token';
  if (method === 'token' && flags.has('path'))
    throw usageError(
      'The flag -path has no effect without -method: tokens are checked at one place',
    );
  const isAlone = flags.flag('token-only') === true;
  const isStored = !isAlone && flags.flag('no-store') !== true;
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
  if (isAlone) return io.out(io.isTerminal ? `${token}\n` : token);
  if (isStored) {
    storeToken(io, token);
    if (io.env['VAULT_TOKEN'])
      io.err('WARNING! The VAULT_TOKEN environment variable is set! It takes precedence.\n');
  }
  if (flags.flag('no-print') === true || (await out.field(fieldsOf(body)))) return;
  await out.print(body, () => `${isStored ? LOGGED_IN : ''}${keyValues(quoted(fieldsOf(body)))}`);
}

type TokenInfo = Required<Pick<http.Auth, 'accessor' | 'policies' | 'renewable'>> & {
  readonly ttl: number;
  readonly meta: Readonly<Record<string, string>> | null;
};

async function ownToken(c: CommandCall<never>): Promise<http.Envelope> {
  const token = (await hiddenArgument(c, 'Token')).replace(/^token=/, '').trim();
  if (token === '') throw usageError('A token must be passed to auth');
  const headers = { 'x-vault-token': token, ...UNWRAPPED };
  const path = 'auth/token/lookup-self';
  const { data } = await c.api.fetch<http.Envelope<TokenInfo>>('GET', path, undefined, headers);
  const { accessor, policies, ttl, renewable, meta } = required(data);
  const auth = { client_token: token, accessor, policies, lease_duration: ttl, renewable };
  return { data: null, auth: { ...auth, metadata: meta } };
}

async function byMethod(c: CommandCall<'path'>, method: string) {
  const mount = trimSlashes(c.flags.text('path') ?? method);
  const { username, ...data } = await readKeyValues(c.args, c.io, true);
  if (method === 'oidc') return await byBrowser(c, mount, data);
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
async function byBrowser({ api, io }: CommandCall<never>, mount: string, data: object) {
  return await loginWithBrowser(io, mount, textsIn(data), async ({ method, path, query, body }) => {
    const at = query === undefined ? path : `${path}?${new URLSearchParams(query).toString()}`;
    const sent = body === undefined ? undefined : (JSON.parse(body) as object);
    return await api.fetch(method, at, sent);
  });
}

/** Returns how a request names its token: by the argument, by `-accessor`, or as the caller's own. @throws StrongroomError `cli.usage` */
function namedToken({ flags, args }: CommandCall<'accessor'>): { suffix: string; body?: object } {
  const [token] = args;
  if (flags.flag('accessor') !== true)
    return token === undefined ? { suffix: '-self' } : { suffix: '', body: { token } };
  countArgs(args, 1);
  return { suffix: '-accessor', body: { accessor: token } };
}
