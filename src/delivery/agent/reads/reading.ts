import {
  type Backoff,
  type Clock,
  type Lifetime,
  LinkedCancel,
  type Random,
  StrongroomError,
  sleepAcrossSuspend,
  spreadBackoffMs,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { FollowedSecret } from '../changes/followed-changes.ts';
import { AbsentSecret, type Answer, deletionMsOf, type Found, type Lease } from './found.ts';
import type { StaleCopy } from './stale-monitor.ts';

export interface ReadingPorts {
  /**
   * Reads from the server, and retries while it is unavailable unless a lease is being replaced.
   * @param since revision of the change that caused this read. Undefined: first read; 0: unknown.
   * @throws StrongroomError if the server rejects the request.
   */
  read(since: number | undefined, replaced: Lifetime | undefined): Promise<Answer>;
  /** The response of the previous agent. It is used if the server does not answer soon. */
  readonly previous?: Answer | undefined;
  /** @param confirm wraps each renewal. */
  lifetimeOf(lease: Lease, confirm: <T>(request: () => Promise<T>) => Promise<T>): Lifetime;
  /** Calls `changed` after each change, with its revision or 0. Returns undefined if the server reports no changes. */
  follow(
    followed: NonNullable<Answer['followed']>,
    changed: (revision: number) => void,
  ): FollowedSecret | undefined;
  /** How often to read something whose changes are not reported. */
  readonly everyMs: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

const PAUSE: Backoff = { minMs: 1_000, maxMs: 60_000 };
const BREATH_MS = 1_000;
const FALLBACK_AFTER_MS = 3_000;
/** How long a response may be overdue before the copy counts as stale. An election or a restart takes less. */
const STALE_AFTER_MS = 30_000;

/** A secret or file that templates need. It is read once for all of them, and kept current while one needs it. */
export class Reading {
  readonly name: string;
  readonly #ports: ReadingPorts;
  readonly #listeners = new Set<() => void>();
  readonly #signal: LinkedCancel;
  #found: Found | undefined;
  /** The lifetime of the result's lease. */
  #lifetime: Lifetime | undefined;
  #failure: StrongroomError | undefined;
  #failures = 0;
  #isStaticLogin = false;
  #following: FollowedSecret | undefined;
  /** Wall-clock time at which the result was last known to be current, apart from what the watch confirms. */
  #confirmedAtMs: number;
  /** Since when a read or a renewal has been due without succeeding. */
  #dueSinceMs: number | undefined;
  /** Cancels the current pause between two reads. */
  #pause: LinkedCancel | undefined;
  #isRequested = false;
  /** Revision of the last reported change. */
  #since: number | undefined;

  constructor(name: string, ports: ReadingPorts, signal: AbortSignal) {
    this.name = name;
    this.#ports = ports;
    this.#signal = new LinkedCancel(signal);
    this.#confirmedAtMs = ports.clock.wallMs();
  }

  /** The last result. It is used until there is a newer one. */
  get found(): Found | undefined {
    return this.#found;
  }

  /** Why the last attempt failed. */
  get failure(): StrongroomError | undefined {
    return this.#failure;
  }

  get failures(): number {
    return this.#failures;
  }

  get isStaticLogin(): boolean {
    return this.#isStaticLogin;
  }

  /** Set if the last result is still in use, although the server should have confirmed or replaced it by now. */
  get stale(): StaleCopy | undefined {
    if (this.#found === undefined) return undefined;
    const { clock, everyMs } = this.#ports;
    let confirmedAtMs = this.#confirmedAtMs;
    let dueAtMs = this.#dueSinceMs;
    if (dueAtMs === undefined && this.#following !== undefined) {
      const watchedAtMs = this.#following.confirmedAtMs;
      confirmedAtMs = Math.max(confirmedAtMs, watchedAtMs);
      // A server that has never confirmed a watch is polled.
      dueAtMs = confirmedAtMs + (watchedAtMs === 0 ? everyMs : 0);
    }
    if (dueAtMs === undefined || clock.wallMs() - dueAtMs <= STALE_AFTER_MS) return undefined;
    const reason = this.#failure?.message ?? 'the vault is unreachable or unavailable';
    return { name: this.name, confirmedAtMs, reason };
  }

  get isUsed(): boolean {
    return this.#listeners.size > 0;
  }

  add(listener: () => void): void {
    this.#listeners.add(listener);
  }

  remove(listener: () => void): void {
    this.#listeners.delete(listener);
  }

  /** Ends the pause after a failed read, because a new token may succeed. */
  retry(): void {
    if (this.#failure !== undefined) this.#pause?.abort('there is a new token');
  }

  close(): void {
    this.#signal.abort('nobody needs it');
    this.#signal[Symbol.dispose]();
    this.#following?.[Symbol.dispose]();
  }

  /** Reads the secret and keeps it current until `close` is called. */
  async run(): Promise<void> {
    const { clock, random, log, previous } = this.#ports;
    const fallback = previous && clock.after(FALLBACK_AFTER_MS, () => this.#take(previous));
    while (!this.#signal.aborted) {
      this.#isRequested = false;
      try {
        const response = await this.#confirm(() =>
          this.#ports.read(this.#since, this.#lifetime),
        ).finally(() => fallback?.cancel());
        if (this.#signal.aborted) return;
        // Later reads look for changes, so they must not get a shared answer from before.
        if (!this.#isRequested) this.#since = 0;
        this.#confirmedAtMs -= response.ageMs ?? 0;
        this.#take(response);
        await this.#waitUntilDue(response);
      } catch (error) {
        if (this.#signal.aborted) return;
        if (!(error instanceof StrongroomError)) throw error;
        if (error instanceof AbsentSecret) this.#follow(error.followed);
        this.#failure = error;
        this.#failures++;
        this.#notify();
        const lifetime = this.#lifetime;
        if (lifetime !== undefined && this.#failures === 1)
          log.warn(
            { secret: this.name, error: error.message },
            'Cannot replace the lease, retrying',
          );
        lifetime?.postpone(lifetime.pauseAfter(error));
        await this.#wait(lifetime ?? spreadBackoffMs(PAUSE, this.#failures, random));
      }
    }
  }

  /** Sends a request whose response shows that the result is current. */
  async #confirm<T>(request: () => Promise<T>): Promise<T> {
    const { clock } = this.#ports;
    if (this.#dueSinceMs === undefined) {
      this.#dueSinceMs = clock.wallMs();
      // What the watch confirms from now on doesn't count, because it may have reported a change that is not read yet.
      this.#confirmedAtMs = Math.max(this.#confirmedAtMs, this.#following?.confirmedAtMs ?? 0);
    }
    const response = await request();
    this.#dueSinceMs = undefined;
    this.#confirmedAtMs = clock.wallMs();
    return response;
  }

  #take({ found: fresh, followed, isStaticLogin }: Answer): void {
    const known = this.#found ?? fresh;
    // A `ttl` that has counted down is no change, and must not restart a program.
    const found = isStaticLogin && isSame(withoutTtl(known), withoutTtl(fresh)) ? known : fresh;
    const isNew = this.#failures > 0 || !isSame(this.#found, found);
    this.#found = found;
    this.#isStaticLogin = isStaticLogin === true;
    this.#failure = undefined;
    this.#failures = 0;
    this.#follow(followed);
    if (isNew) this.#notify();
  }

  #follow(followed: Answer['followed']): void {
    if (followed !== undefined)
      this.#following ??= this.#ports.follow(followed, (revision) => {
        this.#isRequested = true;
        this.#since = revision;
        this.#pause?.abort('the secret has changed');
      });
  }

  /** Resolves when the secret has to be read again. */
  async #waitUntilDue({ found, lease, goodForMs }: Answer): Promise<void> {
    const { clock, everyMs, random } = this.#ports;
    this.#lifetime = lease && this.#ports.lifetimeOf(lease, (request) => this.#confirm(request));
    if (this.#lifetime !== undefined) return await this.#wait(this.#lifetime);
    // If the server still has a version whose time has passed here, the clocks differ, and the pauses grow.
    const untilDeletedMs = Math.abs(deletionMsOf(found) - clock.wallMs());
    // 85 to 95 % of the interval, so that readings which started together drift apart.
    const part = 0.85 + random.below(100) / 1_000;
    const untilPolledMs = goodForMs ?? (this.#following === undefined ? everyMs * part : Infinity);
    const waitMs = Math.min(untilPolledMs, untilDeletedMs);
    await this.#wait(Math.max(BREATH_MS, waitMs));
  }

  /** Waits for some milliseconds, or until a lease has to be replaced. */
  async #wait(until: number | Lifetime): Promise<void> {
    if (this.#isRequested) return;
    using pause = new LinkedCancel(this.#signal);
    this.#pause = pause;
    if (typeof until === 'number') await sleepAcrossSuspend(this.#ports.clock, until, pause);
    else await until.untilDue(pause);
  }

  #notify(): void {
    for (const listener of Array.from(this.#listeners)) listener();
  }
}

/** Compares two answers. Ignores the request id, which differs in every response. */
function isSame(a: Found | undefined, b: Found): boolean {
  return a !== undefined && textOf(a) === textOf(b);
}

function withoutTtl(login: Found): Found {
  const { data } = login as { readonly data?: object | null };
  return { ...data, ttl: undefined };
}

function textOf(found: Found): string {
  if (found instanceof Uint8Array) return Buffer.from(found).toString('latin1');
  if (typeof found === 'string') return found;
  const known = texts.get(found);
  if (known !== undefined) return known;
  const { request_id: _, ...message } = found as { readonly request_id?: unknown };
  const text = JSON.stringify(message);
  texts.set(found, text);
  return text;
}

/** The serialised form of each response, cached because hundreds of pods may compare the same one. */
const texts = new WeakMap<object, string>();
