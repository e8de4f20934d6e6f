import {
  type Payload,
  POD_ACCOUNT,
  parseExactly,
  StrongroomError,
  stringifyExactly,
} from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { readKeyValues } from '../input/key-values.ts';
import { readSecretText } from '../input/secret-text.ts';
import type { CliIo, PathRequest, Target } from '../io.ts';
import { CLOUD_FIELDS, cloudIdentity } from './cloud-identity.ts';
import { waitingLogin, withSecondFactor } from './second-factor.ts';

/** The input of an auth method: public fields, and one secret. */
interface LoginFields {
  readonly fields: readonly string[];
  readonly secret?: string;
  /** The field that is part of the path, and not of the body. */
  readonly inPath?: string;
  /** The default file with the secret. */
  readonly secretFile?: string;
}

/** The file with a pod's service account token. */
export const POD_TOKEN = `${POD_ACCOUNT}/token`;

const table: Readonly<Record<string, LoginFields>> = {
  userpass: { fields: ['username'], secret: 'password', inPath: 'username' },
  ldap: { fields: ['username'], secret: 'password', inPath: 'username' },
  github: { fields: [], secret: 'token' },
  approle: { fields: ['role_id'], secret: 'secret_id' },
  // The audience is for the service that signs the token of a CI job.
  jwt: { fields: ['role', 'audience'], secret: 'jwt' },
  kubernetes: {
    fields: ['role'],
    secret: 'jwt',
    secretFile: POD_TOKEN,
  },
  aws: { fields: CLOUD_FIELDS.aws },
  azure: { fields: CLOUD_FIELDS.azure },
  gcp: { fields: CLOUD_FIELDS.gcp },
  cert: { fields: ['name'] },
  oidc: { fields: ['role', 'port'] },
};

/** The known auth methods. Logins with other plug-ins work, too. */
export const methods = ['token', ...Object.keys(table)];

/** Whether the path for logins ends with the username. */
export const isNamedInPath = (method: string) => table[method]?.inPath !== undefined;

export interface Login {
  readonly method: string;
  /** The auth method's mount path below "auth/". */
  readonly path: string;
  /** The typed login fields, such as "username=ana". */
  readonly args: readonly string[];
}

/** Logs in with an auth method. @returns the token and the whole response. @throws StrongroomError */
export async function loginWith(
  io: CliIo,
  target: Target,
  { method, path, args }: Login,
): Promise<{ readonly token: string; readonly answer: Payload }> {
  const accepted = table[method];
  const send = async (request: PathRequest) =>
    parseExactly(await io.request(target, request)) as http.Envelope;
  let response: http.Envelope;
  if (accepted === undefined) {
    const body = stringifyExactly(await readKeyValues(args, io));
    const login = send({ method: 'PUT', path: `auth/${path}/login`, body });
    response = await login.catch((error: unknown) => {
      throw orMistyped(error, method);
    });
  } else if (method === 'oidc') {
    const { loginWithBrowser } = await import('./browser-login.ts');
    response = await loginWithBrowser(io, path, fieldsOf(accepted, args), send);
  } else {
    response = await loginByTable(io, path, { accepted, args, method }, send);
  }
  const completed = await withSecondFactor(io, response, (body) =>
    send({ method: 'PUT', path: 'sys/mfa/validate', body: stringifyExactly(body) }),
  );
  if (completed === undefined) throw noCode(response);
  const { client_token: token, ...answer } = completed.auth ?? {};
  if (typeof token === 'string' && token !== '') return { token, answer };
  throw new StrongroomError('node.internal', 'The cluster returned no token');
}

async function loginByTable(
  io: CliIo,
  path: string,
  { accepted, args, method }: { readonly accepted: LoginFields } & Pick<Login, 'args' | 'method'>,
  send: (request: PathRequest) => Promise<http.Envelope>,
): Promise<http.Envelope> {
  const { audience, ...typed } = fieldsOf(accepted, args);
  const fields = await cloudIdentity(io, method, typed);
  const { secret, secretFile, inPath } = accepted;
  const from = fields[secret ?? ''] ?? (secretFile === undefined ? undefined : `@${secretFile}`);
  const ofJob =
    secret === 'jwt' && from === undefined ? await identityOfJob(io, audience) : undefined;
  const roleId = typed['role_id'] ?? '';
  const body = {
    ...fields,
    ...(/^(?:@|env:)/.test(roleId) ? { role_id: await readSecretText(io, roleId, 'role id') } : {}),
    ...(secret === undefined
      ? {}
      : { [secret]: ofJob ?? (await readSecretText(io, from, secret.replace('_', ' '))) }),
  };
  const name = inPath === undefined ? '' : `/${fields[inPath] ?? ''}`;
  if (name === '/') throw usageError(`${inPath}=NAME is required`);
  const at = `auth/${path}/login${name}`;
  return await send({ method: 'PUT', path: at, body: stringifyExactly(body) });
}

/** Returns the signed identity of the current CI job, if the service issues one. */
async function identityOfJob(io: CliIo, audience?: string): Promise<string | undefined> {
  const { jobIdentity } = await import('../../delivery/run/index.ts');
  return await jobIdentity(io.env, audience);
}

/**
 * Adds to a failed login that the method may be mistyped, because the refusal does not say that nothing is mounted
 * there.
 */
function orMistyped(error: unknown, method: string): unknown {
  if (!(error instanceof StrongroomError) || error.traits.http >= 500) return error;
  return new StrongroomError(
    error.code,
    `${error.message}. Unless "${method}" is a plug-in of yours, the method must be one of ${methods.join(', ')}`,
    { details: error.details, traits: error.traits, cause: error },
  );
}

function noCode(response: http.Envelope): StrongroomError {
  const { id = '', factors = [] } = waitingLogin(response) ?? {};
  const codes = factors.map(([first]) => `${first?.id}=CODE`).join();
  return usageError(
    `Cannot prompt for the MFA code without a terminal: to get the token, run "strongroom write sys/mfa/validate mfa_request_id=${id} mfa_payload=${codes}" within five minutes`,
  );
}

/** Parses the typed login fields. @throws StrongroomError `cli.usage`, without repeating a value. */
function fieldsOf(
  { fields, secret }: LoginFields,
  args: readonly string[],
): Readonly<Record<string, string>> {
  const names = [...fields, ...(secret === undefined ? [] : [secret])];
  const entries = args.map((argument): [string, string] => {
    const [, name = '', value = ''] = /^([a-z_]+)=(.*)$/s.exec(argument) ?? [];
    if (names.includes(name)) return [name, value];
    throw usageError(
      `Invalid login fields: this method takes ${names.map((field) => `${field}=...`).join(' ')}`,
    );
  });
  return Object.fromEntries(entries);
}
