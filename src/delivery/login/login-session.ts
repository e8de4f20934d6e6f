import {
  isRefusal,
  requireResponse,
  type VaultHttp,
  type VaultHttpRequest,
} from '../../client/vault-http/index.ts';
import {
  backoffMs,
  type Clock,
  type HeldToken,
  type IssuedToken,
  isSameToken,
  type Life,
  type Random,
  StrongroomError,
  sleep,
  TokenKeeper,
} from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { LoginMethod, Proof } from './login-method.ts';

export interface Login extends IssuedToken {
  /** The token; empty if the server has wrapped it. */
  readonly token: string;
  /** JSON with the wrapping token, which can open the token once. */
  readonly wrapped?: string;
  /** Whether the token has no limit of uses, so that lookups spend none. */
  readonly isLookupFree?: boolean;
}

/** Stores a login for the next run of the program. */
export interface LoginMemory {
  /** The login of the previous run, with its remaining lifetime. */
  readonly previous: Login | undefined;
  store(login: Login): void;
  forget(): void;
}

export interface LoginSessionOptions {
  readonly http: VaultHttp;
  readonly method: LoginMethod;
  readonly backoff: { readonly minMs: number; readonly maxMs: number };
  /** Whether a failed login ends the session instead of being retried. */
  readonly endsOnFailure?: boolean | undefined;
  /** How long the server keeps the token wrapped, for the first program that opens it. */
  readonly wrapTtlMs?: number | undefined;
  /** Called after each failure. */
  readonly failed?: (error: StrongroomError) => void;
  /** Whether other programs get the token, so that this one would not notice its revocation. */
  readonly isShared?: boolean | undefined;
  readonly memory?: LoginMemory | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

type OnLogin = (login: Login, previous: HeldToken | undefined) => void;

/** How often the method is checked for new credentials. */
const CREDENTIALS_CHECK_MS = 2_000;
const TOKEN_CHECKS_APART_MS = 5_000;
/** Short limits for checking a cached token, which is used anyway if the server is unavailable. */
const QUICK_CHECK = { timeoutMs: 3_000, retriesMax: 0 };

/** Keeps a program logged in over Vault's HTTP API, with one of the agent's methods. */
export class LoginSession {
  readonly tokens: TokenKeeper<Login>;
  readonly #options: LoginSessionOptions;
  readonly #listeners = new Set<OnLogin>();
  /** Fires when the session ends. */
  readonly #ending = new AbortController();
  /** The connection of a certificate login. Renewals use it, because they must present the same certificate. */
  #loginHttp: VaultHttp | undefined;
  /** The failure that has ended the session. */
  #failure: StrongroomError | undefined;
  #failures = 0;
  #checkedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: LoginSessionOptions) {
    const { http, isShared, clock, random } = options;
    const { signal } = this.#ending;
    this.#options = options;
    this.tokens = new TokenKeeper({
      logIn: () => this.#logIn(signal),
      upkeep: ({ token, isLookupFree }) => ({
        renew: (timeoutMs) => this.#renew(token, signal, timeoutMs),
        check:
          isShared === true && isLookupFree === true
            ? () => lookUp(http, token, signal, QUICK_CHECK).then(() => true)
            : undefined,
      }),
      isInUse: () => true,
      onLogin: (login, previous) => {
        for (const listener of this.#listeners) listener(login, previous);
      },
      onFailure: (error) => this.#failed(error),
      clock,
      random,
    });
    signal.addEventListener('abort', () => this.tokens.close());
  }

  get current(): Login | undefined {
    return this.tokens.current?.login ?? this.#options.memory?.previous;
  }

  /** @param signal removes the listener. */
  onLogin(listener: OnLogin, signal?: AbortSignal): void {
    if (signal?.aborted === true) return;
    this.#listeners.add(listener);
    signal?.addEventListener('abort', () => this.#listeners.delete(listener), { once: true });
  }

  /** Runs until the signal fires. @throws StrongroomError if a login fails and `endsOnFailure` is set. */
  async run(stop: AbortSignal): Promise<void> {
    if (stop.aborted) return;
    stop.addEventListener('abort', () => this.#ending.abort(stop.reason), { once: true });
    const { signal } = this.#ending;
    const { method, clock } = this.#options;
    const previous = await this.#takeOver(signal);
    if (previous !== undefined) this.tokens.adopt(previous);
    else await this.#firstLogin(signal);
    while (!signal.aborted) {
      await sleep(clock, CREDENTIALS_CHECK_MS, signal);
      const { lifetime } = this.tokens.current ?? {};
      if ((await method.hasChanged?.().catch(() => false)) === true) lifetime?.retire();
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Checks the token after a server has rejected it, because it may have been revoked. */
  async recheck(token: string): Promise<void> {
    const { clock, http } = this.#options;
    const nowMs = clock.monotonicMs();
    const held = this.tokens.current;
    if (held === undefined || !isSameToken(token, held.login.token)) return;
    if (nowMs - this.#checkedAtMs < TOKEN_CHECKS_APART_MS) return;
    this.#checkedAtMs = nowMs;
    try {
      const response = await http.send({ method: 'GET', path: 'auth/token/lookup-self', token });
      // By default, every valid token has the right to look itself up.
      if (response.status === 403) held.lifetime.rejected();
    } catch {
      // Without a response, the token may still be valid.
    }
  }

  /** Reuses the login of the previous run, unless the server rejects it. */
  async #takeOver(signal: AbortSignal): Promise<Login | undefined> {
    const { http, log, memory } = this.#options;
    const previous = memory?.previous;
    if (previous === undefined) return undefined;
    try {
      const login = previous.isRenewable
        ? await renewed(http, previous.token, signal, QUICK_CHECK)
        : await lookUp(http, previous.token, signal, QUICK_CHECK);
      log.info({ ttlSeconds: secondsOf(login.ttlMs) }, 'Continuing with the previous token');
      memory?.store(login);
      return login;
    } catch (error) {
      if (signal.aborted) return undefined;
      if (!(error instanceof StrongroomError)) throw error;
      if (isRefusal(error)) {
        log.info({ error: error.message }, 'The previous token is no longer valid');
        memory?.forget();
        return undefined;
      }
      log.warn({ error: error.message }, 'The server is unavailable: using the previous token');
      return previous;
    }
  }

  async #firstLogin(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && this.tokens.current === undefined) {
      try {
        await this.tokens.ready();
      } catch (error) {
        if (signal.aborted) return;
        if (!(error instanceof StrongroomError)) throw error;
        await sleep(this.#options.clock, this.#failed(error), signal);
      }
    }
  }

  /** Reports a failed login. @returns the pause before the next. */
  #failed(error: StrongroomError): number {
    const { method, backoff, random, log, endsOnFailure } = this.#options;
    if (endsOnFailure === true && this.tokens.current?.lifetime.isRenewable !== true) {
      this.#failure = error;
      this.#ending.abort(error);
      return 0;
    }
    this.#options.failed?.(error);
    // The pause is up to a quarter shorter, so that the clients of a failed server don't all return at once.
    const waitMs = Math.round(
      backoffMs(backoff, ++this.#failures) * (1 - random.below(250) / 1_000),
    );
    const next = `retrying in ${(waitMs / 1_000).toFixed(1)} s`;
    log.error({ method: method.type, error: error.message }, `Cannot log in, ${next}`);
    return waitMs;
  }

  async #logIn(signal: AbortSignal): Promise<Login> {
    const { http, method, wrapTtlMs, memory, log } = this.#options;
    const proof = await method.prove(http);
    const login =
      proof.kind === 'token'
        ? await lookUp(http, proof.token, signal)
        : await sendLogin(http, proof, wrapTtlMs, signal);
    this.#loginHttp = proof.kind === 'login' ? proof.http : undefined;
    await method.accepted?.();
    this.#failures = 0;
    memory?.store(login);
    log.info({ method: method.type, ttlSeconds: secondsOf(login.ttlMs) }, 'Logged in');
    return login;
  }

  async #renew(token: string, signal: AbortSignal, timeoutMs: number): Promise<Life> {
    const { http, log, memory } = this.#options;
    try {
      // The lifetime decides about retries, because it knows when the token expires.
      const login = await renewed(this.#loginHttp ?? http, token, signal, {
        timeoutMs,
        retriesMax: 0,
      });
      log.debug({ ttlSeconds: secondsOf(login.ttlMs) }, 'Renewed the token');
      this.#failures = 0;
      if (isSameToken(token, this.current?.token)) memory?.store(login);
      return login;
    } catch (error) {
      if (!signal.aborted && error instanceof StrongroomError)
        log.warn({ error: error.message }, 'Cannot renew the token');
      throw error;
    }
  }
}

async function sendLogin(
  usual: VaultHttp,
  { path, body, http = usual }: Proof & { readonly kind: 'login' },
  wrapTtlMs: number | undefined,
  signal: AbortSignal,
): Promise<Login> {
  const response = await http.send({
    method: 'POST',
    path,
    body,
    signal,
    ...(wrapTtlMs === undefined
      ? {}
      : { headers: { 'x-vault-wrap-ttl': `${Math.ceil(wrapTtlMs / 1_000)}s` } }),
  });
  const login = loginIn(
    requireResponse(response, `Cannot log in at ${path.replace(/\/login.*/, '')}`),
  );
  if (login.token !== '' || login.wrapped !== undefined) return login;
  throw new StrongroomError(
    'auth.wrong-credentials',
    'The login response has no token: it may require a second factor, which a program cannot provide',
  );
}

type RequestLimits = Pick<VaultHttpRequest, 'timeoutMs' | 'retriesMax'>;

async function renewed(
  http: VaultHttp,
  token: string,
  signal: AbortSignal,
  limits: RequestLimits = {},
): Promise<Login> {
  const request = { method: 'POST', path: 'auth/token/renew-self', body: {}, token } as const;
  const response = await http.send({ ...request, ...limits, signal });
  const login = loginIn(requireResponse(response, 'Cannot renew the token'));
  // The response may lack the token. After a renewal, a TTL of 0 means that less than a second is left.
  return { ...login, token, ttlMs: login.ttlMs === Infinity ? 0 : login.ttlMs };
}

async function lookUp(
  http: VaultHttp,
  token: string,
  signal: AbortSignal,
  limits: RequestLimits = {},
): Promise<Login> {
  const request = { method: 'GET', path: 'auth/token/lookup-self', token } as const;
  const response = await http.send({ ...request, ...limits, signal });
  const { body } = requireResponse(response, 'Cannot use the token');
  const { data = {} } = body as { readonly data?: Readonly<Record<string, unknown>> };
  const seconds = Number(data['ttl'] ?? 0);
  return {
    token,
    ttlMs: seconds === 0 && !data['expire_time'] ? Infinity : seconds * 1_000,
    isRenewable: data['renewable'] === true,
    isLookupFree: data['num_uses'] === 0,
  };
}

function loginIn({ body }: { readonly body: unknown }): Login {
  const { auth, wrap_info: wrapInfo } = (body ?? {}) as {
    readonly auth?: Readonly<Record<string, unknown>> | null;
    readonly wrap_info?: Readonly<Record<string, unknown>> | null;
  };
  if (wrapInfo !== null && wrapInfo !== undefined)
    return { token: '', wrapped: wrappedText(wrapInfo), ttlMs: Infinity, isRenewable: false };
  const seconds = Number(auth?.['lease_duration'] ?? 0);
  return {
    token: textOf(auth?.['client_token']),
    ttlMs: seconds * 1_000 || Infinity,
    isRenewable: auth?.['renewable'] === true,
    isLookupFree: auth?.['num_uses'] === 0,
  };
}

/** The format in which programs expect a wrapped token in a file. */
export function wrappedText(info: Readonly<Record<string, unknown>>): string {
  const {
    token = '',
    accessor = '',
    ttl = 0,
    creation_time = '',
    creation_path = '',
    wrapped_accessor = '',
  } = info;
  const wrapInfo = { token, accessor, ttl, creation_time, creation_path, wrapped_accessor };
  return `${JSON.stringify(wrapInfo)}\n`;
}

function secondsOf(ms: number): number | 'unlimited' {
  return ms === Infinity ? 'unlimited' : Math.round(ms / 1_000);
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
