import { SecretChanges, type SecretChangesOptions, SecretCopies } from '../../client/index.ts';
import {
  type IssuedToken,
  StrongroomError,
  SystemRandom,
  systemClock,
  TokenKeeper,
} from '../../lib/index.ts';
import type { CallOperation, KnownName, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import { callEitherKv } from '../errors/kv-refusals.ts';
import type { ApiClient, CallOptions, CliIo, Target } from '../io.ts';

/** The client also accepts a token for each call, which replaces its own. */
type CallAs = CallOptions & { readonly token?: string };

type ChangeSource = ConstructorParameters<typeof SecretChanges>[0];

/** A token that was issued for one program, and is revoked after it. */
export interface OwnLogin extends IssuedToken {
  /** A batch token cannot be revoked. */
  readonly isBatch?: boolean;
}

const REVOKE_MS = 2_000;
const NEW_TOKEN_MS = 1_000;

/** The connection of one program to the vault, with its own login if it needs one. */
export class ProgramSession implements AsyncDisposable {
  /** Undefined if the token comes from the user. */
  readonly tokens: TokenKeeper<OwnLogin> | undefined;
  readonly #target: Target;
  readonly #client: ApiClient;
  readonly #closing = new AbortController();
  #staying:
    | { readonly onTrouble: (because: unknown) => void; readonly isShared: boolean }
    | undefined;
  #loggingOut: Promise<void> | undefined;

  private constructor(
    target: Target,
    client: ApiClient,
    logIn: (() => Promise<OwnLogin>) | undefined,
  ) {
    this.#target = target;
    this.#client = client;
    this.tokens = logIn && this.#keeperOf(logIn);
  }

  /** Connects to the vault. @param logIn how the session gets a token; undefined if the target has one. */
  static async open(
    io: CliIo,
    target: Target,
    logIn: (() => Promise<OwnLogin>) | undefined,
  ): Promise<ProgramSession> {
    return new ProgramSession(target, await io.connect(target), logIn);
  }

  get token(): string | undefined {
    return this.tokens?.current?.login.token ?? this.#target.token;
  }

  /** Runs an operation, and logs in first if necessary. @throws StrongroomError also if the login fails. */
  async call<Name extends string>(
    operation: Name & KnownName<Name>,
    request: RequestOf<Name>,
    options: Pick<CallAs, 'timeoutMs' | 'signal' | 'consistency' | 'token'> = {},
  ): Promise<ResponseOf<Name>> {
    const { signal = this.#closing.signal } = options;
    const call: CallOperation = (name, payload) => {
      const token = options.token ?? this.token;
      const callOptions: CallAs = { ...options, ...(token === undefined ? {} : { token }), signal };
      return this.#client.call(name, payload, callOptions);
    };
    const run = () => callEitherKv(call, operation, request);
    return await (this.tokens === undefined || options.token !== undefined
      ? run()
      : this.tokens.use(run));
  }

  /** Reports changes of secrets until the session is closed. */
  changes(options: SecretChangesOptions = {}): SecretChanges {
    return new SecretChanges(this.#changeSource(), { ...options, token: () => this.token });
  }

  /** Cached secrets and logins of the program. */
  copies(): SecretCopies {
    const changes = this.#changeSource();
    const source: ConstructorParameters<typeof SecretCopies>[0] = {
      get isClosed() {
        return changes.isClosed;
      },
      watch: (request, options) => changes.watch(request, options),
      call: (operation, request, { signal, timeoutMs, consistency, token } = {}) =>
        this.call(operation, request, {
          signal,
          timeoutMs,
          consistency,
          ...(token === undefined ? {} : { token }),
        }),
      tokens: this.tokens,
    };
    return new SecretCopies(source, { consistency: this.#target.consistency });
  }

  /**
   * Replaces the token before it expires, without waiting for the next call.
   * @param isShared the program has the token, too, so a replaced one is left to expire.
   */
  stayLoggedIn(onTrouble: (because: unknown) => void, { isShared = false } = {}): void {
    this.#staying = { onTrouble, isShared };
    // A program that has started from cached values has no token yet.
    this.tokens?.ready().catch(onTrouble);
  }

  /** Revokes the token if the session has logged in itself. A token from the user is not revoked. */
  async logOut(): Promise<void> {
    const login = this.tokens?.current?.login;
    this.tokens?.close();
    this.#loggingOut ??= login && this.#revoke(login);
    await this.#loggingOut;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.logOut();
    this.#closing.abort(new StrongroomError('request.cancelled', 'The program has exited'));
    await this.#client[Symbol.asyncDispose]();
  }

  #changeSource(): ChangeSource {
    const closing = this.#closing.signal;
    return {
      get isClosed() {
        return closing.aborted;
      },
      watch: (request, options) => this.#watch(request, options),
    };
  }

  /** Watches with a valid token. If that is rejected, the stream ends, and its reader opens another. */
  async *#watch(
    ...[{ afterRevision = 0, ...request }, options = {}]: Parameters<ChangeSource['watch']>
  ): ReturnType<ChangeSource['watch']> {
    const signal = AbortSignal.any([
      this.#closing.signal,
      ...(options.signal ? [options.signal] : []),
    ]);
    const used = await this.tokens?.ready();
    const asUser = { ...options, token: this.token };
    try {
      // The cast is safe, because `watch` passes on all fields of the request and returns the client's events.
      yield* this.#client.watch({ ...request, afterRevision }, signal, asUser) as ReturnType<
        ChangeSource['watch']
      >;
    } catch (error) {
      // If a new token is rejected at once, another login would not help.
      const isNew = (used?.lifetime.ageMs() ?? 0) < NEW_TOKEN_MS;
      if (isNew || this.tokens?.dropIfRejected(used, error) !== true) throw error;
    }
  }

  #keeperOf(logIn: () => Promise<OwnLogin>): TokenKeeper<OwnLogin> {
    const { signal } = this.#closing;
    return new TokenKeeper({
      logIn,
      upkeep: ({ token }) => ({
        renew: async (timeoutMs) => {
          const callOptions: CallAs = { token, signal, timeoutMs };
          const { ttlMs, renewable } = await this.#client.call('token.renewSelf', {}, callOptions);
          return { ttlMs, isRenewable: renewable };
        },
      }),
      isInUse: () => this.#staying !== undefined,
      onLogin: (_, previous) => {
        if (this.#staying?.isShared !== false || previous === undefined) return;
        // The program still uses the previous token's leases until it has new ones.
        if (previous.lifetime.isValid && !previous.lifetime.hasLeases)
          void this.#revoke(previous.login);
      },
      onFailure: (error) => {
        this.#staying?.onTrouble(error);
        return undefined;
      },
      clock: systemClock,
      random: new SystemRandom(),
    });
  }

  async #revoke({ token, isBatch }: OwnLogin): Promise<void> {
    if (isBatch === true) return;
    const callOptions: CallAs = { token, timeoutMs: REVOKE_MS };
    // A failed revocation is ignored, because the token expires by itself.
    await this.#client.call('token.revokeSelf', {}, callOptions).catch(() => undefined);
  }
}
