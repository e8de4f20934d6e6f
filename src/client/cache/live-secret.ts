import {
  type Clock,
  hasCode,
  type Random,
  StrongroomError,
  spreadBackoffMs,
  type Timer,
} from '../../lib/index.ts';
import type { ReadSecret, SecretCopy } from './read-secret.ts';
import type { SecretChange } from './secret-change.ts';
import type { Following, FollowOptions } from './secret-changes.ts';

/** Shared by all copies: the connection to the vault, and whether the vault answers. */
export interface CopyParts {
  readonly clock: Clock;
  readonly random: Random;
  /**
   * Reads the secret from the vault.
   * @param revision the oldest revision that the response may have. 0: any that is at most a few seconds old.
   * @param hasFallback there is a copy to fall back on.
   */
  read(revision: number, hasFallback: boolean): Promise<ReadSecret>;
  follow(
    held: ReadSecret,
    onChange: (change: SecretChange) => void,
    options: FollowOptions,
  ): Following;
  /** Whether the vault failed to answer a moment ago. */
  isAway(): boolean;
  wentAway(): void;
  /** Called after each response of the vault. */
  onRead(): void;
}

/** A copy that the vault confirmed this recently is used without a request. */
export const FRESH_MS = 5_000;
/**
 * A copy in use is read again after this time. This shows the vault that the program still uses the secret, and picks
 * up a new `offline_ttl`.
 */
const AGAIN_MS = 6 * 3_600_000;
const RETRY = { minMs: 1_000, maxMs: 30_000 };

/**
 * A program's cached copy of one secret. It is read with the first `get`, and again after each change. Each `get`
 * checks its age by the wall clock, because timers stop while a process is frozen.
 */
export class LiveSecret {
  readonly #parts: CopyParts;
  #held: ReadSecret | undefined;
  /** The last known value, which is retained even after the secret is deleted. */
  #last: SecretCopy | undefined;
  #mount: string | undefined;
  #reading: Promise<ReadSecret> | undefined;
  #following: Following | undefined;
  /** How many changes were reported, and how many of them the copy includes. */
  #changeCount = 0;
  #seen = 0;
  /** The revision of the last change. */
  #revision = 0;
  #wasUsed = false;
  #failures = 0;
  #retry: Timer | undefined;
  #isClosed = false;
  readonly #listeners = new Set<(copy: SecretCopy) => void>();

  constructor(parts: CopyParts) {
    this.#parts = parts;
  }

  get bytes(): number {
    return this.#held?.bytes ?? 0;
  }

  /** Whether a caller waits for the secret, or listens to its changes. */
  get isNeeded(): boolean {
    return this.#reading !== undefined || this.#listeners.size > 0;
  }

  /**
   * Returns the secret, from the copy if that is fresh enough.
   * @throws StrongroomError the vault's refusal, or why it does not answer if no copy may be used.
   */
  async get(): Promise<ReadSecret> {
    this.#wasUsed = true;
    const held = this.#held;
    if (held === undefined || this.#isExpired(held)) return await this.#readOrRetry();
    const ageMs = this.#ageMs(held);
    if (this.#seen === this.#changeCount && ageMs >= 0 && ageMs <= FRESH_MS) {
      if (this.#parts.clock.wallMs() - held.requestedAtMs > AGAIN_MS) this.#refresh();
      return held;
    }
    if (this.#parts.isAway() && ageMs <= held.offlineTtlMs) return held;
    try {
      return await this.#readOrRetry();
    } catch (error) {
      if (!isUnanswered(error)) throw error;
      this.#parts.wentAway();
      if (this.#isExpired(held)) throw error;
      // The copy's age is computed again, because the watch may have confirmed it during the failed read.
      const leftMs = held.offlineTtlMs - this.#ageMs(held);
      if (leftMs >= 0) return held;
      throw tooOld(error, held.offlineTtlMs);
    }
  }

  /** Calls `listener` with each new value. @returns a function that removes the listener. */
  listen(listener: (copy: SecretCopy) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  close(): void {
    this.#isClosed = true;
    this.#following?.close();
    this.#retry?.cancel();
    this.#held = undefined;
  }

  #isExpired({ expiresAtMs }: ReadSecret): boolean {
    return expiresAtMs !== undefined && this.#parts.clock.wallMs() >= expiresAtMs;
  }

  /** Time since the vault last confirmed the copy. Negative if the clock was set back. */
  #ageMs(held: ReadSecret): number {
    const confirmedAtMs = this.#following?.confirmedAtMs ?? 0;
    return this.#parts.clock.wallMs() - Math.max(held.requestedAtMs, confirmedAtMs);
  }

  /**
   * Reads the secret. If that fails while there are listeners, it is retried in the background, so that they get the
   * next value.
   */
  async #readOrRetry(): Promise<ReadSecret> {
    try {
      return await this.#read();
    } catch (error) {
      if (this.#listeners.size > 0) this.#retryLater(error);
      throw error;
    }
  }

  /** Reads the secret from the vault. Concurrent callers share one read. */
  #read(): Promise<ReadSecret> {
    this.#reading ??= this.#readOnce().finally(() => {
      this.#reading = undefined;
    });
    return this.#reading;
  }

  async #readOnce(): Promise<ReadSecret> {
    const changeCount = this.#changeCount;
    let held: ReadSecret;
    try {
      held = await this.#parts.read(this.#revision, this.#held !== undefined);
    } catch (error) {
      if (this.#revision > 0 && hasCode(error, 'replication.unknown-revision')) {
        // The cluster was restored from a snapshot and has a lower revision now.
        this.#revision = 0;
        return await this.#readOnce();
      }
      if (!isUnanswered(error)) this.#forget(error);
      throw error;
    }
    const { copy, mount } = held;
    this.#seen = changeCount;
    this.#failures = 0;
    if (this.#isClosed) return held;
    this.#held = held;
    this.#wasUsed = false;
    if (this.#mount !== mount) this.#follow(held);
    this.#parts.onRead();
    const isChanged = this.#last !== undefined && !isSame(this.#last, copy);
    this.#last = copy;
    if (isChanged) this.#notify(copy);
    return held;
  }

  #follow(held: ReadSecret): void {
    this.#following?.close();
    this.#mount = held.mount;
    const afterRevision = held.copy.revision;
    this.#following = this.#parts.follow(held, (change) => this.#changed(change), {
      afterRevision,
    });
  }

  /** Drops the copy, because the vault has refused to return the secret. */
  #forget(error: unknown): void {
    this.#held = undefined;
    if (!hasCode(error, 'kv.not-found') || (this.#last?.version ?? 0) === 0) return;
    this.#last = { data: undefined, version: 0, revision: this.#revision };
    this.#notify(this.#last);
  }

  #changed({ kind, revision }: SecretChange): void {
    this.#changeCount++;
    this.#revision = Math.max(this.#revision, revision);
    // A secret that may have changed is read at once only if it is in use. Otherwise the next `get` reads it.
    const isNeeded = this.#wasUsed || this.#listeners.size > 0;
    if (isNeeded || (kind !== 'compare' && this.#held !== undefined)) this.#refresh();
  }

  #refresh(): void {
    this.#retry?.cancel();
    this.#read().then(
      () => {
        // The secret changed again during the read.
        if (this.#seen !== this.#changeCount) this.#refresh();
      },
      (error: unknown) => {
        if (isUnanswered(error)) this.#parts.wentAway();
        if (this.#held !== undefined || this.#listeners.size > 0) this.#retryLater(error);
      },
    );
  }

  #retryLater(because: unknown): void {
    // A deleted secret needs no retries, because its watch reports if it is created again.
    if (this.#isClosed || (this.#following !== undefined && hasCode(because, 'kv.not-found')))
      return;
    const { clock, random } = this.#parts;
    this.#retry?.cancel();
    const waitMs = spreadBackoffMs(RETRY, ++this.#failures, random);
    this.#retry = clock.after(waitMs, () => this.#refresh());
  }

  #notify(copy: SecretCopy): void {
    for (const listener of this.#listeners) listener(copy);
  }
}

/** Whether the vault could not be reached or failed, so that the error says nothing about the secret. */
export function isUnanswered(error: unknown): boolean {
  if (!(error instanceof StrongroomError)) return false;
  return error.traits.http >= 500 || error.traits.http === 429;
}

function isSame(a: SecretCopy, b: SecretCopy): boolean {
  return a.version === b.version && (a.data === undefined) === (b.data === undefined);
}

function tooOld(cause: unknown, ttlMs: number): unknown {
  if (!(cause instanceof StrongroomError)) return cause;
  const may =
    ttlMs === 0 ? 'must not be used offline' : `may be used offline for only ${ttlMs / 1000} s`;
  return new StrongroomError(
    cause.code,
    `The vault is unavailable, and the cached value of this secret ${may} (its offline_ttl): ${cause.message}`,
    { cause, details: cause.details },
  );
}
