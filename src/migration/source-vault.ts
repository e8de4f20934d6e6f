import { hasCode, type Payload, type RequestPace, StrongroomError } from '../lib/index.ts';
import { requireAnswer, type VaultAnswer, type VaultHttp } from '../vault-http/index.ts';
import type { SourceWindow } from './source-window.ts';

type Query = Readonly<Record<string, string>>;

export interface ListedName {
  readonly name: string;
  /** Details in the list besides the name, if there are any. */
  readonly info: Payload | undefined;
}

/** Names in one page, if the server supports pages. */
const PAGE_NAMES = 1_000;
/** Fewer, because the server has to read each item. */
const DETAILED_NAMES = 200;

export interface SourcePace {
  readonly window: SourceWindow;
  /** The limit that the user has set. */
  readonly limit: RequestPace;
}

/** The vault to import from. It is only read, and no faster than it can answer or the user allows. */
export class SourceVault {
  /** The path from the root, without slashes at the ends. */
  readonly namespace: string;
  readonly #http: VaultHttp;
  readonly #pace: SourcePace;
  readonly #signal: AbortSignal | undefined;
  /** The namespace of the token. */
  readonly #home: string;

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

  /** @returns the response, even if it is a refusal. */
  async ask(path: string, query: Query = {}): Promise<VaultAnswer> {
    const answer = await this.#ask(path, query, this.namespace);
    // An expired token ends the import here. Otherwise all remaining requests would be refused one by one.
    if (answer.status === 403) await this.requireToken();
    requireVault(answer, path);
    return answer;
  }

  /** @throws StrongroomError `auth.bad-token` */
  async requireToken(): Promise<void> {
    const { status } = await this.#ask('auth/token/lookup-self', {}, this.#home);
    if (status === 200) return;
    throw new StrongroomError(
      'auth.bad-token',
      'The token for the old vault is unknown there, or has ended: make a new one, and run this again to go on',
    );
  }

  async clusterId(): Promise<unknown> {
    const { body } = await this.#ask('sys/seal-status', {}, '');
    return (body as Payload | undefined)?.['cluster_id'];
  }

  async #ask(path: string, query: Query, namespace: string): Promise<VaultAnswer> {
    const { window, limit } = this.#pace;
    await limit.turn(this.#signal);
    return await window.run(async () => {
      this.#signal?.throwIfAborted();
      return await this.#http.ask({ method: 'GET', path, query, namespace, signal: this.#signal });
    });
  }

  /** @returns undefined if there is nothing at the path. @throws StrongroomError the server's refusal. */
  async read(path: string, query?: Query): Promise<Payload | undefined> {
    const answer = await this.ask(path, query);
    if (answer.status === 404) return undefined;
    return dataOf(requireAnswer(answer, `Cannot read ${path}`));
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
      // A query parameter, because some proxies do not support the method LIST.
      const page = { list: 'true', limit: String(limit), ...(after === '' ? {} : { after }) };
      const answer = await this.ask(path, page);
      if (answer.status === 404) {
        if (isEmptyList(answer)) return;
        throw new StrongroomError('request.unknown-operation', `Cannot list ${path}: ${NO_LIST}`);
      }
      const shown = dataOf(requireAnswer(answer, `Cannot list ${path}`));
      const keys = (shown?.['keys'] ?? []) as readonly string[];
      const info = (shown?.['key_info'] ?? {}) as Readonly<Record<string, Payload>>;
      // A server without pages returns all names each time.
      if (after !== '' && keys[0] === first) return;
      for (const name of keys) yield { name, info: info[name] };
      if (keys.length !== limit) return;
      [first = '', after = ''] = [keys[0], keys.at(-1)];
    }
  }
}

const NO_LIST = 'the server has no such list';

/** A proxy may answer with its login page or a redirect, which must not count as an empty folder or a deleted secret. */
function requireVault({ status, body }: VaultAnswer, path: string): void {
  if (status === 204 || status >= 400 || (status < 300 && body !== undefined)) return;
  throw new StrongroomError(
    'client.unreachable',
    `Cannot read ${path}: the answer (status ${status}) is not that of a vault. Check the address, and any proxy before it`,
  );
}

export function dataOf({ body }: VaultAnswer): Payload | undefined {
  const { data } = (body ?? {}) as { readonly data?: Payload | null };
  return data ?? undefined;
}

/** A 404 without errors means an empty folder. With errors, the path is invalid. */
function isEmptyList({ body }: VaultAnswer): boolean {
  const { errors } = (body ?? {}) as { readonly errors?: readonly unknown[] };
  return Array.isArray(errors) && errors.length === 0;
}
