import { isRefusal, type VaultHttp } from '../../../client/vault-http/index.ts';
import {
  type Clock,
  type Life,
  Lifetime,
  type Random,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { isSameToken, type LoginSession } from '../../login/index.ts';
import { keyOfNeed, type Need } from '../../templates/index.ts';
import type { CachedReads } from '../cache/cached-reads.ts';
import type { Answer, Found, Lease } from './found.ts';
import type { IssuedCertificates } from './issued-certificates.ts';
import type { ReadGate } from './read-gate.ts';
import { Reading, type ReadingPorts } from './reading.ts';
import { hasLease, renewLease } from './renew-lease.ts';
import { SecretReader } from './secret-reader.ts';
import type { SharedResponses } from './shared-responses.ts';
import type { StaleCopy } from './stale-monitor.ts';

export interface SharedReadsOptions {
  readonly http: VaultHttp;
  readonly session: LoginSession;
  readonly gate: ReadGate;
  readonly everyMs: number;
  readonly follow: ReadingPorts['follow'];
  /** Answers that are shared with other readers of the same session. */
  readonly common?: SharedResponses;
  /** Stores answers for the next agent. */
  readonly diskCache?: CachedReads | undefined;
  readonly issued?: IssuedCertificates;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly signal: AbortSignal;
  /** Called for errors that are bugs in this program. */
  readonly broken: (error: unknown) => void;
}

/** Reads everything that templates need. Each thing is read once, however many templates need it. */
export class SharedReads {
  readonly #options: SharedReadsOptions;
  readonly #reader: SecretReader;
  readonly #readings = new Map<string, Reading>();
  /** Files that were rendered from a certificate, by its key. A certificate in them is reused while it is valid. */
  readonly #destinations = new Map<string, Set<string>>();

  constructor(options: SharedReadsOptions) {
    this.#options = options;
    this.#reader = new SecretReader(options.http);
    options.session.onLogin(() => {
      for (const reading of this.#readings.values()) reading.retry();
    }, options.signal);
  }

  known(need: Need): Found | undefined {
    return this.#readings.get(keyOfNeed(need))?.found;
  }

  isStaticLogin(need: Need): boolean {
    return this.#readings.get(keyOfNeed(need))?.isStaticLogin === true;
  }

  failure(need: Need): StrongroomError | undefined {
    return this.#readings.get(keyOfNeed(need))?.failure;
  }

  /** Returns how many consecutive reads of a need have failed. */
  failures(need: Need): number {
    return this.#readings.get(keyOfNeed(need))?.failures ?? 0;
  }

  staleCopies(): readonly StaleCopy[] {
    return [...this.#readings.values()].flatMap(({ stale }) => stale ?? []);
  }

  /** Calls `changed` after every change. The same subscriber can be added several times. */
  want(need: Need, changed: () => void, destination?: string): void {
    const key = keyOfNeed(need);
    if (need.kind === 'certificate' && destination !== undefined) {
      const files = this.#destinations.get(key) ?? new Set();
      this.#destinations.set(key, files.add(destination));
    }
    const known = this.#readings.get(key);
    const reading = known ?? this.#begin(key, need);
    reading.add(changed);
  }

  /** Removes a subscriber. Secrets without subscribers are no longer read. */
  drop(need: Need, changed: () => void): void {
    const key = keyOfNeed(need);
    const reading = this.#readings.get(key);
    reading?.remove(changed);
    if (reading === undefined || reading.isUsed) return;
    this.#readings.delete(key);
    this.#destinations.delete(key);
    this.#options.diskCache?.drop(need);
    reading.close();
  }

  #begin(key: string, need: Need): Reading {
    const { everyMs, clock, random, log, signal, gate, common, diskCache, session } = this.#options;
    const previous = diskCache?.take(need);
    let isLeft = previous !== undefined;
    const read = async (since: number | undefined, retriesMax?: number) => {
      const left = isLeft ? await this.#takeOver(previous) : undefined;
      isLeft = false;
      const response = left ?? (await this.#read(key, need, since, retriesMax));
      diskCache?.store(need, response);
      return response;
    };
    const send = (since: number | undefined) => gate.run(() => read(since), signal);
    const reading: Reading = new Reading(
      need.path,
      {
        read: async (since, replaced) => {
          if (need.kind === 'file') return this.#reader.read(need, '', signal);
          if (replaced !== undefined) {
            await session.tokens.prepareLease(replaced);
            return gate.once(() => read(since, 0), signal);
          }
          const isCommon = need.kind === 'secret' && need.written === undefined;
          return isCommon && common !== undefined
            ? common.read(key, since, () => send(since))
            : send(since);
        },
        previous,
        lifetimeOf: (lease, confirm) =>
          this.#lifetimeOf(lease, (timeoutMs) =>
            confirm(() => this.#renew(need, lease, timeoutMs)),
          ),
        follow: this.#follow,
        everyMs,
        clock,
        random,
        log,
      },
      signal,
    );
    this.#readings.set(key, reading);
    reading.run().catch(this.#options.broken);
    return reading;
  }

  #lifetimeOf(lease: Lease, renew: (timeoutMs: number) => Promise<Life>): Lifetime {
    const { http, session, gate, signal, clock, random } = this.#options;
    const { current } = session.tokens;
    const holder = isSameToken(lease.token, current?.login.token) ? current : undefined;
    const lookUp = (timeoutMs: number) =>
      gate.once(() => hasLease(http, lease, { timeoutMs, retriesMax: 0 }), signal);
    const check = holder?.login.isLookupFree === true ? lookUp : undefined;
    const lifetime = new Lifetime(lease, { renew, check, clock, random }, holder?.lifetime);
    // The token was replaced during the request.
    if (holder === undefined) lifetime.retire();
    return lifetime;
  }

  async #renew(need: Need, lease: Lease, timeoutMs: number): Promise<Life> {
    const { http, gate, signal, diskCache, log } = this.#options;
    try {
      const life = await gate.once(
        () => renewLease(http, lease, { timeoutMs, retriesMax: 0 }),
        signal,
      );
      const found = this.known(need);
      if (found !== undefined) diskCache?.store(need, { found, lease: { ...lease, ...life } });
      return life;
    } catch (error) {
      if (error instanceof StrongroomError)
        log.warn({ secret: need.path, error: error.message }, 'Cannot renew the lease');
      throw error;
    }
  }

  readonly #follow: ReadingPorts['follow'] = (target, changed) => {
    const followed = this.#options.follow(target, changed);
    if (followed !== undefined) this.#options.diskCache?.hears(target.mount, followed);
    return followed;
  };

  /**
   * Reuses a lease or certificate of the previous agent if it is still valid. Otherwise each start would create another
   * login or certificate.
   */
  async #takeOver(previous: Answer | undefined): Promise<Answer | undefined> {
    const { http, session } = this.#options;
    if (previous === undefined || previous.followed !== undefined) return undefined;
    const { lease } = previous;
    if (lease === undefined) return previous;
    // The lease has ended with its token.
    if (!isSameToken(lease.token, session.current?.token)) return undefined;
    if (!lease.isRenewable) return previous;
    try {
      return { ...previous, lease: { ...lease, ...(await renewLease(http, lease)) } };
    } catch (error) {
      const isEnded = error instanceof StrongroomError && error.details['status'] === 500;
      if (isEnded || isRefusal(error)) return undefined;
      throw error;
    }
  }

  async #read(
    key: string,
    need: Need,
    since: number | undefined,
    retriesMax: number | undefined,
  ): Promise<Answer> {
    const { session, signal, diskCache, issued, clock } = this.#options;
    const token = session.current?.token ?? '';
    // Later reads replace the certificate in these files.
    const files = since === undefined ? this.#destinations.get(key) : undefined;
    const previous = files && (await issued?.find(need, [...files], clock.wallMs()));
    if (previous !== undefined) return previous;
    try {
      return await this.#reader.read(need, token, signal, { since, retriesMax });
    } catch (error) {
      if (isRefusal(error)) diskCache?.drop(need);
      if (error instanceof StrongroomError && error.details['status'] === 403)
        await session.recheck(token);
      throw error;
    }
  }
}
