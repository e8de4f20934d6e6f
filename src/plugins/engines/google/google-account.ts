import { projectOfAccount } from '../../../formats/principals/index.ts';
import { type Clock, hasCode, type Payload } from '../../../lib/index.ts';
import type { AccessToken } from '../../../outbound/egress/index.ts';
import {
  googleKeyIn,
  googleToken,
  impersonatedToken,
  newGoogleToken,
} from '../../../outbound/google/index.ts';
import {
  type Accepted,
  errorIn,
  type KeyServer,
  RestApi,
  requireGone,
  serverUnreachable,
} from '../../account-rotation/index.ts';
import { issuedKeyIn, type KnownGoogle, serverOf } from './config.ts';

const SCOPES = ['https://www.googleapis.com/auth/cloud-platform'];
/** The most keys that Google allows for one service account. */
const KEYS_MAX = 10;

export interface GoogleDeps {
  readonly clock: Clock;
  /** The environment variables, which can name the address of Google's metadata server. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

interface GoogleRequest {
  readonly json?: object;
  readonly isOnce?: boolean;
  readonly accepts?: Accepted;
}

/** Recognises Google's own error for something that doesn't exist. A 404 alone may also come from a proxy. */
export const isAbsent = (status: number, answer: Payload) =>
  status === 404 && errorIn(answer).code === 404;

/** A client for the Google service accounts that the vault may manage. */
export class GoogleAccounts {
  readonly #deps: GoogleDeps;
  readonly #known: KnownGoogle;
  readonly #api: RestApi;
  readonly #others: RestApi;

  constructor(deps: GoogleDeps, known: KnownGoogle) {
    this.#deps = deps;
    this.#known = known;
    const service = { service: 'Google', clock: deps.clock, reach: known.reach };
    this.#others = new RestApi({
      ...service,
      hints: {
        403: "the vault's own service account may not change the IAM policy of the resource",
      },
    });
    this.#api = new RestApi({
      ...service,
      hints: {
        403: "the vault's own service account needs the role roles/iam.serviceAccountKeyAdmin on this one",
        404: 'there is no such service account',
        400: 'the account has ten keys already, or a policy of the organisation forbids new ones',
      },
    });
  }

  /** Gets an access token of another service account by impersonating it. */
  async tokenOf(
    email: string,
    scopes: readonly string[],
    lifeSeconds: number,
  ): Promise<AccessToken> {
    const server = serverOf(this.#known.config, 'iamcredentials');
    const name = `projects/-/serviceAccounts/${encodeURIComponent(email)}`;
    const url = new URL(`${server}/v1/${name}:generateAccessToken`);
    return await impersonatedToken(url, await this.#own(), scopes, {
      reach: this.#known.reach,
      lifeSeconds,
    });
  }

  /** Creates a service account. Succeeds if an earlier attempt created it and its response was lost. */
  async create(email: string, displayName: string, signal: AbortSignal): Promise<void> {
    const [, accountId, project] = /^([^@]+)@([^.]+)\./.exec(email) ?? [];
    await this.#send('POST', `/projects/${project}/serviceAccounts`, signal, {
      json: { accountId, serviceAccount: { displayName } },
      accepts: [409],
    });
  }

  /** Deletes a service account. @returns false if it doesn't exist. */
  async delete(email: string, signal: AbortSignal): Promise<boolean> {
    return await this.#remove('Cannot delete the service account', nameOf(email), signal);
  }

  /** Lists the e-mail addresses of a project's service accounts. */
  async list(project: string, signal: AbortSignal): Promise<readonly string[]> {
    const found: string[] = [];
    for (let next = ''; ; ) {
      const query = new URLSearchParams({ pageSize: '100', pageToken: next }).toString();
      const path = `/projects/${project}/serviceAccounts?${query}`;
      const { accounts = [], nextPageToken: more = '' } = await this.#send('GET', path, signal);
      found.push(...(accounts as readonly Payload[]).map(({ email }) => String(email)));
      if (more === '' || more === next) return found;
      next = String(more);
    }
  }

  async describe(email: string, signal: AbortSignal): Promise<Payload> {
    return await this.#send('GET', `/${nameOf(email)}`, signal);
  }

  /**
   * Uploads a public key for a service account, so that Google never sees the private key.
   * @param certificate in PEM, with the public key.
   * @returns the id of the key
   */
  async addKey(email: string, certificate: string, signal: AbortSignal): Promise<string> {
    const publicKeyData = Buffer.from(certificate).toString('base64');
    const options = { json: { publicKeyData }, isOnce: true };
    const { name } = await this.#send('POST', `/${nameOf(email)}/keys:upload`, signal, options);
    return idIn(name);
  }

  /** Lists the ids of a service account's user-managed keys, without those that Google uses itself. */
  async keyIds(
    email: string,
    signal: AbortSignal,
    accepts: Accepted = [],
  ): Promise<readonly string[]> {
    const { keys = [] } = await this.#send(
      'GET',
      `/${nameOf(email)}/keys?keyTypes=USER_MANAGED`,
      signal,
      { accepts },
    );
    return (keys as readonly Payload[]).map(({ name }) => idIn(name));
  }

  /** Returns the certificate of a service account's key, in PEM. */
  async certificateOf(email: string, id: string, signal: AbortSignal): Promise<string> {
    const path = `/${nameOf(email)}/keys/${id}?publicKeyType=TYPE_X509_PEM_FILE`;
    const { publicKeyData } = await this.#send('GET', path, signal, { accepts: isAbsent });
    return typeof publicKeyData === 'string' ? Buffer.from(publicKeyData, 'base64').toString() : '';
  }

  /** Deletes a service account's key, and succeeds if it doesn't exist. */
  async removeKey(email: string, id: string, signal: AbortSignal): Promise<void> {
    await this.#remove('Cannot delete the key', `${nameOf(email)}/keys/${id}`, signal);
  }

  /** Whether Google issues tokens for a key, given as its JSON file. It is asked each time, without the cache. */
  async isAccepted(json: string): Promise<boolean> {
    try {
      await newGoogleToken(googleKeyIn(json), SCOPES, {
        nowMs: this.#deps.clock.wallMs(),
        reach: this.#known.reach,
      });
      return true;
    } catch (error) {
      if (hasCode(error, 'account.refused')) return false;
      throw error;
    }
  }

  /** Lets `KeyRotator` rotate the keys of the vault's own service account, which Google generates. */
  ownKeys(email: string): KeyServer {
    return {
      keysMax: KEYS_MAX,
      list: (signal) => this.keyIds(email, signal),
      create: async (signal) => {
        const options = { json: {}, isOnce: true };
        const response = await this.#send('POST', `/${nameOf(email)}/keys`, signal, options);
        return issuedKeyIn(Buffer.from(String(response['privateKeyData']), 'base64').toString());
      },
      isAccepted: ({ secret }) => this.isAccepted(secret),
      remove: (id, signal) => this.removeKey(email, id, signal),
    };
  }

  async #remove(what: string, name: string, signal: AbortSignal): Promise<boolean> {
    const isFound = async (method: 'GET' | 'DELETE') =>
      (await this.send('iam', method, `/v1/${name}`, signal, { accepts: isAbsent })).status !== 404;
    const wasThere = await isFound('DELETE');
    await requireGone(what, () => isFound('GET'), { clock: this.#deps.clock, signal });
    return wasThere;
  }

  async #own(): Promise<AccessToken> {
    const { key = { kind: 'instance' } as const, reach } = this.#known;
    const { clock, environment } = this.#deps;
    return await googleToken(key, SCOPES, { nowMs: clock.wallMs(), reach, environment });
  }

  async #send(
    method: 'GET' | 'POST' | 'DELETE',
    path: string,
    signal: AbortSignal,
    options: GoogleRequest = {},
  ): Promise<Payload> {
    return (await this.send('iam', method, `/v1${path}`, signal, options)).answer;
  }

  /** Calls one of Google's services as the vault's own service account. */
  async send(
    service: string,
    method: 'GET' | 'POST' | 'PUT' | 'DELETE',
    path: string,
    signal: AbortSignal,
    options: GoogleRequest = {},
  ): Promise<{ readonly status: number; readonly answer: Payload }> {
    const { token } = await this.#own();
    const url = `${serverOf(this.#known.config, service)}${path}`;
    const request = { method, url, headers: { authorization: `Bearer ${token}` }, ...options };
    const api = service === 'iam' ? this.#api : this.#others;
    return await api.send(
      `Cannot manage ${service === 'iam' ? 'the service account' : 'an IAM policy'}`,
      request,
      signal,
    );
  }
}

/** A service account's resource name. Without the project in it, Google answers 403 for a missing account. */
function nameOf(email: string): string {
  const project = projectOfAccount(email) ?? '-';
  return `projects/${project}/serviceAccounts/${encodeURIComponent(email)}`;
}

/** Extracts the key's id from "projects/P/serviceAccounts/E/keys/ID". */
function idIn(name: unknown): string {
  const [, id] = /\/keys\/([\w-]+)$/.exec(String(name)) ?? [];
  if (id !== undefined) return id;
  throw serverUnreachable(
    'Cannot use the response to a key request',
    'it does not come from Google',
  );
}
