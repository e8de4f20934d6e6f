import {
  CancelSource,
  type Clock,
  hasCode,
  keepRenewed,
  type Life,
  missedRenewal,
  type Payload,
  type Random,
  type Renewal,
  StrongroomError,
  sleepUntil,
} from '../../lib/index.ts';
import type { CallOptions } from '../options.ts';
import { type ClientLogin, ownIdentity } from '../own-identity/index.ts';

interface Parts {
  call(operation: string, request: Payload, options: CallOptions): Promise<Payload>;
  /** A clock whose timers don't keep the process alive. */
  readonly clock: Clock;
  readonly random: Random;
}

/** One login, with the time at which its token expires. */
export interface Session {
  readonly token: string;
  /** When the token expires. It is wall time, because a serverless function may be frozen in between. */
  endsAtMs: number;
  /** When to try a new login, while the token is still valid. */
  replaceAtMs?: number;
}

const LOGIN_AGAIN_MS = 5_000;

/** The token of a client, which logs in before its first call and again before the token ends. */
export class OwnLogin {
  readonly #login: ClientLogin;
  readonly #parts: Parts;
  readonly #closing = new CancelSource();
  #session: Session | undefined;
  #underWay: Promise<void> | undefined;

  constructor(login: ClientLogin, parts: Parts) {
    this.#login = login;
    this.#parts = parts;
  }

  get session(): Session | undefined {
    return this.#session;
  }

  get token(): string | undefined {
    return this.#session?.token;
  }

  /** Logs in if there is no valid token. Concurrent callers share one login. @throws StrongroomError */
  async ready(): Promise<void> {
    const { clock } = this.#parts;
    const session = this.#session;
    if (
      session !== undefined &&
      clock.wallMs() < Math.min(session.endsAtMs, session.replaceAtMs ?? Infinity)
    )
      return;
    this.#underWay ??= this.#logIn().finally(() => {
      this.#underWay = undefined;
    });
    try {
      await this.#underWay;
    } catch (error) {
      // A node in an outage may refuse the login, and still accept the token.
      if (session === undefined || clock.wallMs() >= session.endsAtMs) throw error;
      session.replaceAtMs = clock.wallMs() + LOGIN_AGAIN_MS;
    }
  }

  /** @returns whether the error says that the token is invalid. The next call then logs in. */
  dropIfRefused(used: Session | undefined, error: unknown): boolean {
    if (!hasCode(error, 'auth.permission-denied') || error.details['because'] !== 'bad-token')
      return false;
    if (used !== undefined) used.endsAtMs = 0;
    // A request id counts only with its token, so with a new one the write could be applied twice.
    return error.details['mayBeApplied'] !== true;
  }

  /** Makes a call with a valid token. If somebody has revoked it, the client logs in once more. */
  async with<T>(call: () => Promise<T>): Promise<T> {
    await this.ready();
    const used = this.#session;
    try {
      return await call();
    } catch (error) {
      if (!this.dropIfRefused(used, error)) throw error;
      await this.ready();
      return await call();
    }
  }

  close(): void {
    this.#closing.abort('the client was closed');
  }

  async #logIn(): Promise<void> {
    const { clock } = this.#parts;
    const request = await loginRequest(this.#login);
    const response = await this.#parts.call(`${this.#login.method}.login`, request, { token: '' });
    const { token, ttlMs, renewable } = response;
    if (typeof token !== 'string' || token === '')
      throw new StrongroomError(
        'auth.wrong-credentials',
        'Cannot log in: the vault requires a second factor, which a program cannot provide',
      );
    const life = { ttlMs: Number(ttlMs), isRenewable: renewable === true };
    const endsAtMs = life.ttlMs === 0 ? Number.POSITIVE_INFINITY : clock.wallMs() + life.ttlMs;
    const session = { token, endsAtMs };
    this.#session = session;
    if (life.ttlMs > 0) void this.#renewOrReplace(session, life);
  }

  /** Renews the token, because leases and streams end with it, and replaces it when that is no longer possible. */
  async #renewOrReplace(session: Session, life: Life): Promise<void> {
    const { clock, random } = this.#parts;
    const isOver = () => this.#closing.aborted || this.#session !== session;
    try {
      await keepRenewed(life, {
        renew: () => this.#renew(session),
        wait: (untilMs) => sleepUntil(clock, untilMs, this.#closing),
        isOver,
        clock,
        random,
      });
    } catch (error) {
      // The renewal was refused, so the next call logs in again.
      if (!(error instanceof StrongroomError)) throw error;
    }
    session.replaceAtMs = 0;
  }

  async #renew(session: Session): Promise<Renewal> {
    try {
      const { ttlMs, renewable } = await this.#parts.call(
        'token.renewSelf',
        {},
        {
          token: session.token,
        },
      );
      session.endsAtMs = this.#parts.clock.wallMs() + Number(ttlMs);
      return { ttlMs: Number(ttlMs), isRenewable: renewable === true };
    } catch (error) {
      if (!(error instanceof StrongroomError) || error.traits.retry === 'never') throw error;
      return missedRenewal(error);
    }
  }
}

/** Builds a login request from the program's current credentials. @throws StrongroomError */
async function loginRequest(login: ClientLogin): Promise<Payload> {
  const fields = await ownIdentity(login);
  const mount = login.path ?? login.method;
  if (login.method === 'approle')
    return { mount, roleId: fields['role_id'], secretId: fields['secret_id'] };
  if (login.method !== 'aws') return { mount, ...fields };
  const bytesOf = (name: string) => Buffer.from(fields[name] ?? '', 'base64');
  return {
    mount,
    role: fields['role'],
    iamHttpRequestMethod: fields['iam_http_request_method'],
    iamRequestUrl: bytesOf('iam_request_url'),
    iamRequestBody: bytesOf('iam_request_body'),
    iamRequestHeaders: bytesOf('iam_request_headers').toString(),
  };
}
