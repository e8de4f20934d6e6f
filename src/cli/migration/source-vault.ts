import {
  requireResponse,
  type VaultHttp,
  type VaultResponse,
} from '../../client/vault-http/index.ts';
import { hasCode, type Payload, type RequestPace, StrongroomError } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { pathlessName } from './pathless-names.ts';
import type { SourceWindow } from './source-window.ts';

type Query = Readonly<Record<string, string>>;

export interface ListedName {
  readonly name: string;
  /** The details that the list has about this name, if any. */
  readonly info: Payload | undefined;
}

/** The number of names in one page, if the server supports pages. */
const PAGE_NAMES = 1_000;
/** The number of names in one page with details. It is lower, because the server has to read each item. */
const DETAILED_NAMES = 200;

export interface SourcePace {
  readonly window: SourceWindow;
  /** The rate limit that the user has set. */
  readonly limit: RequestPace;
}

/** The vault to import from. It is only read, and no faster than it can answer or the user allows. */
export class SourceVault {
  /** The namespace that this object reads, without slashes at the ends. */
  readonly namespace: string;
  readonly #http: VaultHttp;
  readonly #pace: SourcePace;
  readonly #signal: AbortSignal | undefined;
  /** The namespace of the token. */
  readonly #home: string;
  /** The ids of entities and of groups by their names, listed at first use. */
  readonly #ids = new Map<string, Promise<ReadonlyMap<unknown, string>>>();
  #version: string | undefined;

  constructor(
    http: VaultHttp,
    pace: SourcePace,
    signal?: AbortSignal,
    namespace = '',
    home: string = namespace,
  ) {
    this.#home = home;
    this.#http = http;
    this.#pace = pace;
    this.#signal = signal;
    this.namespace = namespace;
  }

  in(namespace: string): SourceVault {
    return new SourceVault(this.#http, this.#pace, this.#signal, namespace, this.#home);
  }

  /** Sends a GET request. @returns the response, even if it is a refusal. */
  async get(path: string, query: Query = {}): Promise<VaultResponse> {
    const named = pathlessName(path);
    if (named !== undefined) return await this.#getById(`identity/${named.kind}/id`, named.name);
    const response = await this.#send(path, query, this.namespace);
    // An expired token ends the import here. Otherwise all remaining requests would be refused one by one.
    if (response.status === 403) await this.requireToken();
    requireVault(response, path);
    return response;
  }

  /** @throws StrongroomError `auth.bad-token` */
  async requireToken(): Promise<void> {
    const { status } = await this.#send('auth/token/lookup-self', {}, this.#home);
    if (status === 200) return;
    throw new StrongroomError(
      'auth.bad-token',
      'The token for the old vault is invalid or has expired: create a new one, and run this again to continue',
    );
  }

  async clusterId(): Promise<string | undefined> {
    return bodyOf<http.SealStatus>(await this.#send('sys/seal-status', {}, '')).cluster_id;
  }

  async isStrongroom(): Promise<boolean> {
    const query = { standbyok: 'true', perfstandbyok: 'true' };
    this.#version ??= bodyOf<{ version?: string }>(
      await this.#send('sys/health', query, ''),
    ).version;
    return this.#version?.includes('strongroom') === true;
  }

  async #send(path: string, query: Query, namespace: string): Promise<VaultResponse> {
    const { window, limit } = this.#pace;
    await limit.turn(this.#signal);
    return await window.run(async () => {
      this.#signal?.throwIfAborted();
      return await this.#http.send({ method: 'GET', path, query, namespace, signal: this.#signal });
    });
  }

  /** Reads the data at a path. @returns undefined if there is none. @throws StrongroomError the server's refusal. */
  async read<Data = Payload>(path: string, query?: Query): Promise<Data | undefined> {
    const response = await this.get(path, query);
    if (response.status === 404) return undefined;
    return dataOf(requireResponse(response, `Cannot read ${path}`));
  }

  /** Finds the id in a list, because the source's token may only read, and a lookup needs `update`. */
  async #getById(list: string, name: string): Promise<VaultResponse> {
    const ids = this.#ids.get(list) ?? this.#listIds(list);
    this.#ids.set(list, ids);
    const id = (await ids).get(name);
    return id === undefined
      ? { status: 404, headers: {}, body: undefined, bytes: Buffer.alloc(0) }
      : await this.get(`${list}/${id}`);
  }

  async #listIds(list: string): Promise<ReadonlyMap<unknown, string>> {
    const ids = new Map<unknown, string>();
    for await (const { name: id, info } of this.names(list)) ids.set(info?.['name'], id);
    return ids;
  }

  names(path: string): AsyncGenerator<ListedName> {
    return this.#pages(path, PAGE_NAMES);
  }

  /** Lists names, or nothing if this version of the server has no such list. */
  async *namesIfAny(path: string): AsyncGenerator<ListedName> {
    try {
      yield* this.names(path);
    } catch (error) {
      if (!hasCode(error, 'request.unknown-operation')) throw error;
    }
  }

  /** @throws StrongroomError `request.unknown-operation` if this server has no such list. */
  detailedNames(path: string): AsyncGenerator<ListedName> {
    return this.#pages(path, DETAILED_NAMES);
  }

  async *#pages(path: string, limit: number): AsyncGenerator<ListedName> {
    let [first, after] = ['', ''];
    for (;;) {
      // The list is requested with a query parameter, because some proxies do not support the method LIST.
      const page = { list: 'true', limit: String(limit), ...(after === '' ? {} : { after }) };
      const response = await this.get(path, page);
      if (response.status === 404) {
        if (isEmptyList(response)) return;
        throw new StrongroomError('request.unknown-operation', `Cannot list ${path}: ${NO_LIST}`);
      }
      const list = dataOf<http.List>(requireResponse(response, `Cannot list ${path}`));
      const keys = list?.keys ?? [];
      // A server without pages returns all names each time, so the list ends when the first name repeats.
      if (after !== '' && keys[0] === first) return;
      for (const name of keys) yield { name, info: list?.key_info?.[name] };
      if (keys.length !== limit) return;
      [first = '', after = ''] = [keys[0], keys.at(-1)];
    }
  }
}

const NO_LIST = 'the server has no such list';

/** A proxy may answer with its login page or a redirect, which must not count as an empty folder or a deleted secret. */
function requireVault({ status, body }: VaultResponse, path: string): void {
  if (status === 204 || status >= 400 || (status < 300 && body !== undefined)) return;
  throw new StrongroomError(
    'client.unreachable',
    `Cannot read ${path}: the response (status ${status}) is not from a vault. Check the address, and any proxy in front of it`,
  );
}

/** Returns the JSON body of a response, or an empty object if it has none. */
export function bodyOf<Body>({ body }: VaultResponse): Partial<Body> {
  return body ?? {};
}

export function dataOf<Data = Payload>(response: VaultResponse): Data | undefined {
  return bodyOf<http.Envelope<Data>>(response).data ?? undefined;
}

/** A 404 without errors means an empty folder. With errors, the path is invalid. */
function isEmptyList(response: VaultResponse): boolean {
  const { errors } = bodyOf<http.Envelope>(response);
  return Array.isArray(errors) && errors.length === 0;
}
