import {
  CancelSource,
  type Clock,
  keepRenewed,
  type Life,
  type Random,
  StrongroomError,
  sleep,
  sleepUntil,
  spreadBackoffMs,
} from '../../lib/index.ts';
import type { UntypedCall } from '../../lib/wire/index.ts';
import { isUnanswered } from './live-secret.ts';
import { type Call, type IssuedLogin, type Login, LoginSource, noLogins } from './login-source.ts';

export interface RenewedLoginParts {
  readonly call: UntypedCall<[options?: { readonly timeoutMs?: number }]>;
  /** Calls `changed` when the password of a static login changes after the given revision. */
  follow(
    mount: string,
    name: string,
    changed: () => void,
    afterRevision: number,
  ): { close(): void };
  /** Called when the login is about to end and is not replaced, because it was not used lately. */
  onLeft?(): void;
  readonly clock: Clock;
  readonly random: Random;
}

type TypedParts = Omit<RenewedLoginParts, 'call'> & { readonly call: Call };

interface Held extends IssuedLogin {
  endsAtMs: number;
  /** Fires when another login has replaced this one. */
  readonly over: CancelSource;
}

const RETRY = { minMs: 1_000, maxMs: 60_000 };
const REVOKE_MS = 2_000;
/** The delay after a static password's rotation time before the new password is read. */
const CHANGED_AFTER_MS = 1_000;

/**
 * One login of a program at another server. It is created with the first `get`, renewed while the program runs, and
 * replaced before it expires.
 */
export class KeptLogin {
  readonly #path: string;
  readonly #parts: TypedParts;
  readonly #listeners = new Set<(login: Login) => void>();
  #source: LoginSource | undefined;
  #following: { close(): void } | undefined;
  #held: Held | undefined;
  #requesting: Promise<Held> | undefined;
  /** Whether a change was reported after the last request was sent, so that its response may be too old. */
  #isOutdated = false;
  #wasUsed = false;
  #isClosed = false;

  /** @param path the path that issues the login, such as "database/creds/shop-read". */
  constructor(path: string, deps: RenewedLoginParts) {
    this.#path = path.replace(/^\/+|\/+$/g, '');
    this.#parts = deps as TypedParts;
  }

  /** Whether this object can be dropped: it has no login, no running request and no listener. */
  get isIdle(): boolean {
    return this.#held === undefined && this.#requesting === undefined && this.#listeners.size === 0;
  }

  /** Whether an engine at this path issues logins. @throws StrongroomError */
  async isThere(): Promise<boolean> {
    this.#source ??= await LoginSource.find(this.#parts.call, this.#path);
    return this.#source !== undefined;
  }

  /** Returns the login to connect with now. @throws StrongroomError if there is no valid one. */
  async get(): Promise<Login> {
    this.#wasUsed = true;
    const held = this.#held;
    if (held !== undefined && this.#parts.clock.wallMs() < held.endsAtMs) return held.login;
    try {
      return (await this.#request()).login;
    } catch (error) {
      // A static password stays usable while the vault is unreachable, because the vault can't rotate it either.
      if (held?.leaseId === undefined && held !== undefined && isUnanswered(error))
        return held.login;
      throw error;
    }
  }

  /** Calls `listener` with each login that replaces another. @returns a function that removes the listener. */
  listen(listener: (login: Login) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Requests a new login. Call this before the token that requested the current one expires, because the login ends
   * with it.
   * @throws StrongroomError
   */
  async replace(): Promise<void> {
    if (this.#held !== undefined) await this.#request();
  }

  /** Revokes the login if the token has the right to. Otherwise it expires by itself. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#following?.close();
    const held = this.#held ?? (await this.#requesting?.catch(() => undefined));
    this.#held = undefined;
    held?.over.abort('nobody needs it');
    if (held?.leaseId === undefined) return;
    const request = { leaseId: held.leaseId, inBackground: true };
    await this.#parts
      .call('lease.revoke', request, { timeoutMs: REVOKE_MS })
      .catch(() => undefined);
  }

  /** Requests a login from the vault. Concurrent callers share one request. */
  #request(): Promise<Held> {
    this.#requesting ??= this.#requestOnce().finally(() => {
      this.#requesting = undefined;
      if (this.#isOutdated && this.#held !== undefined) void this.#replaceSoon(this.#held);
    });
    return this.#requesting;
  }

  async #requestOnce(): Promise<Held> {
    const { call, clock } = this.#parts;
    if (!(await this.isThere()) || this.#source === undefined) throw noLogins(this.#path);
    this.#isOutdated = false;
    const issued = await this.#source.issue(call, clock.wallMs());
    const held = {
      ...issued,
      endsAtMs: clock.wallMs() + issued.life.ttlMs,
      over: new CancelSource(),
    };
    if (this.#isClosed) return held;
    const previous = this.#held;
    this.#held = held;
    this.#wasUsed = false;
    previous?.over.abort('there is another');
    if (held.leaseId === undefined) this.#follow(this.#source, held.revision);
    void this.#renewOrReplace(held);
    const isChanged = JSON.stringify(previous?.login) !== JSON.stringify(held.login);
    if (previous !== undefined && isChanged)
      for (const listener of Array.from(this.#listeners)) listener(held.login);
    return held;
  }

  #follow({ mount, name }: LoginSource, afterRevision: number): void {
    const changed = () => {
      this.#isOutdated = true;
      const held = this.#held;
      if (held !== undefined) void this.#replaceSoon(held);
    };
    this.#following ??= this.#parts.follow(mount, name, changed, afterRevision);
  }

  async #renewOrReplace(held: Held): Promise<void> {
    const { clock, random } = this.#parts;
    const { leaseId, over, life } = held;
    if (leaseId === undefined) await sleepUntil(clock, held.endsAtMs + CHANGED_AFTER_MS, over);
    else
      try {
        await keepRenewed(life, {
          renew: () => this.#renew(held, leaseId),
          wait: (untilMs) => sleepUntil(clock, untilMs, over),
          isOver: () => over.aborted,
          clock,
          random,
        });
      } catch (error) {
        // The renewal was refused, because the login was revoked or its server no longer knows it.
        if (!(error instanceof StrongroomError)) throw error;
        held.endsAtMs = 0;
      }
    if (over.aborted) return;
    if (this.#wasUsed || this.#listeners.size > 0) await this.#replaceSoon(held);
    // A login that was never used is not replaced. The next `get` requests another.
    else if (this.#held === held) {
      this.#held = undefined;
      this.#parts.onLeft?.();
    }
  }

  async #renew(held: Held, leaseId: string): Promise<Life | undefined> {
    try {
      const request = { leaseId, incrementMs: 0 };
      const { leaseTtlMs: ttlMs, leaseRenewable } = await this.#parts.call('lease.renew', request);
      held.endsAtMs = this.#parts.clock.wallMs() + ttlMs;
      return { ttlMs, isRenewable: leaseRenewable };
    } catch (error) {
      if (!isUnanswered(error)) throw error;
      return undefined;
    }
  }

  /** Retries until the login is replaced, by this call or another. */
  async #replaceSoon(held: Held): Promise<void> {
    const { clock, random } = this.#parts;
    for (let failures = 1; !held.over.aborted; failures++) {
      try {
        await this.#request();
      } catch (error) {
        if (!(error instanceof StrongroomError)) throw error;
        await sleep(clock, spreadBackoffMs(RETRY, failures, random), held.over);
      }
    }
  }
}
