import { setMaxListeners } from 'node:events';
import {
  type Clock,
  type Consistency,
  hasCode,
  type LeaseTokens,
  type Random,
  RequestPace,
  StrongroomError,
  SystemRandom,
  systemClock,
} from '../../lib/index.ts';
import type { CallOperation, UntypedCall } from '../../lib/wire/index.ts';
import { isOutage } from '../failures.ts';
import type { CallOptions } from '../options.ts';
import { DeliveryReports } from './delivery-reports.ts';
import { type CopyParts, LiveSecret } from './live-secret.ts';
import type { Login } from './login-source.ts';
import { newest } from './newest.ts';
import { type ReadSecret, readSecretCopy, type SecretCopy } from './read-secret.ts';
import { KeptLogin } from './renewed-login.ts';
import type { ChangeSource, SecretChangesOptions } from './secret-change.ts';
import { SecretChanges } from './secret-changes.ts';

/** The part of a client that copies need. */
export interface CopySource extends ChangeSource {
  readonly call: UntypedCall<[options?: CallOptions]>;
  /** The client's own login, if it has one. */
  readonly tokens?: LeaseTokens | undefined;
}

type TypedSource = Omit<CopySource, 'call'> & {
  readonly call: CallOperation<[options?: CallOptions]>;
};

export interface SecretCopiesOptions extends SecretChangesOptions {
  /** The mount of all paths, unless a call names another. Default: `secret`. */
  readonly mount?: string | undefined;
  readonly namespace?: string | undefined;
  /** How fresh reads must be. Default: that of the client, or else 5 seconds, and the operator's limit in an outage. */
  readonly consistency?: Consistency | undefined;
  /** The most secrets that are cached. The least recently used ones are removed first. Default: 1,000. */
  readonly secretsMax?: number | undefined;
  /** The most memory for all cached secrets. Default: 64 MiB. */
  readonly bytesMax?: number | undefined;
  /** The most reads from the vault in a second. Default: 100. */
  readonly readsPerSecondMax?: number | undefined;
}

export interface CopyOptions {
  readonly mount?: string | undefined;
  /**
   * The program that the secret is for, if yours passes secrets on to several. It is reported to the vault with the
   * version.
   */
  readonly consumer?: string | undefined;
}

/** The first read of a secret may be a few seconds old, because later changes are reported right after it. */
const FIRST: Consistency = { kind: 'bounded', stalenessMs: 5_000 };
/** Timeout of a read if there is a copy to fall back on. */
const FALLBACK_AFTER_MS = 2_000;
/** After a read has timed out, copies are used without a request for this long. */
const AWAY_MS = 5_000;
const COPIES_MAX = 1_000;
const BYTES_MAX = 64 * 1024 * 1024;
const READS_PER_SECOND_MAX = 100;

/**
 * Cached secrets of a program. Each is read once and then updated whenever the vault reports a change, without polling.
 * While the vault is unreachable, a copy stays usable for as long as its secret allows.
 */
export class SecretCopies implements AsyncDisposable {
  readonly #client: TypedSource;
  readonly #options: SecretCopiesOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #changes: SecretChanges;
  readonly #reports: DeliveryReports;
  readonly #pace: RequestPace;
  /** The cached secrets by mount and path, least recently used first. */
  readonly #copies = new Map<string, LiveSecret>();
  readonly #logins = new Map<string, KeptLogin>();
  readonly #closing = new AbortController();
  /** The wall-clock time at which the vault last failed to answer. */
  #awayAtMs = Number.NEGATIVE_INFINITY;

  /** @throws StrongroomError `request.invalid` */
  constructor(client: CopySource, options: SecretCopiesOptions = {}) {
    this.#client = client as TypedSource;
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#random = options.random ?? new SystemRandom();
    this.#changes = new SecretChanges(client, options);
    this.#reports = new DeliveryReports(client, options);
    // The signal's limit of listeners is lifted, because each read and each subscriber adds one.
    setMaxListeners(0, this.#closing.signal);
    const { readsPerSecondMax: perSecondMax = READS_PER_SECOND_MAX } = options;
    this.#pace = new RequestPace({ perSecondMax, savedMs: 1_000 }, this.#clock);
  }

  /**
   * Returns the current secret, usually without a request. The data is shared and frozen.
   *
   * @throws StrongroomError the vault's refusal, or why it does not answer if the secret allows no copy to be used.
   */
  async get(path: string, options: CopyOptions = {}): Promise<SecretCopy> {
    const stored = this.#cachedCopy(path, options);
    const held = await stored.get();
    this.#report(held, options);
    return held.copy;
  }

  /**
   * Yields the current secret and then each new value, until `signal` fires or the copies are closed. Values that are
   * replaced before you take them are skipped.
   *
   * @throws StrongroomError like `get`, before the first value.
   */
  async *follow(
    path: string,
    { signal, ...options }: CopyOptions & { readonly signal?: AbortSignal | undefined } = {},
  ): AsyncGenerator<SecretCopy> {
    const stored = this.#cachedCopy(path, options);
    let held: ReadSecret | undefined;
    const first = async () => {
      held = await stored.get();
      return held.copy;
    };
    for await (const copy of newest(
      first,
      (listener) => stored.listen(listener),
      this.#endsWith(signal),
    )) {
      if (held !== undefined) this.#report({ ...held, copy }, options);
      yield copy;
    }
  }

  /**
   * Returns a login that the vault issues to this program for another server, such as a database. Call this for each
   * new connection. The login is renewed for as long as possible. You then get another one while the previous one is
   * still valid.
   *
   * @param path such as "database/creds/shop-read", or "database/static-creds/billing".
   * @throws StrongroomError the vault's refusal, or why it does not answer if there is no valid login.
   */
  async login(path: string): Promise<Login> {
    return await this.#loginAt(path).get();
  }

  /**
   * Yields the login and then each one that replaces it, until `signal` fires or the copies are closed.
   *
   * @throws StrongroomError like `login`, before the first.
   */
  async *followLogin(
    path: string,
    { signal }: { readonly signal?: AbortSignal | undefined } = {},
  ): AsyncGenerator<Login> {
    const stored = this.#loginAt(path);
    yield* newest(
      () => stored.get(),
      (listener) => stored.listen(listener),
      this.#endsWith(signal),
    );
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#changes.close();
    for (const stored of this.#copies.values()) stored.close();
    this.#copies.clear();
    await Promise.all([...this.#logins.values()].map((stored) => stored.close()));
    await this.#reports.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #endsWith(signal: AbortSignal | undefined): readonly AbortSignal[] {
    return [this.#closing.signal, ...(signal === undefined ? [] : [signal])];
  }

  #requireOpen(): void {
    if (this.#closing.signal.aborted || this.#client.isClosed)
      throw new StrongroomError(
        'client.unreachable',
        'Cannot return the secret: the cache was closed',
      );
  }

  #loginAt(path: string): KeptLogin {
    this.#requireOpen();
    const known = this.#logins.get(path);
    if (known !== undefined) return known;
    this.#dropIdleLogins();
    const { namespace, token } = this.#options;
    const stored = new KeptLogin(path, {
      call: (operation, payload, options) =>
        this.#client.call(operation, payload, { namespace, token: token?.(), ...options }),
      follow: (mount, name, changed, afterRevision) =>
        this.#changes.follow(mount, name, changed, { namespace, afterRevision }),
      tokens: token?.() === undefined ? this.#client.tokens : undefined,
      clock: this.#clock,
      random: this.#random,
    });
    this.#logins.set(path, stored);
    return stored;
  }

  /** Removes unused logins. Otherwise each path that was ever refused or has expired would stay in memory. */
  #dropIdleLogins(): void {
    for (const [path, login] of this.#logins) {
      if (!login.isIdle) continue;
      this.#logins.delete(path);
      void login.close();
    }
  }

  #cachedCopy(path: string, { mount = this.#options.mount ?? 'secret' }: CopyOptions): LiveSecret {
    this.#requireOpen();
    const key = `${mount}/${path}`;
    const stored = this.#copies.get(key) ?? new LiveSecret(this.#partsOf({ mount, path }));
    this.#copies.delete(key);
    this.#copies.set(key, stored);
    return stored;
  }

  #partsOf(secret: { readonly mount: string; readonly path: string }): CopyParts {
    const { namespace } = this.#options;
    return {
      clock: this.#clock,
      random: this.#random,
      read: (revision, hasFallback) => this.#read(secret, revision, hasFallback),
      follow: ({ mount, path }, onChange, options) =>
        this.#changes.follow(mount, path, onChange, { ...options, namespace }),
      isAway: () => {
        const sinceMs = this.#clock.wallMs() - this.#awayAtMs;
        return sinceMs >= 0 && sinceMs < AWAY_MS;
      },
      wentAway: () => {
        this.#awayAtMs = this.#clock.wallMs();
      },
      onRead: () => {
        this.#awayAtMs = Number.NEGATIVE_INFINITY;
        this.#evict();
      },
    };
  }

  async #read(
    secret: { readonly mount: string; readonly path: string },
    revision: number,
    hasFallback: boolean,
  ): Promise<ReadSecret> {
    const { signal } = this.#closing;
    await this.#pace.turn(signal);
    const requestedAtMs = this.#clock.wallMs();
    const read = (consistency: Consistency | undefined) =>
      this.#client.call('kv.get', secret, {
        namespace: this.#options.namespace,
        token: this.#options.token?.(),
        consistency,
        signal,
        isPressing: true,
        ...(hasFallback ? { timeoutMs: FALLBACK_AFTER_MS } : {}),
      });
    const { consistency: chosen } = this.#options;
    const atLeast = { kind: 'at-least', revision } as const;
    let response = await read(chosen ?? (revision > 0 ? atLeast : FIRST)).catch(
      (error: unknown) => {
        const isTooOld = isOutage(error) || hasCode(error, 'replication.stale');
        if (chosen !== undefined || revision > 0 || !isTooOld) throw error;
        // The operator may allow older state in an outage.
        return read(undefined);
      },
    );
    if (chosen !== undefined && response.revision < revision) response = await read(atLeast);
    return readSecretCopy(response, secret, requestedAtMs);
  }

  #report({ mount, path, copy }: ReadSecret, { consumer }: CopyOptions): void {
    if (consumer === undefined || copy.data === undefined) return;
    this.#reports.note({ path: `${mount}/${path}`, version: copy.version, consumer });
  }

  #evict(): void {
    const { secretsMax = COPIES_MAX, bytesMax = BYTES_MAX } = this.#options;
    let bytes = 0;
    for (const stored of this.#copies.values()) bytes += stored.bytes;
    for (const [key, cached] of this.#copies) {
      if (this.#copies.size <= secretsMax && bytes <= bytesMax) return;
      if (cached.isNeeded) continue;
      bytes -= cached.bytes;
      cached.close();
      this.#copies.delete(key);
    }
  }
}
