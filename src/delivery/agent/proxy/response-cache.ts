import { createHash } from 'node:crypto';
import type { DeliveryReports } from '../../../client/index.ts';
import type { ProxiedRequest } from '../../../client/local-proxy/index.ts';
import { isRefusal, type VaultHttp, type VaultResponse } from '../../../client/vault-http/index.ts';
import {
  type Clock,
  faultOfConsumer,
  type HeldToken,
  hasCode,
  isSameToken,
  Lifetime,
  type Random,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { CachedResponses, IssuedResponse } from '../cache/cached-responses.ts';
import { offlineTtlIn } from '../cache/offline-ttl.ts';
import type { FollowedChanges, FollowedSecret } from '../changes/followed-changes.ts';
import { type Answer, deletionMsOf, type Lease } from '../reads/found.ts';
import { MountLookup } from '../reads/mount-lookup.ts';
import { isLeaseAlive, leaseIn, renewLease } from '../reads/renew-lease.ts';
import { revisionIn } from '../reads/revision.ts';

export interface ResponseCacheOptions {
  readonly http: VaultHttp;
  /** Reports changes of secrets. Without it, secrets that have no lease are never cached. */
  readonly changes: FollowedChanges | undefined;
  /** Reports which programs received a secret from the cache. */
  readonly reports: Pick<DeliveryReports, 'note'> | undefined;
  /** The namespace whose changes are reported. */
  readonly namespace: string | undefined;
  /** Stores responses for the next agent. */
  readonly diskCache: CachedResponses | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export interface CachedResponse {
  readonly answer: VaultResponse;
  /** Age of the cached response; undefined if it came from the vault. */
  readonly ageMs: number | undefined;
}

interface Entry extends IssuedResponse {
  readonly atMs: number;
  /** Whether a secret without a lease is still unchanged. */
  readonly followed: FollowedSecret | undefined;
  /** The secret's mount and path, without `data/`. */
  readonly secret: string;
  /** How long the response may be used while the vault is unavailable. */
  readonly offlineMs: number;
  readonly close: () => void;
  /** Resolves when the vault has checked a lease of the previous agent. */
  readonly checked?: Promise<void> | undefined;
}

const SIZE_MAX = 5_000;
/** A response is current this long after a node confirmed that nothing changed. Nodes do so every second or two. */
const CONFIRMED_MS = 5_000;
/** Leases are checked again after this time, because somebody may revoke a lease or its token. */
const LEASE_MS = 2_000;
/** Secrets are read again after this time, because a token may lose its rights. */
const RIGHTS_MS = 60_000;
/** How long a response may be used offline if its secret sets no limit. */
const OFFLINE_MS = 86_400_000;
/** Timeout for the vault if there is a cached response. */
const FALLBACK_AFTER_MS = 3_000;
const NEW_LEASE_MS = 30_000;
/** Headers that bypass the cache, because the response can only be unwrapped once or must be fresh. */
const OF_ONE = ['x-vault-wrap-ttl', 'x-vault-index', 'x-strongroom-consistency'];
const REVOKING = /^(?:sys\/(?:leases\/)?revoke|auth\/token\/revoke)/;
/** Matches renewals, which must reach the vault and return the remaining lifetime. */
const RENEWING = /(?:^|\/)renew(?:-self|-accessor)?(?:\/|$)/;

/** Caches responses. Programs only share a response if they have the same token. */
export class ResponseCache {
  readonly #options: ResponseCacheOptions;
  readonly #mounts: MountLookup;
  readonly #entries = new Map<string, Entry>();
  /** When the vault last confirmed each lease. */
  readonly #confirmedAtMs = new Map<string, number>();
  readonly #pending = new Map<string, Promise<VaultResponse>>();
  /** The agent's token, and its previous ones that still have leases, newest first. */
  #own: { readonly token: string; readonly previous: readonly string[] } | undefined;

  constructor(options: ResponseCacheOptions) {
    this.#options = options;
    this.#mounts = new MountLookup(options.http);
    for (const [key, issued, leftMs] of options.diskCache?.takeAll() ?? [])
      this.#takeOver(key, issued, leftMs);
  }

  /** @throws StrongroomError if the vault is unavailable and there is no usable copy. */
  async answer(
    request: ProxiedRequest,
    token: string,
    fetchResponse: (signal?: AbortSignal) => Promise<VaultResponse>,
  ): Promise<CachedResponse> {
    const isOwn = OF_ONE.some((name) => request.headers[name] !== undefined);
    if (isOwn || RENEWING.test(request.path)) return uncached(await fetchResponse());
    if (request.method !== 'GET') return uncached(await this.#change(request, fetchResponse));
    const key = keyOf(request, token);
    await this.#entries.get(key)?.checked;
    await this.#confirmLease(key);
    const cached = this.#entries.get(key);
    if (cached !== undefined && this.#isCurrent(cached)) return this.#shared(cached, request);
    const entry = cached ?? this.#previousLease(request, token);
    try {
      // A cancelled request for a lease could leave an unused account, so it gets more time.
      const limit = entry && AbortSignal.timeout(entry.lease ? NEW_LEASE_MS : FALLBACK_AFTER_MS);
      const response = await this.#requestOnce(key, async () => {
        const fetched = await fetchResponse(limit);
        if (!isUnavailableStatus(fetched.status)) await this.#store(key, request, token, fetched);
        return fetched;
      });
      const isAnswered = entry === undefined || !isUnavailableStatus(response.status);
      return isAnswered ? uncached(response) : this.#whileAway(entry, request, response);
    } catch (error) {
      if (entry === undefined || !isUnavailable(error)) throw error;
      return this.#whileAway(entry, request, error);
    }
  }

  /** @param isMeant selects the responses to forget; by default, all. */
  clear(isMeant: (of: IssuedResponse) => boolean = () => true): void {
    for (const [key, entry] of this.#entries) if (isMeant(entry)) this.#forget(key);
  }

  /** Forgets the responses for the agent's previous token, apart from leases, which programs still use. */
  replaceToken({ login, lifetime }: HeldToken, token: string): void {
    const previous = login.token;
    this.clear(
      (entry) =>
        (entry.lease === undefined || lifetime.isRevoked) && isSameToken(entry.token, previous),
    );
    const inUse = new Set([...this.#entries.values()].map((entry) => entry.token));
    this.#own = {
      token,
      previous: [previous, ...(this.#own?.previous ?? [])].filter((one) => inUse.has(one)),
    };
  }

  /** Closes the cache. Its copies on disk remain for the next agent. */
  close(): void {
    for (const entry of this.#entries.values()) entry.close();
    this.#entries.clear();
  }

  /** The lease of a previous token of the agent. A cut-off region issues new tokens, but no new leases. */
  #previousLease(request: ProxiedRequest, token: string): Entry | undefined {
    if (this.#own === undefined || !isSameToken(token, this.#own.token)) return undefined;
    return this.#own.previous
      .map((previous) => this.#entries.get(keyOf(request, previous)))
      .find((entry) => entry?.lease !== undefined);
  }

  #isCurrent({ answer, followed, atMs }: Entry): boolean {
    // A leased secret is forgotten when its lease ends.
    if (followed === undefined) return true;
    const nowMs = this.#options.clock.wallMs();
    if (deletionMsOf(answer.body) <= nowMs) return false;
    return nowMs - followed.confirmedAtMs < CONFIRMED_MS && nowMs - atMs < RIGHTS_MS;
  }

  #shared(entry: Entry, { headers }: ProxiedRequest): CachedResponse {
    const consumer = headers['x-strongroom-consumer'];
    const version = versionIn(entry.answer.body);
    if (typeof consumer === 'string' && version > 0 && faultOfConsumer(consumer) === undefined)
      this.#options.reports?.note({ path: entry.secret, version, consumer });
    return { answer: entry.answer, ageMs: this.#options.clock.wallMs() - entry.atMs };
  }

  #whileAway(entry: Entry, request: ProxiedRequest, failure: unknown): CachedResponse {
    const { clock, log } = this.#options;
    const sinceMs = clock.wallMs() - Math.max(entry.atMs, entry.followed?.confirmedAtMs ?? 0);
    if (sinceMs <= entry.offlineMs && clock.wallMs() < deletionMsOf(entry.answer.body)) {
      log.debug({ path: entry.path }, 'The vault is unavailable: serving a cached response');
      return this.#shared(entry, request);
    }
    if (failure instanceof Error) throw failure;
    return uncached(failure as VaultResponse);
  }

  async #requestOnce(
    key: string,
    fetchResponse: () => Promise<VaultResponse>,
  ): Promise<VaultResponse> {
    const others = this.#pending.get(key);
    if (others !== undefined) return await others;
    const pending = fetchResponse();
    this.#pending.set(key, pending);
    try {
      return await pending;
    } finally {
      this.#pending.delete(key);
    }
  }

  async #change(
    { path: changed }: ProxiedRequest,
    fetchResponse: () => Promise<VaultResponse>,
  ): Promise<VaultResponse> {
    const response = await fetchResponse();
    if (response.status >= 300) return response;
    // After a write, programs must not read the old value.
    const name = bare(changed);
    this.clear(REVOKING.test(changed) ? undefined : ({ path }) => bare(path) === name);
    return response;
  }

  async #store(
    key: string,
    request: ProxiedRequest,
    token: string,
    answer: VaultResponse,
  ): Promise<void> {
    const before = this.#entries.get(key);
    if (before?.followed !== undefined && answer.status === 200) {
      // The secret is already watched. If each read restarted the watch, it would never be confirmed.
      const atMs = this.#options.clock.wallMs();
      this.#put(key, { ...before, answer, atMs, offlineMs: offlineMsOf(answer.body) });
      return;
    }
    this.#forget(key);
    if (answer.status !== 200 || this.#entries.size >= SIZE_MAX) return;
    const namespace = bareNamespace(request.headers['x-vault-namespace']);
    const lease = leaseIn(answer.body, { token, namespace, path: request.path });
    const isFollowed = lease === undefined && request.query['list'] === undefined;
    const place = isFollowed ? await this.#locationOf(request, token, answer) : undefined;
    const issued = { answer, token, path: request.path, lease, place };
    const entry = this.#entryOf(key, issued, lease?.ttlMs ?? offlineMsOf(answer.body));
    if (entry !== undefined) this.#put(key, entry);
  }

  /** @param leftMs remaining lifetime of the lease, or of a copy while the vault is unavailable. */
  #entryOf(key: string, issued: IssuedResponse, leftMs: number): Entry | undefined {
    const { changes, clock, diskCache } = this.#options;
    const { lease, place, path, answer } = issued;
    const nowMs = clock.wallMs();
    if (lease !== undefined) {
      const over = new AbortController();
      void this.#renew(key, { ...issued, lease }, leftMs, over.signal);
      const close = () => over.abort();
      return {
        ...issued,
        atMs: nowMs,
        followed: undefined,
        secret: '',
        offlineMs: Infinity,
        close,
      };
    }
    const followed = place && changes?.follow(place, () => this.#forget(key));
    if (place === undefined || followed === undefined) return undefined;
    diskCache?.hears(place.mount, followed);
    const offlineMs = offlineMsOf(answer.body);
    const close = () => followed[Symbol.dispose]();
    const atMs = nowMs + leftMs - offlineMs;
    return { ...issued, atMs, followed, secret: bare(path), offlineMs, close };
  }

  #put(key: string, entry: Entry): void {
    this.#entries.set(key, entry);
    const { answer, token, path, lease, place } = entry;
    this.#options.diskCache?.store(key, { answer, token, path, lease, place });
  }

  /** Restores a response that the previous agent has stored. */
  #takeOver(key: string, issued: IssuedResponse, leftMs: number): void {
    const entry = this.#entryOf(key, issued, leftMs);
    if (entry === undefined) return;
    const { lease } = issued;
    const checked = lease?.isRenewable === true ? this.#check(key, lease) : undefined;
    this.#entries.set(key, { ...entry, checked });
  }

  /** Checks that a lease still exists. While the vault is unavailable, a lease is used until it expires. */
  async #confirmLease(key: string): Promise<void> {
    const { http, clock } = this.#options;
    const entry = this.#entries.get(key);
    const { lease } = entry ?? {};
    if (entry === undefined || lease === undefined) return;
    if (clock.wallMs() - (this.#confirmedAtMs.get(key) ?? entry.atMs) < LEASE_MS) return;
    // Set before the check, so parallel requests don't repeat it.
    this.#confirmedAtMs.set(key, clock.wallMs());
    const limits = { timeoutMs: FALLBACK_AFTER_MS, retriesMax: 0 };
    const isAlive = await isLeaseAlive(http, lease, limits).catch((error: unknown) => {
      if (!isUnavailable(error)) throw error;
      return true;
    });
    if (!isAlive && this.#entries.get(key)?.lease?.id === lease.id) this.#forget(key);
  }

  /** Checks a lease of the previous agent, which somebody may have revoked since. */
  async #check(key: string, lease: Lease): Promise<void> {
    try {
      await renewLease(this.#options.http, lease, { timeoutMs: FALLBACK_AFTER_MS, retriesMax: 0 });
    } catch (error) {
      if (isRefusal(error)) this.#forget(key);
    }
  }

  /** Where changes of the secret are reported; undefined if they are not. */
  async #locationOf(
    { path, headers }: ProxiedRequest,
    token: string,
    response: VaultResponse,
  ): Promise<Answer['followed']> {
    const { changes, namespace } = this.#options;
    if (bareNamespace(headers['x-vault-namespace']) !== bareNamespace(namespace)) return undefined;
    const revision = revisionIn(response);
    // A server that doesn't return its revision doesn't report changes either.
    if (changes === undefined || revision === 0) return undefined;
    const need = { kind: 'secret', path } as const;
    const mount = await this.#mounts.of(need, token).catch(() => undefined);
    if (mount?.isKv !== true) return undefined;
    const inside = path.slice(mount.path.length);
    const name = mount.isKv2 ? /^data\/(.+)$/.exec(inside)?.[1] : inside;
    return name === undefined
      ? undefined
      : { mount: mount.path.slice(0, -1), path: name, revision };
  }

  async #renew(
    key: string,
    issued: IssuedResponse & { readonly lease: Lease },
    leftMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { http, clock, random, diskCache } = this.#options;
    const { lease } = issued;
    const renew = async (timeoutMs: number) => {
      const life = await renewLease(http, lease, { timeoutMs, retriesMax: 0 }).catch(
        (error: unknown) => {
          // Vault responds with 500 if the account is gone.
          if (hasCode(error, 'node.internal') && error.details['status'] === 500) lifetime.retire();
          throw error;
        },
      );
      diskCache?.store(key, { ...issued, lease: { ...lease, ...life } });
      return life;
    };
    const lifetime: Lifetime = new Lifetime({ ...lease, ttlMs: leftMs }, { renew, clock, random });
    // While the vault is unavailable, the lease is used until it expires.
    do {
      await lifetime.untilDue(signal);
      lifetime.postpone(LEASE_MS);
    } while (lifetime.isRenewable && !signal.aborted);
    if (!signal.aborted) this.#forget(key);
  }

  #forget(key: string): void {
    const entry = this.#entries.get(key);
    this.#entries.delete(key);
    this.#confirmedAtMs.delete(key);
    this.#options.diskCache?.drop(key);
    entry?.close();
  }
}

/** Returns a request's cache key. It includes the body, because one path can issue different certificates. */
function keyOf({ method, path, query, body, headers }: ProxiedRequest, token: string): string {
  const { 'x-vault-namespace': namespace } = headers;
  const parts = [method, path, query, token, namespace, body.toString('base64')];
  return createHash('sha256').update(JSON.stringify(parts)).digest('base64');
}

function bare(path: string): string {
  return path.replace(/\/(?:data|metadata|delete|undelete|destroy)\//, '/');
}

/** Returns how long a copy may be used offline, which the secret's owner can limit. */
function offlineMsOf(body: unknown): number {
  return offlineTtlIn(body) ?? OFFLINE_MS;
}

function bareNamespace(name: unknown): string {
  return (typeof name === 'string' ? name : '').replace(/^\/+|\/+$/g, '');
}

function versionIn(body: unknown): number {
  const { data } = (body ?? {}) as { readonly data?: { readonly metadata?: unknown } | null };
  return Number((data?.metadata as { readonly version?: unknown } | undefined)?.version ?? 0);
}

function uncached(answer: VaultResponse): CachedResponse {
  return { answer, ageMs: undefined };
}

function isUnavailable(error: unknown): boolean {
  if (error instanceof StrongroomError)
    return hasCode(error, 'client.unreachable', 'request.deadline-exceeded');
  return error instanceof Error && error.name === 'TimeoutError';
}

function isUnavailableStatus(status: number): boolean {
  return status === 502 || status === 503 || status === 504;
}
