import { hasCode, StrongroomError } from '../errors/strongroom-error.ts';
import type { Random } from '../random.ts';
import { type Cancellation, LinkedCancel } from '../scheduling/cancellation.ts';
import { spreadBackoffMs } from '../time/backoff.ts';
import type { Clock } from '../time/clock.ts';
import { sleep, stopwatch } from '../time/sleep.ts';

/** What the server has granted to a token or a lease. */
export interface Life {
  /** Infinity if it never expires. */
  readonly ttlMs: number;
  readonly isRenewable: boolean;
}

export interface LifetimePorts {
  /** Renews the token or lease once. @throws StrongroomError */
  renew(timeoutMs: number): Promise<Life>;
  /**
   * Looks the token or lease up, so that a revocation is noticed before the next renewal. Leave it out if the token has a
   * limit of uses.
   * @returns whether it has time left. @throws StrongroomError
   */
  readonly check?: ((timeoutMs: number) => Promise<boolean>) | undefined;
  readonly clock: Clock;
  readonly random: Pick<Random, 'below'>;
}

const PAUSE_MS_MIN = 1_000;
/** A renewal that returns less than this part of the previous TTL has reached the maximum. */
const SHORTENED = 0.9;
/** Timers pause while the machine sleeps, so the time is read this often. */
const TICK_MS = 2_000;
const CHECK = { everyMs: 15_000, spreadMs: 5_000, timeoutMs: 3_000 };
const RENEWAL = { timeoutMsMin: 2_000, timeoutMsMax: 30_000, retryMsMax: 30_000 };
const WHILE_UNAVAILABLE = { minMs: 1_000, maxMs: 5_000 };
const WHILE_FAILING = { minMs: 1_000, maxMs: 60_000 };

/**
 * Decides when a token or a lease is renewed, and when its holder has to replace it. A replacement is due:
 *
 * - shortly before the maximum TTL, or once a renewal is refused;
 * - if renewals have failed until a quarter of the TTL is left, unless one succeeds after all;
 * - after a revocation;
 * - for a lease, when its token has ended or was replaced, because it ends with that token.
 */
export class Lifetime {
  /** The time since the token or lease was issued. */
  readonly ageMs: () => number;
  readonly #ports: LifetimePorts;
  readonly #token: Lifetime | undefined;
  /** False if the server has accepted a token that seemed invalid, as after a jump of this machine's clock. */
  readonly #isTokenKnown: boolean;
  /** The current waits of a token and all its leases. */
  readonly #waits: Set<LinkedCancel>;
  #life: Life;
  /** The time since `#life` was granted. The next two fields count from then, too. */
  #elapsedMs: () => number;
  #renewAtMs = Infinity;
  #replaceAtMs = Infinity;
  /** These two are monotonic times. */
  #checkAtMs = Infinity;
  #postponedUntilMs = 0;
  #failures = { backoff: WHILE_FAILING, count: 0 };
  #isRevoked = false;
  #isReplaced = false;
  #hasLeases = false;

  /** @param token for a lease, the lifetime of the token that requested it, if that is known. */
  constructor(life: Life, ports: LifetimePorts, token?: Lifetime) {
    this.#ports = ports;
    this.#token = token;
    this.#isTokenKnown = token?.isValid === true;
    this.#waits = token === undefined ? new Set() : token.#waits;
    if (token !== undefined) token.#hasLeases = true;
    this.#life = life;
    this.ageMs = stopwatch(ports.clock);
    this.#elapsedMs = this.ageMs;
    this.restart(life);
  }

  /** The rest of its own TTL, whatever has happened to its token. */
  get leftMs(): number {
    return this.#life.ttlMs - this.#elapsedMs();
  }

  get isValid(): boolean {
    if (this.#isTokenKnown && this.#token?.isValid === false) return false;
    return !this.#isRevoked && this.leftMs > 0;
  }

  /** Whether it ended before its time. */
  get isRevoked(): boolean {
    return this.#isRevoked || this.#token?.isRevoked === true;
  }

  get isRenewable(): boolean {
    return this.#life.isRenewable && this.isValid;
  }

  /** Whether this token, or the token of this lease, has a successor. */
  get isReplaced(): boolean {
    return this.#isReplaced || this.#token?.isReplaced === true;
  }

  get isDue(): boolean {
    return this.isReplaced || !this.isValid || this.#elapsedMs() >= this.#replaceAtMs;
  }

  get hasLeases(): boolean {
    return this.#hasLeases;
  }

  /** Starts from what the server has just reported. */
  restart(life: Life): void {
    this.#life = life;
    this.#elapsedMs = stopwatch(this.#ports.clock);
    this.#isRevoked = false;
    this.#schedule(life.isRenewable ? 0.5 : 0.75);
    this.#scheduleCheck();
    // Whatever the server reports, a holder never requests more than one a second.
    this.postpone(PAUSE_MS_MIN);
  }

  /** Notes that the server no longer accepts it. After its expiry that is no sign of a revocation. */
  rejected(): void {
    this.#isRevoked ||= this.isValid;
    this.retire();
  }

  /** Stops the renewals, and makes a replacement due. */
  retire(): void {
    this.#life = { ...this.#life, isRenewable: false };
    this.#renewAtMs = Infinity;
    this.#replaceAtMs = 0;
    this.#wake();
  }

  /** Notes that this token has a successor, which makes its leases due. */
  replaced(): void {
    this.#isReplaced = true;
    this.retire();
  }

  /** Delays the next attempt to replace it. Renewals continue, and one that is overdue is tried first. */
  postpone(ms: number): void {
    this.#postponedUntilMs = this.#ports.clock.monotonicMs() + ms;
    if (this.isRenewable && this.#replaceAtMs === 0)
      this.#renewAtMs = Math.min(this.#renewAtMs, this.#elapsedMs() + ms / 2);
  }

  /** Returns the pause after a failed replacement. It stays short in an outage, so that programs recover with the vault. */
  pauseAfter(error: StrongroomError): number {
    const backoff = statusOf(error) > 500 ? WHILE_UNAVAILABLE : WHILE_FAILING;
    const count = backoff === this.#failures.backoff ? this.#failures.count + 1 : 1;
    this.#failures = { backoff, count };
    return spreadBackoffMs(backoff, count, this.#ports.random);
  }

  /** Renews and checks it. Resolves when a replacement is due, or the signal fires. Call it again if that has failed. */
  async untilDue(signal: Cancellation): Promise<void> {
    const { clock } = this.#ports;
    while (!signal.aborted) {
      const elapsedMs = this.#elapsedMs();
      const nowMs = clock.monotonicMs();
      if (elapsedMs >= this.#renewAtMs) await this.#renew(signal);
      else if (this.isDue && nowMs >= this.#postponedUntilMs) return;
      else if (nowMs >= this.#checkAtMs) await this.#check(signal);
      else {
        const dueInMs = this.isDue
          ? this.#postponedUntilMs - nowMs
          : Math.min(this.#replaceAtMs - elapsedMs, this.leftMs);
        const nextMs = Math.min(dueInMs, this.#renewAtMs - elapsedMs, this.#checkAtMs - nowMs);
        await this.#wait(Math.min(nextMs, TICK_MS), signal);
      }
    }
  }

  /** Plans the next step after this part of the TTL or up to 15 % later, so that programs drift apart. */
  #schedule(part: number): void {
    const { ttlMs, isRenewable } = this.#life;
    const atMs = ttlMs * (part + this.#ports.random.below(150) / 1_000);
    this.#renewAtMs = isRenewable ? Math.max(PAUSE_MS_MIN / 2, atMs) : Infinity;
    this.#replaceAtMs = isRenewable ? Infinity : atMs;
  }

  #scheduleCheck(): void {
    const { check, clock, random } = this.#ports;
    if (check === undefined) return;
    this.#checkAtMs = clock.monotonicMs() + CHECK.everyMs + random.below(CHECK.spreadMs);
  }

  async #renew(signal: Cancellation): Promise<void> {
    const previous = this.#life;
    const { timeoutMsMin, timeoutMsMax } = RENEWAL;
    const timeoutMs = Math.round(Math.max(timeoutMsMin, Math.min(timeoutMsMax, this.leftMs / 2)));
    try {
      const { ttlMs, isRenewable } = await this.#ports.renew(timeoutMs);
      // It may have been retired meanwhile.
      if (this.#life !== previous) return;
      this.#life = { ttlMs, isRenewable: isRenewable && ttlMs >= previous.ttlMs * SHORTENED };
      this.#elapsedMs = stopwatch(this.#ports.clock);
      this.#schedule(0.5);
      // The holder needs a moment to switch to a replacement.
      if (this.#replaceAtMs < PAUSE_MS_MIN) this.#replaceAtMs = 0;
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof StrongroomError)) throw error;
      if (this.#life !== previous) return;
      if (isTemporary(error)) return this.#missedRenewal(error);
      this.#noteRefusal(error);
      this.retire();
    }
  }

  #missedRenewal(error: StrongroomError): void {
    const { leftMs } = this;
    const pauseMs = Math.max(PAUSE_MS_MIN, Math.min(RENEWAL.retryMsMax, leftMs / 8));
    this.#renewAtMs = this.isValid && pauseMs < leftMs ? this.#elapsedMs() + pauseMs : Infinity;
    // A cut-off node may still accept a login. Vault responds with 500 if a lease's account or role is gone.
    const isGone = hasCode(error, 'node.internal') && statusOf(error) === 500;
    if (isGone || leftMs - pauseMs < this.#life.ttlMs / 4) this.#replaceAtMs = 0;
  }

  async #check(signal: Cancellation): Promise<void> {
    this.#scheduleCheck();
    // A lookup that hangs must not delay the next step.
    const nextMs = Math.min(this.#renewAtMs, this.#replaceAtMs) - this.#elapsedMs();
    if (this.isDue || nextMs < CHECK.timeoutMs) return;
    try {
      if ((await this.#ports.check?.(CHECK.timeoutMs)) === false) this.rejected();
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof StrongroomError)) throw error;
      if (isTemporary(error)) return;
      this.#noteRefusal(error);
      // If policies deny lookups, further ones would only fill the audit log.
      this.#checkAtMs = Infinity;
    }
  }

  #noteRefusal(error: StrongroomError): void {
    if (isInvalidToken(error)) (this.#token ?? this).rejected();
    else if (hasCode(error, 'lease.not-found', 'account.refused')) this.rejected();
  }

  async #wait(ms: number, signal: Cancellation): Promise<void> {
    using wait = new LinkedCancel(signal);
    this.#waits.add(wait);
    await sleep(this.#ports.clock, Math.ceil(ms), wait);
    this.#waits.delete(wait);
  }

  #wake(): void {
    for (const wait of this.#waits) wait.abort('the lifetime has changed');
  }
}

/** Whether the server has rejected the token itself, as opposed to a policy that denies the request. */
export function isInvalidToken(error: StrongroomError): boolean {
  return error.details['because'] === 'bad-token' || error.details['isTokenInvalid'] === true;
}

function statusOf({ details, traits }: StrongroomError): number {
  return Number(details['status'] ?? traits.http);
}

function isTemporary(error: StrongroomError): boolean {
  const status = statusOf(error);
  return error.traits.retry !== 'never' || status >= 500 || status === 429 || status === 412;
}
