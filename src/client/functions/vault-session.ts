import { hasCode, invalidRequest, StrongroomError, stringifyExactly } from '../../lib/index.ts';
import { type ClientLogin, ownIdentity } from '../own-identity/index.ts';
import {
  isRefusal,
  rejectsToken,
  requireResponse,
  VaultHttp,
  type VaultHttpOptions,
  type VaultHttpRequest,
  type VaultResponse,
} from '../vault-http/index.ts';

/** A login of any auth method, as Vault's HTTP API has it. */
export interface LoginCall {
  /** The login's path, such as "auth/jwt/login". */
  readonly path: string;
  readonly data: Readonly<Record<string, unknown>>;
}

export type FunctionLogin = ClientLogin | (() => LoginCall | Promise<LoginCall>);

export interface SessionOptions extends Omit<VaultHttpOptions, 'token' | 'retriesMax'> {
  /** Returns the login request. Called before each login. */
  readonly login?: FunctionLogin | undefined;
  readonly token?: string | undefined;
  /** How old the vault's state may be. Default: `consistency`, or else the operator's setting. */
  readonly stalenessMs?: number | undefined;
}

interface Token {
  readonly value: string;
  /** The token's start and end by the wall clock, because the program may have been frozen in the meantime. */
  readonly sinceMs: number;
  endsAtMs: number;
  /** False for a batch token, which is not stored and so can't be revoked. */
  readonly isStored: boolean;
}

interface Auth {
  readonly client_token?: string;
  readonly lease_duration?: number;
  readonly token_type?: string;
}

interface Item {
  readonly status: number;
  readonly code?: string;
  readonly body: unknown;
}

export type Answers = ReadonlyMap<string, VaultResponse>;

/** Maximum number of paths that the vault reads in one request. */
const PATHS_MAX = 64;
const TIMEOUT_MS = 5_000;
/** Idle time after which a connection is not reused, because a router or server may have dropped it silently. */
const IDLE_MS_MAX = 30_000;
/** A request that failed this quickly has met a connection that was just closed. */
const CLOSED_MS = 500;
/** A refused request with a token that is older than this leads to a new login, because somebody may have revoked it. */
const LOGIN_AGAIN_AFTER_MS = 10_000;

/** Requests to a vault with a login of its own, for a program that is frozen between them. */
export class VaultSession implements Disposable {
  readonly #options: SessionOptions;
  /** The vault's nodes, in the order of preference. */
  readonly #nodes: readonly VaultHttp[];
  #node = 0;
  #usedAtMs = 0;
  #token: Token | undefined;
  #login: Promise<Answers> | undefined;
  /** Whether the server supports batch reads. Vault doesn't. */
  #hasBatches = true;

  /** @throws StrongroomError `request.invalid` */
  constructor(options: SessionOptions) {
    const { addresses, token, login } = options;
    if ((token ?? '') === '' && login === undefined) throw invalidRequest('Set "login" or "token"');
    if (addresses.length === 0) throw invalidRequest('The address of the vault is required');
    this.#options = options;
    const parts = { timeoutMs: TIMEOUT_MS, ...options, token: undefined };
    this.#nodes = addresses.map((address) => new VaultHttp({ ...parts, addresses: [address] }));
    if (token !== undefined && token !== '')
      this.#token = {
        value: token,
        sinceMs: 0,
        endsAtMs: Number.POSITIVE_INFINITY,
        isStored: false,
      };
  }

  /** The current token. Its leases end with it, and its end becomes 0 if it turns out to be revoked. */
  get token(): { readonly endsAtMs: number } | undefined {
    return this.#token;
  }

  /**
   * Reads secrets, and logs in with the same request if that is necessary.
   * @param paths as they would follow `/v1/` in a URL.
   * @returns the response for each path, which may be a refusal.
   * @throws StrongroomError if the login was refused, or no node answers.
   */
  async read(paths: readonly string[]): Promise<Answers> {
    const first = await this.#read(paths.slice(0, PATHS_MAX));
    if (paths.length <= PATHS_MAX) return first;
    return new Map([...first, ...(await this.read(paths.slice(PATHS_MAX)))]);
  }

  /** Sends a request of another program, with this session's token if it has none. @throws StrongroomError */
  async pass(request: VaultHttpRequest): Promise<VaultResponse> {
    if ((request.token ?? '') !== '') return await this.#send(request);
    if (this.#isDue) await this.#read([]);
    const used = this.#token;
    const response = await this.#send({ ...request, token: used?.value });
    if (!this.#mayBeRevoked(used, [response])) return response;
    // A refused request did nothing, so it can be repeated.
    await this.#logIn([]);
    return await this.#send({ ...request, token: this.#token?.value });
  }

  /** Drops the token, so that the next request logs in again. */
  forget(): void {
    if (this.#options.login !== undefined) this.#token = undefined;
  }

  /** Revokes the token, unless it ends by itself. */
  async end(timeoutMs: number): Promise<void> {
    const { value, isStored } = this.#token ?? { value: '', isStored: false };
    this.#token = undefined;
    if (!isStored) return;
    const path = 'auth/token/revoke-self';
    await this.#nodes[this.#node]?.send({ method: 'POST', path, token: value, timeoutMs });
  }

  [Symbol.dispose](): void {
    for (const node of this.#nodes) node[Symbol.dispose]();
  }

  /** Whether a login is needed, because there is no token or it is about to expire. */
  get #isDue(): boolean {
    const { sinceMs, endsAtMs } = this.#token ?? { sinceMs: 0, endsAtMs: 0 };
    return endsAtMs !== Number.POSITIVE_INFINITY && Date.now() >= renewalOf(sinceMs, endsAtMs);
  }

  #mayBeRevoked(token: Token | undefined, responses: readonly VaultResponse[]): boolean {
    if (this.#options.login === undefined || token === undefined) return false;
    if (Date.now() - token.sinceMs <= LOGIN_AGAIN_AFTER_MS) return false;
    if (responses.some(rejectsToken)) token.endsAtMs = 0;
    return responses.some(({ status }) => status === 403);
  }

  async #read(paths: readonly string[]): Promise<Answers> {
    const used = this.#token;
    if (this.#isDue) {
      try {
        return await this.#logIn(paths);
      } catch (error) {
        if (used === undefined || Date.now() >= used.endsAtMs || isRefusal(error)) throw error;
      }
    }
    const responses = await this.#readAll(paths);
    return this.#mayBeRevoked(used, [...responses.values()]) ? await this.#logIn(paths) : responses;
  }

  /** Logs in. Concurrent callers share one login. */
  async #logIn(paths: readonly string[]): Promise<Answers> {
    if (this.#login !== undefined) {
      await this.#login;
      return await this.#readAll(paths);
    }
    this.#login = this.#logInAndRead(paths);
    try {
      return await this.#login;
    } finally {
      this.#login = undefined;
    }
  }

  async #logInAndRead(paths: readonly string[]): Promise<Answers> {
    // The nearest node may be back.
    this.#node = 0;
    const login = await loginCall(this.#options.login);
    const sinceMs = Date.now();
    if (this.#hasBatches) {
      const response = await this.#request('sys/batch-read', { login, paths });
      if (!isUnknown(response)) {
        const { auth } = requireResponse(response, 'Cannot log in').body as {
          readonly auth?: Auth;
        };
        this.#token = tokenIn(auth, sinceMs);
        return answersIn(response);
      }
      this.#hasBatches = false;
    }
    const response = requireResponse(await this.#request(login.path, login.data), 'Cannot log in');
    this.#token = tokenIn((response.body as { readonly auth?: Auth }).auth, sinceMs);
    return await this.#readAll(paths);
  }

  async #readAll(paths: readonly string[]): Promise<Answers> {
    const token = this.#token?.value;
    if (this.#hasBatches && paths.length > 1) {
      const response = await this.#request('sys/batch-read', { paths }, token);
      if (!isUnknown(response))
        return answersIn(requireResponse(response, 'Cannot read the secrets'));
      this.#hasBatches = false;
    }
    const read = async (path: string) =>
      [path, await this.#send({ method: 'GET', ...targetOf(path), token })] as const;
    return new Map(await Promise.all(paths.map(read)));
  }

  /** Sends a request that can be repeated: a login or a batch. */
  #request(path: string, body: unknown, token = ''): Promise<VaultResponse> {
    return this.#send({ method: 'POST', path, body, token }, true);
  }

  /** Tries each node once, and a single node again if it has just closed the connection. */
  async #send(
    request: VaultHttpRequest,
    isRead = request.method === 'GET',
  ): Promise<VaultResponse> {
    const { stalenessMs } = this.#options;
    const headers = {
      ...(stalenessMs === undefined
        ? {}
        : { 'x-strongroom-consistency': `bounded:${stalenessMs}` }),
      ...request.headers,
    };
    if (Date.now() - this.#usedAtMs > IDLE_MS_MAX) this[Symbol.dispose]();
    for (let left = Math.max(1, this.#nodes.length - 1); ; left--) {
      const startMs = Date.now();
      const http = this.#nodes[this.#node] as VaultHttp;
      try {
        const response = await http.send({ ...request, headers });
        this.#usedAtMs = Date.now();
        const isTemporary = response.status >= 500 || response.status === 412;
        if (left === 0 || !isRead || !isTemporary || this.#nodes.length === 1) return response;
      } catch (error) {
        const mayRepeat = isRead || hasCode(error, 'client.unreachable');
        const isOver = this.#nodes.length === 1 && Date.now() - startMs > CLOSED_MS;
        if (left === 0 || !mayRepeat || isOver) throw error;
      }
      this.#node = (this.#node + 1) % this.#nodes.length;
    }
  }
}

/** Returns when to renew: after two thirds of the lifetime, so that there is time to retry. */
export function renewalOf(sinceMs: number, endsAtMs: number): number {
  return sinceMs + ((endsAtMs - sinceMs) * 2) / 3;
}

async function loginCall(login: FunctionLogin | undefined): Promise<LoginCall> {
  if (login === undefined)
    throw new StrongroomError('auth.permission-denied', 'The token is invalid or has expired');
  if (typeof login === 'function') return await login();
  return { path: `auth/${login.path ?? login.method}/login`, data: await ownIdentity(login) };
}

function tokenIn(auth: Auth | undefined | null, sinceMs: number): Token {
  const { client_token: value = '', lease_duration: seconds = 0, token_type } = auth ?? {};
  if (value === '')
    throw new StrongroomError(
      'auth.wrong-credentials',
      'Cannot log in: the vault requires a second factor, which a program cannot provide',
    );
  const endsAtMs = seconds === 0 ? Number.POSITIVE_INFINITY : sinceMs + seconds * 1_000;
  return { value, sinceMs, endsAtMs, isStored: token_type !== 'batch' };
}

/**
 * Whether the server doesn't support batches. Vault hides its paths from unauthenticated clients. A refused
 * login has another code.
 */
function isUnknown({ status, headers }: VaultResponse): boolean {
  const code = headers['x-strongroom-error'];
  const isPath = status === 400 || status === 403 || status === 404 || status === 405;
  return isPath && (code === undefined || code === 'auth.permission-denied');
}

function answersIn({ body }: VaultResponse): Answers {
  const { data } = body as { readonly data: { readonly answers: Readonly<Record<string, Item>> } };
  return new Map(Object.entries(data.answers).map(([path, item]) => [path, responseOf(item)]));
}

function responseOf({ status, code, body }: Item): VaultResponse {
  const headers = {
    'content-type': 'application/json',
    ...(code === undefined ? {} : { 'x-strongroom-error': code }),
  };
  return { status, headers, body, bytes: Buffer.from(stringifyExactly(body)) };
}

/** @throws StrongroomError `request.invalid` */
function targetOf(path: string): Pick<VaultHttpRequest, 'path' | 'query'> {
  const [position = '', query = ''] = path.split('?', 2);
  try {
    const fields = Object.fromEntries(new URLSearchParams(query));
    return { path: decodeURIComponent(position), query: fields };
  } catch {
    throw invalidRequest('The path has an invalid % escape');
  }
}
