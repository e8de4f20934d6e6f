import { equalBytes, utf8Bytes } from '../bytes/bytes.ts';
import { ANY_CODE, rethrowUnless, StrongroomError } from '../errors/strongroom-error.ts';
import type { Random } from '../random.ts';
import { CancelSource } from '../scheduling/cancellation.ts';
import type { Clock } from '../time/clock.ts';
import { isInvalidToken, type Life, Lifetime, type LifetimePorts } from './lifetime.ts';

export interface IssuedToken extends Life {
  readonly token: string;
}

export interface HeldToken<T extends IssuedToken = IssuedToken> {
  readonly login: T;
  readonly lifetime: Lifetime;
}

export interface TokenKeeperPorts<T extends IssuedToken> {
  /** @throws StrongroomError */
  logIn(): Promise<T>;
  /** How a token is renewed and checked. */
  upkeep(login: T): Pick<LifetimePorts, 'renew' | 'check'>;
  /** Whether a token is replaced without waiting for the next call, because streams or other programs use it. */
  isInUse?(): boolean;
  onLogin?(login: T, previous: HeldToken<T> | undefined): void;
  /** Called if a login in the background has failed. @returns the pause until the next, if it is not the usual one. */
  onFailure?(error: StrongroomError): number | undefined;
  readonly clock: Clock;
  readonly random: Pick<Random, 'below'>;
}

/** What the holder of a lease needs from the login that it ends with. */
export type LeaseTokens = Pick<TokenKeeper<IssuedToken>, 'current' | 'use' | 'prepareLease'>;

const UNUSED_MS = 5_000;
/** A token is used for at least this part of its life, even if its next lease will be cut short. */
const USED_PART_MIN = 0.6;

/**
 * Keeps a program logged in, for the client, `run`, the broker, the agent and Kubernetes. It renews the token, and logs
 * in again while the token is still valid. Its leases are then due, and their holders replace them.
 */
export class TokenKeeper<T extends IssuedToken> {
  readonly #ports: TokenKeeperPorts<T>;
  readonly #closing = new CancelSource();
  #current: HeldToken<T> | undefined;
  #loggingIn: Promise<HeldToken<T>> | undefined;
  /** After a failed login, the monotonic time before which only a call without a valid token tries again. */
  #retryAtMs = 0;

  constructor(ports: TokenKeeperPorts<T>) {
    this.#ports = ports;
  }

  /** The last token, even if it has expired. */
  get current(): HeldToken<T> | undefined {
    return this.#current;
  }

  /** Returns a valid token, and logs in if that is due. @throws StrongroomError */
  async ready(): Promise<HeldToken<T>> {
    const held = this.#current;
    if (held?.lifetime.isDue === false) return held;
    if (held?.lifetime.isValid !== true) return await this.#logIn();
    // A node in an outage may refuse the login, and still accept the token.
    await this.#tryLogIn();
    return this.#current ?? held;
  }

  /** Makes a call with a valid token. If that was revoked, it logs in and repeats the call. @throws StrongroomError */
  async use<R>(call: (held: HeldToken) => Promise<R>): Promise<R> {
    const held = await this.ready();
    try {
      return await call(held);
    } catch (error) {
      if (!this.dropIfRejected(held, error)) throw error;
      return await call(await this.ready());
    }
  }

  /** Drops a token if the error says that it is invalid. @returns whether the call may be repeated with a new one. */
  dropIfRejected(used: HeldToken | undefined, error: unknown): boolean {
    if (!(error instanceof StrongroomError) || !isInvalidToken(error)) return false;
    used?.lifetime.rejected();
    // A request id counts only with its token, so with a new one the write could be applied twice.
    return error.details['mayBeApplied'] !== true;
  }

  /** Logs in early if the successor of a lease would end with the token, and so would soon be replaced again. */
  async prepareLease(previous: Lifetime): Promise<void> {
    const token = this.#current?.lifetime;
    if (token === undefined || token.isRenewable) return;
    const isOld = token.ageMs() >= (token.ageMs() + token.leftMs) * USED_PART_MIN;
    if (token.isDue || (isOld && token.leftMs < previous.ageMs())) await this.#tryLogIn();
  }

  /** Continues with this token. */
  adopt(login: T): HeldToken<T> {
    const { clock, random } = this.#ports;
    const previous = this.#current;
    // A token from a file may be the same as before, and its leases then stay. A wrapped one is empty.
    if (
      previous !== undefined &&
      login.token !== '' &&
      isSameToken(login.token, previous.login.token)
    ) {
      previous.lifetime.restart(login);
      return previous;
    }
    const lifetime = new Lifetime(login, { ...this.#ports.upkeep(login), clock, random });
    const held = { login, lifetime };
    this.#current = held;
    this.#retryAtMs = 0;
    previous?.lifetime.replaced();
    void this.#renewAndReplace(lifetime);
    this.#ports.onLogin?.(login, previous);
    return held;
  }

  /** Stops the renewals. The token stays valid. */
  close(): void {
    this.#closing.abort('the login is no longer needed');
  }

  /** Concurrent callers share one login. */
  #logIn(): Promise<HeldToken<T>> {
    this.#loggingIn ??= this.#ports
      .logIn()
      .then(
        (login) => this.adopt(login),
        (error: unknown) => {
          const lifetime = this.#current?.lifetime;
          if (lifetime !== undefined && error instanceof StrongroomError)
            this.#retryAtMs = this.#ports.clock.monotonicMs() + lifetime.pauseAfter(error);
          throw error;
        },
      )
      .finally(() => {
        this.#loggingIn = undefined;
      });
    return this.#loggingIn;
  }

  async #tryLogIn(): Promise<void> {
    if (this.#ports.clock.monotonicMs() < this.#retryAtMs) return;
    try {
      await this.#logIn();
    } catch (error) {
      // The login has recorded its failure, and is retried later.
      rethrowUnless(error, ANY_CODE);
    }
  }

  async #renewAndReplace(lifetime: Lifetime): Promise<void> {
    const ports = this.#ports;
    for (;;) {
      await lifetime.untilDue(this.#closing);
      if (this.#closing.aborted || lifetime.isReplaced) return;
      if (ports.isInUse?.() !== true) {
        // A renewal may still succeed, which saves the leases.
        if (lifetime.isRenewable) {
          lifetime.postpone(UNUSED_MS);
          continue;
        }
        if (!lifetime.hasLeases) return;
      }
      try {
        await this.#logIn();
      } catch (error) {
        if (this.#closing.aborted) return;
        rethrowUnless(error, ANY_CODE);
        lifetime.postpone(ports.onFailure?.(error) ?? this.#retryAtMs - ports.clock.monotonicMs());
      }
    }
  }
}

/** Compares in constant time, so the duration reveals nothing about the token. */
export function isSameToken(a: string | undefined, b: string | undefined): boolean {
  return equalBytes(utf8Bytes(a ?? ''), utf8Bytes(b ?? ''));
}
