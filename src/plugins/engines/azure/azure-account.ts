import {
  type Clock,
  hasCode,
  type KeyedMutex,
  type Payload,
  type Reach,
} from '../../../lib/index.ts';
import { type AzureCredentials, azureCloud, azureToken } from '../../../outbound/azure/index.ts';
import {
  type Accepted,
  errorIn,
  type IssuedKey,
  type KeyServer,
  RestApi,
  requireGone,
  serverUnreachable,
} from '../../account-rotation/index.ts';
import { type AzureConfig, cloudOf, credentialsOf, type KnownAzure } from './config.ts';

export interface AzureDeps {
  readonly clock: Clock;
  /** The environment variables, which can name the address of Azure's metadata service. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Changes of an application's secrets wait for each other, because Graph refuses concurrent ones. */
  readonly changes: KeyedMutex;
}

type HttpMethod = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

interface AzureRequest {
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly json?: object;
  readonly isOnce?: boolean;
  /** Errors that are not thrown. The response then has only the field `error`. */
  readonly accepts?: Accepted;
}

interface Password {
  readonly keyId: string;
  readonly displayName: string;
  readonly hint: string;
}

/** The most secrets of the vault's own application. Azure has no such limit, but limits the size of an application. */
const SECRETS_MAX = 100;
/** The version of Azure's API for roles and role assignments. */
const ROLES_VERSION = '2022-04-01';

/** Recognises Graph's own error for an object that doesn't exist. A 404 alone may also come from a proxy. */
export const isAbsent = (status: number, answer: Payload) =>
  status === 404 && errorIn(answer).code === 'Request_ResourceNotFound';

/** A client for the applications that the vault may manage in an Azure tenant. */
export class AzureDirectory {
  readonly #deps: AzureDeps;
  readonly #config: AzureConfig;
  readonly #own: AzureCredentials;
  readonly #reach: Reach;
  readonly #api: RestApi;
  readonly #manager: RestApi;

  constructor(deps: AzureDeps, { config, secret, reach }: KnownAzure) {
    this.#reach = reach;
    this.#deps = deps;
    this.#config = config;
    this.#own = credentialsOf(config, secret?.secret ?? '');
    const service = { service: 'Azure', clock: deps.clock, reach };
    this.#manager = new RestApi({
      ...service,
      hints: {
        403: "the vault's application may not assign roles in this scope",
        404: 'there is no such scope',
      },
    });
    this.#api = new RestApi({
      ...service,
      conflictCode: 'Directory_ConcurrencyViolation',
      hints: {
        403: "the vault's application needs the permission Application.ReadWrite.OwnedBy of Microsoft Graph and must own this application, or lacks a permission for groups",
        404: 'there is no such application',
      },
    });
  }

  /** Reads an application's client id and secrets. @param id its object id, or "appId=" and its client id. */
  async describe(
    id: string,
    signal: AbortSignal,
    accepts: Accepted = [],
  ): Promise<{ readonly clientId: string; readonly passwords: readonly Password[] }> {
    const path = `${pathOf(id)}?$select=appId,passwordCredentials`;
    const found = await this.graph('GET', path, signal, { accepts });
    // An application that no longer exists has no secrets.
    if ('error' in found) return { clientId: '', passwords: [] };
    const { appId, passwordCredentials } = found;
    if (typeof appId === 'string' && Array.isArray(passwordCredentials))
      return { clientId: appId, passwords: passwordCredentials as readonly Password[] };
    throw serverUnreachable(
      'Cannot read the application',
      'the response does not come from Microsoft Graph',
    );
  }

  /** Adds a secret to an application, with a display name by which it is found if the response is lost. */
  async addSecret(
    id: string,
    name: string,
    endsAtMs: number,
    signal: AbortSignal,
  ): Promise<IssuedKey> {
    const endDateTime = new Date(endsAtMs).toISOString();
    const json = { passwordCredential: { displayName: name, endDateTime } };
    const { keyId, secretText } = await this.#deps.changes.run(id, () =>
      this.graph('POST', `${pathOf(id)}/addPassword`, signal, { json, isOnce: true }),
    );
    if (typeof keyId === 'string' && typeof secretText === 'string')
      return { id: keyId, secret: secretText };
    throw serverUnreachable(
      'Cannot create the secret',
      'the response does not come from Microsoft Graph',
    );
  }

  /** Finds an application's secrets by display name, for when a failure has lost their ids. */
  async secretsNamed(id: string, name: string, signal: AbortSignal): Promise<readonly string[]> {
    const { passwords } = await this.describe(id, signal, isAbsent);
    return passwords.filter((password) => password.displayName === name).map(({ keyId }) => keyId);
  }

  /** Deletes a secret of an application. @returns false if either doesn't exist. */
  async removeSecret(id: string, keyId: string, signal: AbortSignal): Promise<boolean> {
    // Graph answers 400 for many reasons, and only the text says that the application has no such secret.
    const accepts: Accepted = (status, answer) =>
      isAbsent(status, answer) ||
      String(errorIn(answer).message).startsWith('No password credential found');
    const response = await this.#deps.changes.run(id, () =>
      this.graph('POST', `${pathOf(id)}/removePassword`, signal, { json: { keyId }, accepts }),
    );
    const isThere = async () =>
      (await this.describe(id, signal, isAbsent)).passwords.some((one) => one.keyId === keyId);
    await requireGone('Cannot delete the secret', isThere, { clock: this.#deps.clock, signal });
    return !('error' in response);
  }

  /** Deletes an object of Graph. @returns false if it doesn't exist. */
  async remove(path: string, signal: AbortSignal): Promise<boolean> {
    const isFound = async (method: HttpMethod) =>
      !('error' in (await this.graph(method, path, signal, { accepts: isAbsent })));
    const wasThere = await isFound('DELETE');
    const waiting = { clock: this.#deps.clock, signal };
    await requireGone('Cannot delete the application', () => isFound('GET'), waiting);
    return wasThere;
  }

  async isAccepted(clientId: string, secret: string): Promise<boolean> {
    try {
      const credentials = credentialsOf({ ...this.#config, clientId }, secret);
      const options = { nowMs: this.#deps.clock.wallMs(), reach: this.#reach, isNew: true };
      await azureToken(credentials, this.#resource('graph'), options);
      return true;
    } catch (error) {
      if (hasCode(error, 'account.refused')) return false;
      throw error;
    }
  }

  /** Lets `KeyRotator` rotate the secrets of the vault's own application. */
  ownSecrets(): KeyServer {
    const { clientId, rootPasswordTtlMs } = this.#config;
    const own = `appId=${clientId}`;
    return {
      keysMax: SECRETS_MAX,
      list: async (signal) =>
        (await this.describe(own, signal)).passwords.map(({ keyId }) => keyId),
      create: (signal) => {
        const endsAtMs = this.#deps.clock.wallMs() + rootPasswordTtlMs;
        return this.addSecret(own, 'strongroom', endsAtMs, signal);
      },
      isAccepted: ({ secret }) => this.isAccepted(clientId, secret),
      remove: async (id, signal) => {
        const hint = /^hint:(.*)$/s.exec(id)?.[1];
        if (hint === undefined) return void (await this.removeSecret(own, id, signal));
        const { passwords } = await this.describe(own, signal);
        const [found, ...others] = passwords.filter((password) => password.hint === hint);
        // If two secrets begin alike, it is unknown which one the vault had, so neither is deleted.
        if (found !== undefined && others.length === 0)
          await this.removeSecret(own, found.keyId, signal);
      },
    };
  }

  /** The subscription in which Azure roles are looked up by name; "": the one in the role's scope. */
  get subscription(): string {
    return this.#config.subscriptionId;
  }

  get graphAddress(): string {
    return azureCloud(this.#config.environment)?.graph ?? '';
  }

  /** Sends a request to Microsoft Graph. */
  async graph(
    method: HttpMethod,
    path: string,
    signal: AbortSignal,
    options: AzureRequest = {},
  ): Promise<Payload> {
    return await this.#sendTo('graph', `/v1.0${path}`, method, signal, options);
  }

  /** Sends a request about roles to Azure Resource Manager. */
  async manage(
    method: HttpMethod,
    path: string,
    signal: AbortSignal,
    { query = {}, ...options }: AzureRequest = {},
  ): Promise<Payload> {
    const all = { ...options, query: { ...query, 'api-version': ROLES_VERSION } };
    return await this.#sendTo('management', encodeURI(path), method, signal, all);
  }

  /** Returns the resource that an access token is for: the cloud's own address, even with a custom endpoint. */
  #resource(server: 'graph' | 'management'): string {
    return azureCloud(this.#config.environment)?.[server] ?? '';
  }

  async #sendTo(
    server: 'graph' | 'management',
    path: string,
    method: HttpMethod,
    signal: AbortSignal,
    { query = {}, headers = {}, ...options }: AzureRequest,
  ): Promise<Payload> {
    const { clock, environment } = this.#deps;
    const nowMs = clock.wallMs();
    const { token } = await azureToken(this.#own, this.#resource(server), {
      nowMs,
      reach: this.#reach,
      environment,
    });
    const url = new URL(`${cloudOf(this.#config)[server]}${path}`);
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    const all = { ...headers, authorization: `Bearer ${token}` };
    const request = { method, url: url.href, headers: all, ...options };
    const api = server === 'graph' ? this.#api : this.#manager;
    const { status, answer } = await api.send('Cannot manage the application', request, signal);
    // For an accepted error status, only the field `error` of the response is returned.
    return status < 300 ? answer : { error: answer['error'] };
  }
}

function pathOf(id: string): string {
  const clientId = /^appId=(.*)$/.exec(id)?.[1];
  return clientId === undefined
    ? `/applications/${encodeURIComponent(id)}`
    : `/applications(appId='${encodeURIComponent(clientId)}')`;
}
