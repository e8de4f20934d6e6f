import { SecretChanges, SecretCopies } from '../../client/index.ts';
import {
  type Clock,
  keepRenewed,
  type Life,
  missedRenewal,
  type Renewal,
  StrongroomError,
  SystemRandom,
  sleep,
  sleepUntil,
  systemClock,
} from '../../lib/index.ts';
import type { CallOperation, KnownName, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import { callEitherKv } from '../errors/kv-refusals.ts';
import type { ApiClient, CallOptions, CliIo, Target } from '../io.ts';

/** The client also accepts a token for each call, which replaces its own. */
type CallAs = CallOptions & { readonly token?: string };

/** A token that was issued for one program, and is revoked after it. A `ttlMs` of 0 means that it does not expire. */
export interface OwnLogin extends Life {
  readonly token: string;
  /** A batch token cannot be revoked. */
  readonly isBatch?: boolean;
}

const REVOKE_MS = 2_000;
const RETRY_MS = 5_000;

/** The connection of one program to the vault, with its own login if it needs one. */
export class ProgramSession implements AsyncDisposable {
  readonly #target: Target;
  readonly #client: ApiClient;
  readonly #logIn: (() => Promise<OwnLogin>) | undefined;
  readonly #closing = new AbortController();
  readonly #clock: Clock = systemClock;
  #login: OwnLogin | undefined;
  /** The login in progress, which concurrent calls share. */
  #loggingIn: Promise<OwnLogin> | undefined;

  private constructor(
    target: Target,
    client: ApiClient,
    logIn: (() => Promise<OwnLogin>) | undefined,
  ) {
    this.#target = target;
    this.#client = client;
    this.#logIn = logIn;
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
    return this.#login?.token ?? this.#target.token;
  }

  /** Runs an operation, and logs in first if necessary. @throws StrongroomError also if the login fails. */
  async call<Name extends string>(
    operation: Name & KnownName<Name>,
    request: RequestOf<Name>,
    options: Pick<CallAs, 'timeoutMs' | 'signal' | 'consistency' | 'token'> = {},
  ): Promise<ResponseOf<Name>> {
    if (this.#logIn !== undefined) await this.#loggedIn(this.#logIn);
    const { signal = this.#closing.signal } = options;
    const callOptions: CallAs = { ...this.#asWhom(), ...options, signal };
    const call: CallOperation = (name, payload) => this.#client.call(name, payload, callOptions);
    return callEitherKv(call, operation, request);
  }

  /** Reports changes of secrets until the session is closed. */
  changes(onUnwatched: (because: StrongroomError, mount: string) => void): SecretChanges {
    return new SecretChanges(this.#changeSource(), { token: () => this.token, onUnwatched });
  }

  /** Cached secrets and logins of the program. */
  copies(): SecretCopies {
    const changes = this.#changeSource();
    const source: ConstructorParameters<typeof SecretCopies>[0] = {
      get isClosed() {
        return changes.isClosed;
      },
      watch: (request, options) => changes.watch(request, options),
      call: (operation, request, { signal, timeoutMs, consistency } = {}) =>
        this.call(operation, request, { signal, timeoutMs, consistency }),
    };
    return new SecretCopies(source, {
      token: () => this.token,
      consistency: this.#target.consistency,
    });
  }

  #changeSource(): ConstructorParameters<typeof SecretChanges>[0] {
    const client = this.#client;
    const closing = this.#closing.signal;
    return {
      get isClosed() {
        return closing.aborted;
      },
      watch: ({ afterRevision = 0, ...request }, options = {}) => {
        const signal = AbortSignal.any([closing, ...(options.signal ? [options.signal] : [])]);
        // The cast is safe, because `watch` passes on all fields of the request and returns the client's events.
        return client.watch({ ...request, afterRevision }, signal, options) as ReturnType<
          ConstructorParameters<typeof SecretChanges>[0]['watch']
        >;
      },
    };
  }

  /**
   * Keeps the login valid while the program runs. It is renewed, and replaced before it expires.
   * @param onMoved called after a new login. The previous token is then left to expire, because other things may end
   *   with it. Without this callback, it is revoked.
   */
  async stayLoggedIn(
    onTrouble: (because: unknown) => void,
    onMoved?: () => Promise<void>,
  ): Promise<void> {
    const { signal } = this.#closing;
    const logIn = this.#logIn;
    if (logIn === undefined) return;
    let expiring: OwnLogin | undefined;
    while (!signal.aborted) {
      try {
        const first = await this.#loggedIn(logIn);
        // A token that does not expire needs no renewal.
        if (first.ttlMs === 0) return;
        // After a failed login, the next attempt must not wait for another lifetime.
        if (first !== expiring) await this.#renewWhileItLasts(first);
        expiring = first;
        if (signal.aborted) return;
        this.#login = await logIn();
        await (onMoved?.() ?? this.#revoke(first));
      } catch (error) {
        if (signal.aborted) return;
        onTrouble(error);
        await sleep(this.#clock, RETRY_MS, signal);
      }
    }
  }

  /** Revokes the token if the session has logged in itself. A token from the user is not revoked. */
  async logOut(): Promise<void> {
    const login = this.#login;
    this.#login = undefined;
    if (login !== undefined) await this.#revoke(login);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.logOut();
    this.#closing.abort(new StrongroomError('request.cancelled', 'The program has exited'));
    await this.#client[Symbol.asyncDispose]();
  }

  async #loggedIn(logIn: () => Promise<OwnLogin>): Promise<OwnLogin> {
    if (this.#login !== undefined) return this.#login;
    this.#loggingIn ??= logIn().finally(() => {
      this.#loggingIn = undefined;
    });
    this.#login = await this.#loggingIn;
    return this.#login;
  }

  /** Renews the token for as long as possible. Returns when a new login is needed. */
  async #renewWhileItLasts(login: OwnLogin): Promise<void> {
    const { signal } = this.#closing;
    const clock = this.#clock;
    try {
      await keepRenewed(login, {
        renew: () => this.#renew(login),
        wait: (untilMs) => sleepUntil(clock, untilMs, signal),
        isOver: () => signal.aborted,
        clock,
        random: new SystemRandom(),
      });
    } catch (error) {
      // The renewal was refused, so a new login is needed.
      if (!(error instanceof StrongroomError)) throw error;
    }
  }

  async #renew({ token }: OwnLogin): Promise<Renewal> {
    try {
      const callOptions: CallAs = { token, signal: this.#closing.signal };
      const { ttlMs, renewable } = await this.#client.call('token.renewSelf', {}, callOptions);
      return { ttlMs, isRenewable: renewable };
    } catch (error) {
      if (!(error instanceof StrongroomError) || error.traits.retry === 'never') throw error;
      return missedRenewal(error);
    }
  }

  async #revoke({ token, isBatch }: OwnLogin): Promise<void> {
    if (isBatch === true) return;
    const callOptions: CallAs = { token, timeoutMs: REVOKE_MS };
    // A failed revocation is ignored, because the token expires by itself.
    await this.#client.call('token.revokeSelf', {}, callOptions).catch(() => undefined);
  }

  #asWhom(): CallAs {
    const { token } = this;
    return token === undefined ? {} : { token };
  }
}
