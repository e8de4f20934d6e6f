import { createHash } from 'node:crypto';
import {
  concatBytes,
  invalidRequest,
  type Random,
  type Reach,
  whyNoResponse,
} from '../../../lib/index.ts';
import { sendOutside } from '../../../outbound/egress/index.ts';
import {
  type Login,
  type LoginResponse,
  type PasswordServer,
  requireGone,
  serverRefused,
  serverUnreachable,
} from '../../account-rotation/index.ts';
import type { Permissions, TopicPermissions } from './permissions.ts';
import type { Broker } from './records.ts';

/** The rights of a RabbitMQ login. */
export interface UserRights {
  /** The login's tags, such as "administrator", separated by commas. */
  readonly tags: string;
  readonly vhosts: Readonly<Record<string, Permissions>>;
  readonly vhostTopics: Readonly<Record<string, Readonly<Record<string, TopicPermissions>>>>;
}

interface Answer {
  readonly status: number;
  /** The response's JSON; undefined if the response is not from the broker, but for example from a proxy. */
  readonly json: Readonly<Record<string, unknown>> | undefined;
}

const SALT_BYTES = 4;
const UNDO_MS = 10_000;
/** The reasons with which the broker reports a wrong password. Newer releases send the second one. */
const WRONG_PASSWORD = ['Login failed', 'Not_Authorized'] as const;
/** The reasons for refusing a login that the broker only sends after a correct password. */
const CLOSED_TO_LOGIN: readonly unknown[] = [
  'Not management user',
  'User can only log in via localhost',
];
/** Advice to add to errors, by the `reason` in the broker's response. */
const HINTS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    WRONG_PASSWORD.map((reason) => [reason, 'the password of the connection is wrong']),
  ),
  'User can only log in via localhost': "the connection's user may log in only from localhost",
  'Not management user': "the connection's user is not an administrator",
  'Not administrator user': "the connection's user is not an administrator",
  vhost_or_user_not_found: 'there is no such vhost',
  vhost_not_found: 'there is no such vhost',
  invalid_regexp: 'a pattern of the role is not a regular expression',
};

/** The management API of a broker, which creates its logins. */
export class Management implements PasswordServer, AsyncDisposable {
  readonly #broker: Pick<Broker, 'uri' | 'tlsCa'>;
  readonly #login: Login;
  readonly #random: Random;
  readonly #reach: Reach;

  /** @param reach the network addresses that the client may connect to; undefined: all. */
  constructor(broker: Pick<Broker, 'uri' | 'tlsCa'>, login: Login, random: Random, reach: Reach) {
    this.#reach = reach;
    this.#broker = broker;
    this.#login = login;
    this.#random = random;
  }

  /** Tests the vault's login at the broker. @throws StrongroomError if it may not manage others. */
  async check(signal: AbortSignal): Promise<void> {
    const what = 'Cannot log in at RabbitMQ';
    const { json } = await this.#done(what, 'GET', '/api/whoami', signal);
    if (!tagsIn(json).split(',').includes('administrator'))
      throw serverRefused(what, '403', HINTS['Not administrator user']);
  }

  async hasUser(username: string, signal: AbortSignal): Promise<boolean> {
    const what = 'Cannot look up the login at RabbitMQ';
    const response = await this.#send(what, 'GET', userPath(username), signal);
    if (isAbsent(response)) return false;
    throwUnlessDone(what, response);
    return true;
  }

  /** Creates a login with its permissions, and leaves nothing behind if that fails. */
  async makeUser(
    { username, password }: Login,
    { tags, vhosts, vhostTopics }: UserRights,
    signal: AbortSignal,
  ): Promise<void> {
    const what = 'Cannot create the login at RabbitMQ';
    const put = (path: string, body: object) => this.#done(what, 'PUT', path, signal, body);
    try {
      await put(userPath(username), { ...this.#hashed(password), tags });
      const name = encodeURIComponent(username);
      for (const [vhost, rights] of Object.entries(vhosts))
        await put(`/api/permissions/${encodeURIComponent(vhost)}/${name}`, rights);
      for (const [vhost, exchanges] of Object.entries(vhostTopics))
        for (const [exchange, rights] of Object.entries(exchanges))
          await put(`/api/topic-permissions/${encodeURIComponent(vhost)}/${name}`, {
            exchange,
            ...rights,
          });
    } catch (error) {
      await this.dropUser(username, AbortSignal.timeout(UNDO_MS)).catch(() => {});
      throw error;
    }
  }

  /** Deletes a login, whereupon the broker closes its connections. @returns false if the login does not exist. */
  async dropUser(username: string, signal: AbortSignal): Promise<boolean> {
    const what = 'Cannot remove the login at RabbitMQ';
    const response = await this.#send(what, 'DELETE', userPath(username), signal);
    if (isAbsent(response)) return false;
    throwUnlessDone(what, response);
    await requireGone(what, () => this.hasUser(username, signal));
    return true;
  }

  /** Changes a login's password. Its tags are sent along, because an administrator would otherwise lose that role. */
  async setPassword({ username, password }: Login, signal: AbortSignal): Promise<void> {
    const what = 'Cannot change the password at RabbitMQ';
    const { json } = await this.#done(what, 'GET', userPath(username), signal);
    const body = { ...this.#hashed(password), tags: tagsIn(json) };
    await this.#done(what, 'PUT', userPath(username), signal, body);
  }

  async tryLogin(login: Login, signal: AbortSignal): Promise<LoginResponse> {
    const what = 'Cannot test the credentials at RabbitMQ';
    const response = await this.#send(what, 'GET', '/api/whoami', signal, undefined, login);
    if (response.status !== 401) {
      throwUnlessDone(what, response);
      return 'accepted';
    }
    const { reason } = response.json ?? {};
    if (WRONG_PASSWORD.some((one) => one === reason)) return 'refused';
    return CLOSED_TO_LOGIN.includes(reason) ? 'accepted' : 'undecided';
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve();
  }

  /** Hashes a password as the broker stores it, so that the password itself is never sent. */
  #hashed(password: string): object {
    const salt = this.#random.bytes(SALT_BYTES);
    const hash = createHash('sha256').update(salt).update(password).digest();
    return {
      password_hash: Buffer.from(concatBytes(salt, hash)).toString('base64'),
      hashing_algorithm: 'rabbit_password_hashing_sha256',
    };
  }

  /** Sends a request that has to succeed. @throws StrongroomError if the request fails. */
  async #done(
    what: string,
    method: 'GET' | 'PUT',
    path: string,
    signal: AbortSignal,
    body?: object,
  ): Promise<Answer> {
    const response = await this.#send(what, method, path, signal, body);
    throwUnlessDone(what, response);
    return response;
  }

  /** @throws StrongroomError `account.server-unreachable` */
  async #send(
    what: string,
    method: 'GET' | 'PUT' | 'DELETE',
    path: string,
    signal: AbortSignal,
    body?: object,
    { username, password }: Login = this.#login,
  ): Promise<Answer> {
    const credentials = Buffer.from(`${username}:${password}`).toString('base64');
    try {
      const { status, bytes } = await sendOutside(new URL(this.#broker.uri + path), {
        method,
        headers: {
          authorization: `Basic ${credentials}`,
          ...(body === undefined ? {} : { 'content-type': 'application/json' }),
        },
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
        ca: this.#broker.tlsCa,
        reach: this.#reach,
        signal,
      });
      return { status, json: objectIn(Buffer.from(bytes).toString()) };
    } catch (error) {
      throw serverUnreachable(what, whyNoResponse(error));
    }
  }
}

/** Returns the API path of a login. @throws StrongroomError for a name that would change the URL's path. */
function userPath(username: string): string {
  if (username === '.' || username === '..')
    throw invalidRequest(`Cannot use the name "${username}"`);
  return `/api/users/${encodeURIComponent(username)}`;
}

/** Whether the broker itself says that an object doesn't exist. A 404 alone may also come from a proxy. */
function isAbsent({ status, json }: Answer): boolean {
  return status === 404 && json?.['error'] !== undefined && json['reason'] !== undefined;
}

function throwUnlessDone(what: string, { status, json }: Answer): void {
  if (status >= 200 && status < 300) return;
  const isOwn = json?.['error'] !== undefined;
  if (status >= 500 || !isOwn)
    throw serverUnreachable(what, `the server at this address responded with ${status}`);
  // The broker's reason may be a list, with details after the first item.
  const [reason] = [json['reason']].flat();
  throw serverRefused(what, String(status), typeof reason === 'string' ? HINTS[reason] : undefined);
}

/** Reads a login's tags. RabbitMQ before 3.9 returns a text with commas instead of a list. */
function tagsIn(json: Answer['json']): string {
  const tags = json?.['tags'];
  if (Array.isArray(tags)) return tags.join(',');
  return typeof tags === 'string' ? tags : '';
}

function objectIn(text: string): Answer['json'] {
  try {
    const found: unknown = JSON.parse(text);
    return typeof found === 'object' && found !== null ? (found as Answer['json']) : undefined;
  } catch {
    return undefined;
  }
}
