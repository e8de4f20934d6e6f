import {
  isRefusal,
  requireResponse,
  type VaultHttp,
  type VaultHttpRequest,
} from '../../client/vault-http/index.ts';
import {
  type Clock,
  keepRenewed,
  LinkedCancel,
  missedRenewal,
  type Random,
  type Renewal,
  StrongroomError,
  sleep,
} from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { LoginMethod, Proof } from './login-method.ts';
import { isSameToken } from './same-token.ts';

export interface Login {
  /** The token; empty if the server has wrapped it. */
  readonly token: string;
  /** JSON with the wrapping token, which can open the token once. */
  readonly wrapped?: string;
  /** The token's lifetime; undefined if it never expires. */
  readonly ttlMs: number | undefined;
  readonly isRenewable: boolean;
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
  readonly memory?: LoginMemory | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

type OnLogin = (login: Login, previous: Login | undefined) => void;

/** Timers stop while the machine sleeps, so the wall clock is checked this often. */
const LOOK_MS = 2_000;
const TOKEN_CHECKS_APART_MS = 5_000;
/** Short limits for checking a cached token, which is used anyway if the server is unavailable. */
const QUICK_CHECK = { timeoutMs: 3_000, retriesMax: 0 };

/**
 * Keeps a program logged in. It renews the token early, and logs in again while the old token is still valid, so that
 * leases of the old token can be replaced in time.
 */
export class LoginSession {
  readonly #options: LoginSessionOptions;
  readonly #listeners = new Set<OnLogin>();
  #current: Login | undefined;
  /** The connection of a certificate login. Renewals use it, because they must present the same certificate. */
  #loginHttp: VaultHttp | undefined;
  #isOver = false;
  #waiting: LinkedCancel | undefined;
  #checkedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: LoginSessionOptions) {
    this.#options = options;
    this.#current = options.memory?.previous;
  }

  get current(): Login | undefined {
    return this.#current;
  }

  /** @param signal removes the listener. */
  onLogin(listener: OnLogin, signal?: AbortSignal): void {
    if (signal?.aborted === true) return;
    this.#listeners.add(listener);
    signal?.addEventListener('abort', () => this.#listeners.delete(listener), { once: true });
  }

  /** Runs until the signal fires. @throws StrongroomError if a login fails and `endsOnFailure` is set. */
  async run(signal: AbortSignal): Promise<void> {
    let login = await this.#takeOver(signal);
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      login ??= await this.#logIn(signal);
      if (login === undefined) return;
      const previous = isFirst ? undefined : this.#current;
      this.#current = login;
      this.#isOver = false;
      this.#options.memory?.store(login);
      if (!isSameToken(login.token, previous?.token) || login.wrapped !== undefined)
        for (const listener of this.#listeners) listener(login, previous);
      await this.#renewUntilDue(login, signal);
      login = undefined;
    }
  }

  /** Checks the token after a server has rejected it, because it may have been revoked. */
  async recheck(token: string): Promise<void> {
    const { clock, http } = this.#options;
    const nowMs = clock.monotonicMs();
    if (!isSameToken(token, this.#current?.token)) return;
    if (nowMs - this.#checkedAtMs < TOKEN_CHECKS_APART_MS) return;
    this.#checkedAtMs = nowMs;
    try {
      const response = await http.send({ method: 'GET', path: 'auth/token/lookup-self', token });
      // By default, every valid token has the right to look itself up.
      if (response.status !== 403 || !isSameToken(token, this.#current?.token)) return;
      this.#isOver = true;
      this.#waiting?.abort('the token has expired');
    } catch {
      // Without a response, the token may still be valid.
    }
  }

  /** Reuses the login of the previous run, unless the server rejects it. */
  async #takeOver(signal: AbortSignal): Promise<Login | undefined> {
    const { http, log, memory } = this.#options;
    const previous = this.#current;
    if (previous === undefined) return undefined;
    try {
      const login = previous.isRenewable
        ? await renewed(http, previous.token, signal, QUICK_CHECK)
        : await lookUp(http, previous.token, signal, QUICK_CHECK);
      log.info({ ttlSeconds: secondsOf(login.ttlMs) }, 'Continuing with the previous token');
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

  async #logIn(signal: AbortSignal): Promise<Login | undefined> {
    const { method, backoff, clock, random, log, endsOnFailure } = this.#options;
    let pauseMs = backoff.minMs;
    while (!signal.aborted) {
      try {
        const login = await this.#tryLogin(signal);
        log.info({ method: method.type, ttlSeconds: secondsOf(login.ttlMs) }, 'Logged in');
        return login;
      } catch (error) {
        if (signal.aborted) return undefined;
        if (!(error instanceof StrongroomError) || endsOnFailure === true) throw error;
        this.#options.failed?.(error);
        // The pause is up to a quarter shorter, so that the clients of a failed server don't all return at once.
        const waitMs = Math.round(pauseMs * (1 - random.below(250) / 1_000));
        const next = `retrying in ${(waitMs / 1_000).toFixed(1)} s`;
        log.error({ method: method.type, error: error.message }, `Cannot log in, ${next}`);
        await sleep(clock, waitMs, signal);
        pauseMs = Math.min(backoff.maxMs, pauseMs * 2);
      }
    }
    return undefined;
  }

  async #tryLogin(signal: AbortSignal): Promise<Login> {
    const { http, method, wrapTtlMs } = this.#options;
    const proof = await method.prove(http);
    const login =
      proof.kind === 'token'
        ? await lookUp(http, proof.token, signal)
        : await sendLogin(http, proof, wrapTtlMs, signal);
    this.#loginHttp = proof.kind === 'login' ? proof.http : undefined;
    await method.accepted?.();
    return login;
  }

  /** Renews the token, and resolves when a new login is due. */
  async #renewUntilDue({ token, ttlMs, isRenewable }: Login, signal: AbortSignal): Promise<void> {
    const { clock, random, log } = this.#options;
    if (ttlMs === undefined || token === '') {
      await this.#wait(undefined, signal);
      return;
    }
    let hasOther = false;
    try {
      await keepRenewed(
        { ttlMs, isRenewable },
        {
          renew: () => this.#renew(token, signal),
          wait: async (untilMs) => {
            hasOther = await this.#wait(untilMs, signal);
          },
          isOver: () => hasOther || signal.aborted || this.#isOver,
          clock,
          random,
        },
      );
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof StrongroomError)) throw error;
      log.warn({ error: error.message }, 'Cannot renew the token');
    }
  }

  async #renew(token: string, signal: AbortSignal): Promise<Renewal> {
    const { http, log, memory } = this.#options;
    try {
      // `keepRenewed` retries, because it knows when the token expires.
      const login = await renewed(this.#loginHttp ?? http, token, signal, { retriesMax: 0 });
      const { ttlMs = 0, isRenewable } = login;
      log.debug({ ttlSeconds: secondsOf(ttlMs) }, 'Renewed the token');
      memory?.store(login);
      return { ttlMs, isRenewable };
    } catch (error) {
      if (signal.aborted || !(error instanceof StrongroomError) || isRefusal(error)) throw error;
      log.warn({ error: error.message }, 'Cannot renew the token');
      return missedRenewal(error);
    }
  }

  /** @returns whether there are new credentials. */
  async #wait(untilMs: number | undefined, signal: AbortSignal): Promise<boolean> {
    const { clock, method } = this.#options;
    using waiting = new LinkedCancel(signal);
    this.#waiting = waiting;
    while (!waiting.aborted && !this.#isOver) {
      const leftMs = untilMs === undefined ? LOOK_MS : untilMs - clock.wallMs();
      if (leftMs <= 0) return false;
      await sleep(clock, Math.min(LOOK_MS, leftMs), waiting);
      if ((await method.hasChanged?.().catch(() => false)) === true) return true;
    }
    return false;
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
  // The response may lack the token.
  return { ...loginIn(requireResponse(response, 'Cannot renew the token')), token };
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
    ttlMs: seconds === 0 ? undefined : seconds * 1_000,
    isRenewable: data['renewable'] === true,
  };
}

function loginIn({ body }: { readonly body: unknown }): Login {
  const { auth, wrap_info: wrapInfo } = (body ?? {}) as {
    readonly auth?: Readonly<Record<string, unknown>> | null;
    readonly wrap_info?: Readonly<Record<string, unknown>> | null;
  };
  if (wrapInfo !== null && wrapInfo !== undefined)
    return { token: '', wrapped: wrappedText(wrapInfo), ttlMs: undefined, isRenewable: false };
  const seconds = Number(auth?.['lease_duration'] ?? 0);
  return {
    token: textOf(auth?.['client_token']),
    ttlMs: seconds === 0 ? undefined : seconds * 1_000,
    isRenewable: auth?.['renewable'] === true,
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

function secondsOf(ms: number | undefined): number | 'unlimited' {
  return ms === undefined ? 'unlimited' : Math.round(ms / 1_000);
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
