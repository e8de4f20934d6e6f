import {
  faultOfConsumer,
  hasCode,
  invalidRequest,
  SystemRandom,
  systemClock,
} from '../lib/index.ts';
import {
  type KnownName,
  learnOperations,
  type RequestOf,
  type ResponseOf,
} from '../lib/wire/index.ts';
import { SecretCopies, type SecretCopiesOptions } from './cache/secret-cache.ts';
import { Calls } from './calls.ts';
import { withEnvironment } from './environment.ts';
import { type KvFacade, kvFacade } from './facade.ts';
import { type OwnLogin, ownLogin } from './login/own-login.ts';
import {
  type CallOptions,
  type ClientOptions,
  type ConnectOptions,
  settingsFrom,
} from './options.ts';
import {
  findRestorer,
  type RestoreOptions,
  restoreSnapshot,
  saveSnapshot,
  type WatchBatch,
  type WatchOptions,
  type WatchRequest,
  watch,
} from './streams.ts';

/** A connection to a cluster, through any of its nodes that can be reached. */
export interface StrongroomClient extends AsyncDisposable {
  /**
   * Runs an operation, such as `kv.put`, with its request message as a plain object. The call is retried, also on other
   * nodes, as long as that is safe and time is left. Each write has a request id, so a retry never makes it twice.
   * Reads see the earlier writes of this client, unless you choose a consistency with a revision or an age.
   *
   * @throws StrongroomError the node's failure, or `client.unreachable`, `request.deadline-exceeded`
   */
  call<Name extends string>(
    operation: Name & KnownName<Name>,
    request: RequestOf<Name>,
    options?: CallOptions,
  ): Promise<ResponseOf<Name>>;
  /**
   * Like `call`, but the vault stores the response and returns a token for it. Pass the token to the recipient, who can
   * read the response once, with `wrapping.unwrap`.
   *
   * @throws StrongroomError also if the response cannot be wrapped. It is never returned in plain text.
   */
  callWrapped<Name extends string>(
    operation: Name & KnownName<Name>,
    request: RequestOf<Name>,
    options: CallOptions & { readonly wrapTtlMs: number },
  ): Promise<ResponseOf<'wrapping.wrap'>>;
  /**
   * Yields the changes below a path until the signal fires. After a broken connection it resumes without loss.
   *
   * @throws StrongroomError the node's failure, or the last one if no node starts the watch within the call's
   *   timeout.
   */
  watch(request: WatchRequest, options?: CallOptions & WatchOptions): AsyncIterable<WatchBatch>;
  /** Returns a snapshot of the cluster, as the bytes of a file. */
  saveSnapshot(options?: CallOptions): AsyncIterable<Uint8Array>;
  /** Replaces the cluster's data with a snapshot. @returns the revision after the restore. */
  restoreSnapshot(
    bytes: AsyncIterable<Uint8Array>,
    options?: CallOptions & RestoreOptions,
  ): Promise<number>;
  readonly kv: KvFacade;
  /**
   * Copies of secrets that are read once and then updated whenever the secret changes, without polling. While the vault
   * is unreachable, a copy stays usable for as long as its secret allows.
   *
   * @throws StrongroomError `request.invalid`
   */
  copies(options?: SecretCopiesOptions): SecretCopies;
  /** The newest revision that this client has seen. */
  readonly revision: number;
  readonly isClosed: boolean;
  close(): Promise<void>;
}

/**
 * Creates a client. It connects with the first call.
 *
 * @throws StrongroomError `request.invalid` for a missing or invalid address, or another invalid setting.
 */
export async function connect(settings: ConnectOptions = {}): Promise<StrongroomClient> {
  const options = withEnvironment(settings, process.env);
  if (options.addresses.length === 0) throw invalidRequest('At least one address is required');
  const fault = options.consumer ? faultOfConsumer(options.consumer) : undefined;
  if (fault !== undefined) throw invalidRequest(`The name in "consumer" ${fault}`);
  if (options.login !== undefined && options.token !== undefined)
    throw invalidRequest('Set either "token" or "login", not both');
  await learnOperations(options.operations ?? []);
  return new Cli(options);
}

const WRAP_TTL_MS_MAX = 32 * 86_400_000;
/** Timeout for finding the leader before a restore. Any node can answer this, so a longer wait would not help. */
const STATUS_MS = 5_000;

class Cli implements StrongroomClient {
  readonly kv: KvFacade = kvFacade(this);
  readonly #caller: Calls;
  readonly #login: OwnLogin | undefined;

  constructor(options: ClientOptions) {
    const { login, token, clock = systemClock, random = new SystemRandom() } = options;
    this.#caller = new Calls(
      options.addresses,
      settingsFrom(options, () => this.#login?.current?.login.token ?? token),
    );
    const call: Calls['call'] = (...args) => this.#caller.call(...args);
    this.#login = login && ownLogin(login, { call, clock, random });
  }

  /** Logs in before a call, unless the call has its own token. */
  #loggedIn<T>({ token }: CallOptions, call: () => Promise<T>): Promise<T> {
    return this.#login === undefined || token !== undefined ? call() : this.#login.use(call);
  }

  get tokens(): OwnLogin | undefined {
    return this.#login;
  }

  get revision(): number {
    return this.#caller.seen;
  }

  get isClosed(): boolean {
    return this.#caller.closing.aborted;
  }

  call<Name extends string>(
    operation: Name,
    request: RequestOf<Name>,
    options: CallOptions = {},
  ): Promise<ResponseOf<Name>> {
    // The cast below is safe, because the types and the table of operations come from the same protocol files.
    const call = () => this.#caller.call(operation, request, options);
    return this.#loggedIn(options, call) as Promise<ResponseOf<Name>>;
  }

  copies(options: SecretCopiesOptions = {}): SecretCopies {
    return new SecretCopies(this, { consistency: this.#caller.settings.consistency, ...options });
  }

  #streamed<T>({ token }: CallOptions, open: () => AsyncIterable<T>): AsyncIterable<T> {
    const login = this.#login;
    if (login === undefined || token !== undefined) return open();
    return (async function* () {
      await login.ready();
      yield* open();
    })();
  }

  callWrapped<Name extends string>(
    operation: Name,
    request: RequestOf<Name>,
    { wrapTtlMs, ...options }: CallOptions & { readonly wrapTtlMs: number },
  ): Promise<ResponseOf<'wrapping.wrap'>> {
    if (!Number.isInteger(wrapTtlMs) || wrapTtlMs < 1 || wrapTtlMs > WRAP_TTL_MS_MAX) {
      const why =
        'Cannot wrap the response: wrapTtlMs must be a whole number, between 1 ms and 32 days';
      return Promise.reject(invalidRequest(why));
    }
    const call = () => this.#caller.call(operation, request, options, wrapTtlMs);
    return this.#loggedIn(options, call) as Promise<ResponseOf<'wrapping.wrap'>>;
  }

  watch(
    request: WatchRequest,
    options: CallOptions & WatchOptions = {},
  ): AsyncIterable<WatchBatch> {
    const login = options.token === undefined ? this.#login : undefined;
    return watch(this.#caller, request, options, login);
  }

  saveSnapshot(options: CallOptions = {}): AsyncIterable<Uint8Array> {
    return this.#streamed(options, () => saveSnapshot(this.#caller, options));
  }

  async restoreSnapshot(
    bytes: AsyncIterable<Uint8Array>,
    options: CallOptions & RestoreOptions = {},
  ): Promise<number> {
    // The leader is looked up first, because only it accepts a restore, and the bytes can be sent only once.
    const status = await this.call(
      'cluster.status',
      {},
      { timeoutMs: STATUS_MS, ...options },
    ).catch((error: unknown) => {
      // After an interrupted restore, the cluster answers nothing until the restore is run again. If no node can be
      // reached yet, `restoreSnapshot` below waits for one.
      const unknown = [
        'cluster.restoring',
        'request.deadline-exceeded',
        'client.unreachable',
      ] as const;
      if (hasCode(error, ...unknown)) return undefined;
      throw error;
    });
    const address = status ? undefined : await findRestorer(this.#caller, options);
    return restoreSnapshot(this.#caller, bytes, { address, ...options });
  }

  close(): Promise<void> {
    this.#login?.close();
    return this.#caller.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
