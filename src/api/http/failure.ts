import { type ErrorCode, StrongroomError } from '../../lib/index.ts';
import { defaultHttpName, type Vault } from '../../vault/index.ts';
import { httpStatusOf } from '../calls/retry-advice.ts';
import type { Json } from './fields/json.ts';
import { HttpFault } from './message.ts';

/** Matches a camelCase field name in a message, except after a dot, where it names a setting of the node. */
const FIELD_NAME = /(?<![\w./-])[a-z]+(?:[A-Z][a-z]+)+(?![\w./-])/g;

/** Vault's error messages by our error code, for those that clients and their tests search for. */
const texts: Readonly<Record<string, string>> = {
  'auth.permission-denied': '1 error occurred:\n\t* permission denied\n\n',
  'auth.bad-token': 'bad token',
  'kv.check-and-set-mismatch': 'check-and-set parameter did not match the current version',
  'kv.check-and-set-required': 'check-and-set parameter required for this call',
  'seal.sealed': 'Vault is sealed',
  'seal.already-initialized': 'Vault is already initialized',
  'lease.not-found': 'invalid lease',
  'policy.password-not-found': 'policy does not exist',
  'transit.unknown-key': 'encryption key not found',
};

/** The error codes whose message is sent with a 404. Other 404 responses have none. */
const codesWithMessage: ReadonlySet<string> = new Set([
  'mount.not-found',
  'policy.password-not-found',
]);

export interface Refusal {
  readonly status: number;
  readonly body: Json;
  /** Stable code for programs, from docs/reference/errors.md. */
  readonly code?: ErrorCode;
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * Converts a failure to the status and text that clients of this API know.
 * @param method of HTTP: a read of something missing gets no text, but a write does.
 */
export function refusalOf(
  failure: StrongroomError | HttpFault,
  path: string,
  method = 'GET',
  isHarmless = false,
): Refusal {
  if (failure instanceof HttpFault)
    return {
      status: failure.status,
      body: (failure.body as Json | undefined) ?? { errors: [failure.message] },
    };
  return {
    ...describeRefusal(failure, path, method, isHarmless),
    code: failure.code,
  };
}

const ACCESSOR = /\/secret-id-accessor\/(?:lookup|destroy)$/;

/** Whether the token itself is invalid. Clients distinguish that from a denial by a policy through the message. */
function isTokenInvalid({ code, details }: StrongroomError): boolean {
  return (
    code === 'auth.permission-denied' &&
    ['no-token', 'bad-token'].includes(String(details['because']))
  );
}

/** Formats an exceeded quota as Vault does, because clients recognise its message and wait as its headers say. */
function overQuota({ details }: StrongroomError, path: string): Refusal {
  const allowance = {
    limit: Number(details['limit']),
    left: 0,
    resetMs: Number(details['retryAfterMs']),
  };
  const headers = allowanceHeaders(allowance);
  return {
    status: 429,
    body: { errors: [`request path "${path}": rate limit quota exceeded`] },
    headers: { 'retry-after': headers['x-ratelimit-reset'], ...headers },
  };
}

/** The headers that say what is left of a rate quota, and in how many seconds it is refilled. */
export function allowanceHeaders({
  limit,
  left,
  resetMs,
}: NonNullable<ReturnType<Vault['allowanceOf']>>) {
  return {
    'x-ratelimit-limit': String(limit),
    'x-ratelimit-remaining': String(left),
    'x-ratelimit-reset': String(Math.ceil(resetMs / 1000)),
  };
}

function describeRefusal(
  failure: StrongroomError,
  path: string,
  method: string,
  isHarmless: boolean,
): Refusal {
  const { code, traits, message, details } = failure;
  if (code === 'request.rate-limited' && 'quota' in details) return overQuota(failure, path);
  if (code === 'auth.wrong-credentials') return wrongCredentials(details);
  // A locked-out login gets two messages: Vault's for programs, and one that explains why a correct password fails.
  if (details['because'] === 'locked-out')
    return { status: 403, body: { errors: lines('permission denied', message) } };
  // Terraform only recognises by this status that a secret id was deleted with its role.
  if (details['because'] === 'role-absent' && ACCESSOR.test(path))
    return { status: 500, body: { errors: [`1 error occurred:\n\t* ${message}\n\n`] } };
  if (traits.http === 404 && code.endsWith('not-found') && !codesWithMessage.has(code))
    return { status: 404, body: { errors: needsWords(code, path, method) ? [message] : [] } };
  if (code === 'mount.not-found') return noRoute(path);
  if (code === 'mount.in-use') {
    const at = path.replace(/^sys\/(?:mounts|auth)\//, '');
    return {
      status: traits.http,
      body: { errors: lines(`path is already in use at ${at}/`, message) },
    };
  }
  const status = Number(details['pluginStatus'] ?? httpStatusOf(failure, isHarmless));
  const text = textOf(failure, path);
  const { refusal } = details;
  if (typeof refusal !== 'string') return { status, body: { errors: [text] } };
  // Clients show all errors, but recognise the cause by the first. An invalid token gets only Vault's message.
  const errors = isTokenInvalid(failure) ? [text] : lines(text, `strongroom why ${refusal}`);
  return { status, body: { errors }, headers: { 'x-strongroom-refusal': refusal } };
}

/** Joins two error messages with a line end, because Vault's command line prints none between them. */
function lines(first: string, second: string): readonly string[] {
  return [first.endsWith('\n') ? first : `${first}\n`, second];
}

/** Whether a 404 needs a message. A wrong namespace always does, because the caller would search in vain. */
function needsWords(code: string, path: string, method: string): boolean {
  if (code === 'namespace.not-found' && !path.startsWith('sys/namespaces')) return true;
  return method === 'POST' || method === 'PUT';
}

/** The path that Vault's command line reads before each `kv` command. It prints the reason if that fails. */
const PREFLIGHT = /^sys\/internal\/ui\/mounts\/(.+?)\/?$/s;

/** Vault's agent and proxy log in again only if a 403 has both phrases. */
const INVALID_TOKEN = '2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n';

function textOf(failure: StrongroomError, path: string): string {
  if (isTokenInvalid(failure))
    return failure.details['because'] === 'no-token' ? 'permission denied' : INVALID_TOKEN;
  const { code, message } = failure;
  const preflight = code === 'auth.permission-denied' ? PREFLIGHT.exec(path)?.[1] : undefined;
  if (code === 'token.not-renewable') return notRenewable(message);
  if (preflight === undefined) return texts[code] ?? withHttpNames(message);
  return `preflight capability check returned 403, please ensure client's policies grant access to path "${preflight}/"`;
}

/** Clients look for Vault's phrase, and people need the reason if the token itself is renewable. */
function notRenewable(message: string): string {
  const reason = message.replace(/^Cannot renew the token: /, '');
  return reason.startsWith('it is ')
    ? 'lease is not renewable'
    : `lease is not renewable: ${reason}`;
}

/** The message that Vault's clients expect for a failed login. `strongroom why` shows the real reason. */
const NOT_VALIDATED =
  'error validating token: no known key successfully validated the token signature, or no role lets it in';

const NOT_FOR_ROLE = 'the token is not valid for this role, or the role does not let its caller in';

/** The response that clients expect to any failed login, by type of auth method. */
const refusedLogins: Readonly<Record<string, readonly [status: number, text: string]>> = {
  approle: [400, 'invalid role or secret ID'],
  userpass: [400, 'invalid username or password'],
  ldap: [400, 'ldap operation failed: failed to bind as user'],
  github: [400, 'the token is invalid, or the user is not part of required org'],
  jwt: [400, NOT_VALIDATED],
  oidc: [400, NOT_VALIDATED],
  cert: [400, 'invalid certificate or no client certificate supplied'],
  kubernetes: [403, 'permission denied'],
  aws: [400, 'the signed request is refused by STS, or no role lets its caller in'],
  gcp: [400, NOT_FOR_ROLE],
  azure: [400, NOT_FOR_ROLE],
};

function wrongCredentials({ method, refusal }: StrongroomError['details']): Refusal {
  const [status, text] = refusedLogins[String(method)] ?? [400, 'the login is refused'];
  const headers = typeof refusal === 'string' ? { 'x-strongroom-refusal': refusal } : {};
  return { status, body: { errors: [text] }, headers };
}

export function noRoute(path: string): Refusal {
  const text = `no handler for route "${path}". route entry not found.`;
  const hints = path.startsWith('sys/storage/raft/snapshot-auto/')
    ? ['Scheduled snapshots are set with "backups" in the configuration of the nodes']
    : [];
  return { status: 404, body: { errors: [text, ...hints] } };
}

/**
 * The refusal of a path without a route.
 * @param mounted the engine or auth method there, if there is one.
 */
export function noPath(path: string, mounted: unknown): Refusal {
  const isOwn = /^(?:sys|auth\/token|identity|cubbyhole|agent-registry)\//.test(path);
  if (mounted === undefined && !isOwn) return noRoute(path);
  return { status: 404, body: { errors: [unsupported('path')] } };
}

export function unsupported(what: 'path' | 'operation'): string {
  return `1 error occurred:\n\t* unsupported ${what}\n\n`;
}

/** Replaces field names in a text by their names in HTTP requests. */
function withHttpNames(text: string): string {
  return text.replace(FIELD_NAME, defaultHttpName);
}
