/**
 * Lets a region fetch one copy of a backlog. A relay is a replica that may feed this one. Both share their link to the
 * voters, so a stale replica gains nothing by passing a relay that is cut off with it, or is catching up.
 *
 * This only chooses among the allowed sources, and proves nothing about freshness. So a wrong response can cost time,
 * but no read gets older state than it accepts.
 */
import type { Clock } from '../../lib/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { Feeding, queryFeeding } from './source-query.ts';

/** How long a relay may apply entries without shrinking its backlog. */
const LOSING_MS_MAX = 30_000;
/** How long it may apply nothing, because a snapshot shows no progress until it is complete. */
const SNAPSHOT_MS_MAX = 600_000;
/** How long it gets to continue after a break. */
const BREAK_MS = 3_000;
/** How long it gets to reconnect after both were cut off, which takes a pause and several handshakes. */
const RECONNECT_MS = 7_000;

export interface Source {
  readonly node: NodeId;
  /** The "host:port" of the source's server for other nodes. */
  readonly address: string;
  /** Whether it is a read replica itself. */
  readonly isRelay?: boolean;
}

interface SmallestBacklog {
  readonly entries: number;
  readonly appliedIndex: number;
  readonly atMs: number;
}

interface SharedBacklogOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly store: { readonly revision: number };
  /** The best first. */
  readonly sources: () => readonly Source[];
  readonly query: (source: Source) => ReturnType<typeof queryFeeding>;
}

export class SharedBacklog {
  readonly #options: SharedBacklogOptions;
  /** Each relay gets one chance for a backlog, because it may turn out to be sealed, or to lie. */
  readonly #joined = new Set<NodeId>();
  readonly #smallest = new Map<NodeId, SmallestBacklog>();
  #fetchingAtMs = Number.NEGATIVE_INFINITY;
  #healedAtMs = Number.NEGATIVE_INFINITY;
  #isCutOff = false;

  constructor(options: SharedBacklogOptions) {
    this.#options = options;
  }

  /** Whether the relay that this replica follows was fetching its backlog a moment ago. */
  get isRelayFetching(): boolean {
    return this.#options.clock.monotonicMs() - this.#fetchingAtMs < BREAK_MS;
  }

  /** Whether the relay is not catching up for this replica, although another source is within reach. */
  async canBypass(relay: Source): Promise<boolean> {
    const { sources, query, clock } = this.#options;
    if (await this.#isFetching(relay)) this.#fetchingAtMs = clock.monotonicMs();
    if (this.isRelayFetching) return false;
    if (clock.monotonicMs() - this.#healedAtMs < RECONNECT_MS) return false;
    const others = sources().filter(({ node }) => node !== relay.node);
    const found = await findFirst(others, async (other) => {
      const feeding = await query(other);
      if (typeof feeding === 'string') return feeding === 'reachable';
      return feeding.source !== 0 && feeding.source !== relay.node;
    });
    // A backlog that grows during a cut is not the relay's fault.
    if (found === undefined) this.#smallest.delete(relay.node);
    const hasHealed = this.#isCutOff && found !== undefined;
    if (hasHealed) this.#healedAtMs = clock.monotonicMs();
    this.#isCutOff = found === undefined;
    return found !== undefined && !hasHealed;
  }

  /** A relay that is preferred to `source`, and is fetching the same backlog. */
  async relayToJoin(source: Source): Promise<Source | undefined> {
    const sources = this.#options.sources();
    const rank = sources.findIndex(({ node }) => node === source.node);
    const relays = sources.filter(
      ({ node, isRelay }, at) => at < rank && isRelay === true && !this.#joined.has(node),
    );
    const relay = await findFirst(relays, (one) => this.#isFetching(one));
    if (relay !== undefined) this.#joined.add(relay.node);
    return relay;
  }

  caughtUp(): void {
    this.#isCutOff = false;
    this.#joined.clear();
    this.#smallest.clear();
  }

  async #isFetching(relay: Source): Promise<boolean> {
    const feeding = await this.#options.query(relay);
    if (typeof feeding === 'string' || feeding.backlogIndex === 0) return false;
    if (!this.#isGaining(relay.node, feeding)) return false;
    const { revision } = this.#options.store;
    // A second copy is quicker if the relay is further behind this replica than this one is behind the voters.
    return revision - feeding.appliedIndex <= Math.max(0, feeding.backlogIndex - revision);
  }

  #isGaining(relay: NodeId, { backlogIndex, appliedIndex }: Feeding): boolean {
    const atMs = this.#options.clock.monotonicMs();
    // A saturated stream carries no newer commit index, so entries beyond the known one prove no gain.
    const entries = Math.max(0, backlogIndex - appliedIndex);
    const smallest = this.#smallest.get(relay);
    if (smallest === undefined || entries < smallest.entries) {
      this.#smallest.set(relay, { entries, appliedIndex, atMs });
      return true;
    }
    const limitMs = appliedIndex === smallest.appliedIndex ? SNAPSHOT_MS_MAX : LOSING_MS_MAX;
    return atMs - smallest.atMs < limitMs;
  }
}

/** The first source that passes the test, without waiting for silent ones. */
function findFirst(
  sources: readonly Source[],
  test: (source: Source) => Promise<boolean>,
): Promise<Source | undefined> {
  return new Promise((resolve, reject) => {
    const tests = sources.map(async (source) => {
      if (await test(source)) resolve(source);
    });
    Promise.all(tests).then(() => resolve(undefined), reject);
  });
}
