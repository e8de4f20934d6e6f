import { base32 } from '../../../formats/base32/index.ts';
import { type Random } from '../../../lib/index.ts';
import type { NamespaceRef } from '../../../vault/index.ts';
import type { RefusedQuestion } from '../../../vault/policy/index.ts';

/** Maximum number of refusals that a node remembers. */
export const REFUSALS_MAX = 4096;
/** Maximum number of refusals from one source. */
export const REFUSALS_OF_ONE_MAX = 64;
/** How long a refusal can be looked up. */
export const RETENTION_MS = 24 * 3_600_000;
const ID_BYTES = 5;

/** A reason against a request, other than the caller's policies. */
export interface Objection {
  /** The reason as a code for programs. */
  readonly because: string;
  readonly reason: string;
  /** A suggested fix; empty if unknown. */
  readonly remedy: string;
}

/** A refused request and its caller. It contains names and paths, but never a value. */
export interface Refusal {
  readonly operation: string;
  readonly namespace: string;
  /** The path and the capabilities that the request needs, as in policies. */
  readonly path: string;
  readonly capabilities: readonly string[];
  readonly who: {
    readonly displayName: string;
    readonly hash: string;
    readonly accessor: string;
    readonly policies: readonly string[];
    /** The namespace of the token, and so of its policies. */
    readonly namespace: NamespaceRef;
  };
  readonly remoteAddress: string;
  readonly correlationId: string;
  /** The policy check that failed; absent if the reason was another one. */
  readonly question?: RefusedQuestion;
  readonly objection?: Objection;
  /** Set if each refusal gets a new id, because the same id would reveal that the reason is still the same. */
  readonly isApart?: true;
}

export interface StoredRefusal extends Refusal {
  readonly id: string;
  readonly firstAtMs: number;
  readonly lastAtMs: number;
  readonly times: number;
}

/**
 * The latest refusals of this node. The same request with the same token keeps its id when it is repeated. If there is
 * no room, the source with the most refusals loses its oldest, so that a flood displaces only its own.
 */
export class RefusalMemory {
  readonly #node: number;
  readonly #random: Random;
  readonly #max: number;
  /** The refusals by source, then by request; the latest last. */
  readonly #sources = new Map<string, Map<string, StoredRefusal>>();
  readonly #byId = new Map<string, StoredRefusal>();
  /** Sources by their number of refusals. In each set, the source that reached this number first comes first. */
  readonly #bySize: Set<string>[] = Array.from(
    { length: REFUSALS_OF_ONE_MAX + 1 },
    () => new Set(),
  );

  /** @param node part of each id, so that any node knows which one to query. */
  constructor(node: number, random: Random, max = REFUSALS_MAX) {
    this.#node = node;
    this.#random = random;
    this.#max = max;
  }

  /**
   * @param source the client. Tokens of the same parent, or from logins of the same person, count together.
   * @returns the id.
   */
  add(source: string, refusal: Refusal, nowMs: number): string {
    const { who, namespace, capabilities, path } = refusal;
    const apart = refusal.isApart === true ? refusal.correlationId : '';
    const requestKey = `${who.hash}:${refusal.operation}:${capabilities[0]}:${namespace}:${path}:${apart}`;
    const own = this.#sources.get(source) ?? new Map<string, StoredRefusal>();
    const previous = own.get(requestKey);
    if (previous === undefined) this.#evict(source, own);
    const stored: StoredRefusal = {
      ...refusal,
      id: previous?.id ?? `${this.#node}-${base32(this.#random.bytes(ID_BYTES))}`,
      firstAtMs: previous?.firstAtMs ?? nowMs,
      lastAtMs: nowMs,
      times: (previous?.times ?? 0) + 1,
    };
    own.delete(requestKey);
    own.set(requestKey, stored);
    this.#byId.set(stored.id, stored);
    this.#sources.set(source, own);
    if (previous === undefined) this.#moved(source, own.size - 1, own.size);
    return stored.id;
  }

  /** Finds a refusal by its id. Returns undefined if there was none, or if it is too old. */
  find(id: string, nowMs: number): StoredRefusal | undefined {
    const found = this.#byId.get(id);
    return found === undefined || nowMs - found.lastAtMs > RETENTION_MS ? undefined : found;
  }

  get size(): number {
    return this.#byId.size;
  }

  #evict(source: string, own: Map<string, StoredRefusal>): void {
    if (own.size >= REFUSALS_OF_ONE_MAX) this.#dropOldest(source, own);
    else if (this.#byId.size >= this.#max) {
      const fullest = this.#bySize.findLast((sources) => sources.size > 0);
      for (const loser of fullest ?? []) {
        const theirs = this.#sources.get(loser);
        if (theirs !== undefined) this.#dropOldest(loser, theirs);
        return;
      }
    }
  }

  #dropOldest(source: string, theirs: Map<string, StoredRefusal>): void {
    for (const [requestKey, { id }] of theirs) {
      theirs.delete(requestKey);
      this.#byId.delete(id);
      this.#moved(source, theirs.size + 1, theirs.size);
      if (theirs.size === 0) this.#sources.delete(source);
      return;
    }
  }

  #moved(source: string, from: number, to: number): void {
    this.#bySize[from]?.delete(source);
    if (to > 0) this.#bySize[to]?.add(source);
  }
}

/** Returns the node that issued an id, or undefined if the id is invalid. */
export function nodeOfRefusal(id: string): number | undefined {
  const node = /^(\d{1,15})-[0-9a-z]{8}$/.exec(id)?.[1];
  return node === undefined ? undefined : Number(node);
}
