import {
  CancelSource,
  type Clock,
  type HeldToken,
  type LeaseTokens,
  Lifetime,
  type LifetimePorts,
  type Random,
  StrongroomError,
  sleep,
  sleepAcrossSuspend,
} from '../../lib/index.ts';
import type { UntypedCall } from '../../lib/wire/index.ts';
import { isOutage } from '../failures.ts';
import { isUnanswered } from './live-secret.ts';
import {
  type Call,
  type IssuedLogin,
  type Login,
  type LoginCallOptions,
  LoginSource,
  noLogins,
} from './login-source.ts';

export interface RenewedLoginParts {
  readonly call: UntypedCall<[options?: LoginCallOptions]>;
  /** The program's own login to the vault, if it has one. A lease is replaced together with its token. */
  readonly tokens?: LeaseTokens | undefined;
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
  readonly lifetime: Lifetime;
  /** Why the last attempt to replace it failed, and the program's login to the vault at that time. */
  failure?: { readonly error: unknown; readonly session: HeldToken | undefined } | undefined;
  /** Fires when another login has replaced this one. */
  readonly over: CancelSource;
}

/** How often a login that is due, but unused, is considered again. */
const UNUSED_MS = 2_000;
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

  /**
   * Returns the login to connect with now.
   * @param waits waits for the replacement of a login that has expired or belongs to a previous token, even if that
   *   has just failed.
   * @throws StrongroomError if there is no usable one.
   */
  async get({ waits = false }: { readonly waits?: boolean } = {}): Promise<Login> {
    this.#wasUsed = true;
    const held = this.#held;
    if (held === undefined) return (await this.#request()).login;
    const { login, lifetime, failure } = held;
    if (!lifetime.isDue) held.failure = undefined;
    if (lifetime.isValid && !(waits && lifetime.isReplaced)) return login;
    // A new token is a sign that the vault is back.
    const isStillAway = !waits && failure?.session === this.#parts.tokens?.current;
    if (isStillAway && mayStillWork(held, failure?.error)) return login;
    try {
      return (await this.#request()).login;
    } catch (error) {
      if (lifetime.isValid || mayStillWork(held, error)) return login;
      throw error;
    }
  }

  /** Calls `listener` with each login that replaces another. @returns a function that removes the listener. */
  listen(listener: (login: Login) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Requests a new login. Without `tokens`, call this before the token that requested the current one expires, because
   * the login ends with it.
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
    // With an explicit token, the call waits for no login.
    const token = this.#parts.tokens?.current?.login.token;
    await this.#parts
      .call('lease.revoke', request, { timeoutMs: REVOKE_MS, ...(token && { token }) })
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
    const { tokens } = this.#parts;
    const source = (await this.isThere()) ? this.#source : undefined;
    if (source === undefined) throw noLogins(this.#path);
    this.#isOutdated = false;
    const previous = this.#held;
    if (previous?.leaseId !== undefined) await tokens?.prepareLease(previous.lifetime);
    const issue = (token?: HeldToken) => this.#issue(source, token);
    const held = await (tokens?.use(issue) ?? issue()).catch((error: unknown) => {
      if (previous !== undefined) previous.failure = { error, session: tokens?.current };
      throw error;
    });
    if (this.#isClosed) return held;
    this.#held = held;
    this.#wasUsed = false;
    previous?.over.abort('there is another');
    if (held.leaseId === undefined) this.#follow(source, held.revision);
    void this.#renewOrReplace(held);
    const isChanged = JSON.stringify(previous?.login) !== JSON.stringify(held.login);
    if (previous !== undefined && isChanged)
      for (const listener of Array.from(this.#listeners)) listener(held.login);
    return held;
  }

  async #issue(source: LoginSource, token: HeldToken | undefined): Promise<Held> {
    const { clock, random } = this.#parts;
    const asHolder = token && { token: token.login.token };
    const call: Call = (operation, request, options) =>
      this.#parts.call(operation, request, { ...options, ...asHolder });
    const issued = await source.issue(call, clock.wallMs());
    const ports = { ...upkeepOf(issued, call, token), clock, random };
    const endsWith = issued.leaseId === undefined ? undefined : token?.lifetime;
    return {
      ...issued,
      lifetime: new Lifetime(issued.life, ports, endsWith),
      over: new CancelSource(),
    };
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
    const { leaseId, lifetime, over } = held;
    if (leaseId === undefined)
      await sleepAcrossSuspend(this.#parts.clock, lifetime.leftMs + CHANGED_AFTER_MS, over);
    let isReported = false;
    for (;;) {
      await lifetime.untilDue(over);
      if (over.aborted) return;
      if (this.#wasUsed || this.#listeners.size > 0) {
        lifetime.postpone(await this.#tryToReplace(held));
        continue;
      }
      // A login that is not requested any more is only renewed. The next `get` after that requests another.
      const isOver = !lifetime.isRenewable;
      if (isOver) this.#held = undefined;
      if (!isReported && (isOver || lifetime.isReplaced)) {
        isReported = true;
        this.#parts.onLeft?.();
      }
      if (isOver) return;
      lifetime.postpone(UNUSED_MS);
    }
  }

  /** Retries until the login is replaced, by this call or another. */
  async #replaceSoon(held: Held): Promise<void> {
    while (!held.over.aborted)
      await sleep(this.#parts.clock, await this.#tryToReplace(held), held.over);
  }

  /** @returns the pause before the next attempt. */
  async #tryToReplace({ lifetime }: Held): Promise<number> {
    try {
      await this.#request();
      return 0;
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      return lifetime.pauseAfter(error);
    }
  }
}

function upkeepOf(
  { leaseId = '', isLookupFree, life }: IssuedLogin,
  call: Call,
  token: HeldToken | undefined,
): Pick<LifetimePorts, 'renew' | 'check'> {
  const check = async (timeoutMs: number) => {
    const { ttlMs, renewable } = await call('lease.lookup', { leaseId }, { timeoutMs });
    // A lease whose revocation is still running is no longer renewable.
    return ttlMs > 0 && (renewable || !life.isRenewable);
  };
  return {
    async renew(timeoutMs) {
      const renewed = await call('lease.renew', { leaseId, incrementMs: 0 }, { timeoutMs });
      // Only the vault knows when a token from another program expires.
      const ttlMs = (token && renewed.leaseOwnTtlMs) || renewed.leaseTtlMs;
      return { ttlMs, isRenewable: renewed.leaseRenewable };
    },
    check: isLookupFree === true ? check : undefined,
  };
}

/**
 * Whether a login that could not be replaced is worth a try. An unreachable vault may be unable to rotate a password or
 * to revoke a token's leases, and an outage rule may extend the leases of a cut-off region.
 */
function mayStillWork({ leaseId, lifetime }: Held, error: unknown): boolean {
  if (!isUnanswered(error) || lifetime.isRevoked) return false;
  if (leaseId === undefined || isOutage(error)) return true;
  return lifetime.leftMs > 0 && error instanceof StrongroomError && error.traits.http > 500;
}
