import { durationMs, RecentCache } from '../../lib/index.ts';
import { isRefusal, type VaultResponse } from '../vault-http/index.ts';
import { type Answers, renewalOf, type VaultSession } from './vault-session.ts';

const RESPONSES_MAX = 1_000;

export interface CacheOptions {
  /** After this time, a response is read again. A login with a lease is replaced before it ends instead. */
  readonly refreshMs: number;
  /** How long after it was read a response may be used if the vault is out of reach. */
  readonly offlineMs: number;
  /** Paths that are read together with the first one. */
  readonly paths: readonly string[];
}

interface Copy {
  readonly answer: VaultResponse;
  readonly refreshAtMs: number;
  readonly usableUntilMs: number;
  /** The token that a lease ends with. */
  readonly token?: VaultSession['token'];
  /** The number of writes to its mount before it was requested. Undefined for a lease, which no write outdates. */
  readonly writes?: number | undefined;
}

interface Envelope {
  readonly lease_id?: string;
  readonly lease_duration?: number;
  readonly data?: { readonly metadata?: { readonly offline_ttl?: string } | null } | null;
}

/** Answers of a vault, for a program that is frozen between its requests. So nothing here depends on timers. */
export class CachedResponses {
  readonly #session: Pick<VaultSession, 'read' | 'token'>;
  readonly #options: CacheOptions;
  readonly #copies = new RecentCache<string, Copy>({ sizeMax: RESPONSES_MAX });
  /** The number of writes, by the first segment of their path. */
  readonly #writes = new Map<string, number>();
  readonly #wanted = new Set<string>();
  #reading: Promise<Answers> | undefined;

  constructor(session: Pick<VaultSession, 'read' | 'token'>, options: CacheOptions) {
    this.#session = session;
    this.#options = options;
  }

  /** Whether there is a response that needn't be read again yet. */
  isFresh(path: string): boolean {
    return Date.now() < (this.#copyAt(path)?.refreshAtMs ?? 0);
  }

  /**
   * All paths that are requested at once are read with one request.
   * @returns the response, which may be a refusal. @throws StrongroomError
   */
  async get(path: string, mustRead = false): Promise<VaultResponse> {
    const copy = this.#copyAt(path);
    if (copy !== undefined && !mustRead && this.isFresh(path)) return copy.answer;
    const isUsable = () => copy !== undefined && Date.now() < copy.usableUntilMs;
    try {
      const response = await this.#read(path);
      return copy !== undefined && isTemporary(response) && isUsable() ? copy.answer : response;
    } catch (error) {
      if (copy !== undefined && !isRefusal(error) && isUsable()) return copy.answer;
      throw error;
    }
  }

  /** Outdates the copies of a whole mount after a write, because one secret has several paths. */
  forgetMountOf(path: string): void {
    this.#writes.set(mountOf(path), this.#writesAt(path) + 1);
  }

  #writesAt(path: string): number {
    return this.#writes.get(mountOf(path)) ?? 0;
  }

  #copyAt(path: string): Copy | undefined {
    const copy = this.#copies.get(path);
    if (copy?.writes !== undefined && copy.writes !== this.#writesAt(path)) return undefined;
    return copy?.token?.endsAtMs === 0 ? undefined : copy;
  }

  async #read(path: string): Promise<VaultResponse> {
    this.#wanted.add(path);
    this.#reading ??= this.#readWanted();
    const responses = await this.#reading;
    return responses.get(path) as VaultResponse;
  }

  async #readWanted(): Promise<Answers> {
    // Waits one tick, so that all reads of this tick go into one request.
    await Promise.resolve();
    const due = this.#options.paths.filter((path) => !this.isFresh(path));
    const paths = new Set([...this.#wanted, ...due]);
    this.#wanted.clear();
    this.#reading = undefined;
    const nowMs = Date.now();
    const writes = new Map([...paths].map((path) => [path, this.#writesAt(path)]));
    const responses = await this.#session.read([...paths]);
    for (const [path, response] of responses)
      if (!isTemporary(response))
        this.#copies.set(path, this.#copyOf(response, nowMs, writes.get(path)));
    return responses;
  }

  #copyOf(answer: VaultResponse, nowMs: number, writes: number | undefined): Copy {
    // A refusal replaces the copy, so that it isn't used any more.
    if (answer.status >= 300) return { answer, refreshAtMs: 0, usableUntilMs: 0 };
    const { refreshMs, offlineMs } = this.#options;
    const { lease_id: lease = '', lease_duration: seconds = 0, data } = answer.body as Envelope;
    if (lease !== '') {
      const { token } = this.#session;
      const endsAtMs = Math.min(nowMs + seconds * 1_000, token?.endsAtMs ?? 0);
      return { answer, refreshAtMs: renewalOf(nowMs, endsAtMs), usableUntilMs: endsAtMs, token };
    }
    // The owner of a secret can forbid copies, or limit how long they are used.
    const allowed = data?.metadata?.offline_ttl;
    const allowedMs = allowed === undefined ? offlineMs : (durationMs(allowed) ?? 0);
    const usableUntilMs = nowMs + Math.min(offlineMs, allowedMs);
    return { answer, refreshAtMs: nowMs + refreshMs, usableUntilMs, writes };
  }
}

function mountOf(path: string): string {
  return /[^/]+/.exec(path)?.[0] ?? '';
}

/** Whether the node can't answer now, which says nothing about the secret. */
function isTemporary({ status }: VaultResponse): boolean {
  return status >= 500 || status === 412 || status === 429;
}
