import {
  type Cancellation,
  type Deferred,
  deferred,
  hasCode,
  StrongroomError,
} from '../lib/index.ts';
import { decodeMessage, methods } from '../lib/wire/index.ts';
import { readResponse } from './failures.ts';
import type { Node } from './node.ts';
import type { KnownMember, Nodes } from './nodes.ts';
import { type CallOptions, type ClientSettings, clientBounds } from './options.ts';

/** The credentials of the call that causes a discovery. */
type Credentials = Pick<CallOptions, 'token' | 'namespace'>;

/** How often a client in use updates its list of nodes, and how soon after a failure to do so. */
const REFRESH_MS = 600_000;
const RETRY_MS = 5_000;
const ANONYMOUS: Credentials = { token: '', namespace: '' };

/** Finds the nodes of the cluster, their regions and the leader. */
export class Discovery {
  readonly #nodes: Nodes;
  readonly #settings: ClientSettings;
  readonly #closing: Cancellation;
  #learning: Promise<void> | undefined;
  /** Resolves with the first response of the running `learn`, which may need longer to find the leader. */
  #firstResponse: Deferred<void> | undefined;
  #hasLearned = false;
  /** The earliest times of the next search for the leader and the next refresh, on the monotonic clock. */
  #seekAtMs = 0;
  #refreshAtMs = 0;
  #refreshes = 0;
  /** Whether the client should look for the leader again, because a node has failed since it was last known. */
  seeksLeader = false;
  /** Whether a node of the client's region has kept a call waiting for the leader. */
  isRegionStalled = false;
  #checkRegionAtMs = 0;

  constructor(nodes: Nodes, settings: ClientSettings, closing: Cancellation) {
    this.#nodes = nodes;
    this.#settings = settings;
    this.#closing = closing;
  }

  get hasLearned(): boolean {
    return this.#hasLearned;
  }

  async settled(): Promise<void> {
    await this.#learning;
  }

  /** Requests the members of the cluster and its leader. Concurrent callers share one response. */
  learn(credentials: Credentials): Promise<void> {
    if (this.#closing.aborted || !this.#tokenOf(credentials)) return Promise.resolve();
    this.#learning ??= this.#learn(credentials).finally(() => {
      this.#learning = undefined;
    });
    return this.#learning;
  }

  /** Waits a limited time for the list of members. At worst, the call then goes to a node that is not the nearest. */
  async learnWithin(credentials: Credentials, waitMs: number): Promise<void> {
    const { promise, resolve } = deferred<void>();
    const timer = this.#settings.clock.after(waitMs, resolve);
    const learning = this.learn(credentials);
    await Promise.race([this.#firstResponse?.promise, learning, promise]);
    timer.cancel();
  }

  /**
   * Looks for the leader in the background. Without this search, the client would stay with the node that answers first
   * after an election, perhaps a distant replica.
   */
  seekLeader(credentials: Credentials): void {
    if (!this.seeksLeader || this.#nodes.knowsLeader) return;
    const nowMs = this.#settings.clock.monotonicMs();
    if (nowMs < this.#seekAtMs) return;
    this.#seekAtMs = nowMs + clientBounds.seekMs;
    void this.learn(credentials);
  }

  /** Updates the list of nodes in the background if that is due, because it is too late once `node` has failed. */
  refresh(node: Node, credentials: Credentials): void {
    const nowMs = this.#settings.clock.monotonicMs();
    if (nowMs < this.#refreshAtMs || !this.#tokenOf(credentials)) return;
    this.#refreshAtMs = nowMs + REFRESH_MS;
    const isFirst = this.#refreshes++ === 0;
    this.#discover(node, credentials)
      .then((members) => this.#nodes.addSpares(members))
      .catch(() => {
        // A new token may reach the node only during the client's first call.
        this.#refreshAtMs = isFirst ? 0 : nowMs + RETRY_MS;
      });
  }

  /** Whether calls that may need the leader go to the client's region. A stalled one is checked in the background. */
  usesRegion(): boolean {
    if (!this.isRegionStalled) return this.#nodes.hasRegion;
    const nowMs = this.#settings.clock.monotonicMs();
    if (nowMs < this.#checkRegionAtMs) return false;
    this.#checkRegionAtMs = nowMs + RETRY_MS;
    const { operation, response } = methods['seal.status'];
    for (const node of this.#nodes.near)
      this.#send(node, operation, ANONYMOUS)
        .then((bytes) => {
          const { outage, sealed, refusal } = decodeMessage(response, bytes);
          if (!outage && !sealed && !refusal) this.isRegionStalled = false;
        })
        .catch(() => {});
    return false;
  }

  /** Updates `node.revision`, if the node responds. */
  async readRevision(node: Node, credentials: Credentials): Promise<void> {
    await this.#discover(node, credentials).catch(() => {});
  }

  /** Returns those of the nodes that don't respond in time. All are queried at once. */
  async silentOf(nodes: readonly Node[], waitMs: number): Promise<readonly Node[]> {
    const results = await Promise.allSettled(
      nodes.map((node) => this.#send(node, 'seal.status', ANONYMOUS, waitMs)),
    );
    return nodes.filter((_, at) => {
      const result = results[at];
      return (
        result?.status === 'rejected' &&
        hasCode(result.reason, 'client.unreachable', 'request.deadline-exceeded')
      );
    });
  }

  async #learn(credentials: Credentials): Promise<void> {
    const firstResponse = deferred<void>();
    this.#firstResponse = firstResponse;
    for (const node of this.#nodes.inOrder(true)) {
      try {
        const members = await this.#discover(node, credentials);
        this.#nodes.learn(members);
        const { near } = this.#nodes;
        if (near.every(({ isUnproven }) => isUnproven))
          await this.#nodes.probe(near, clientBounds.connectMs);
        this.#hasLearned = true;
        firstResponse.resolve();
        // Further nodes are queried until one names a leader, because a node that is cut off knows none.
        if (members.some(({ role }) => role === 'leader')) return;
      } catch (error) {
        // If the node is sealed or refuses the token, the client continues with the nodes that it knows.
        if (!(error instanceof StrongroomError)) throw error;
        if (this.#closing.aborted) return;
        if (error.traits.retry !== 'never') continue;
        // A refusal counts as final. Otherwise each read in a region would cost one more refused request.
        this.#hasLearned = true;
        this.seeksLeader = false;
        return;
      }
    }
  }

  async #discover(node: Node, credentials: Credentials): Promise<readonly KnownMember[]> {
    const { operation, response } = methods['cluster.discover'];
    const bytes = await this.#send(node, operation, credentials);
    const { nodes, revision } = readResponse(operation, () => decodeMessage(response, bytes));
    this.#refreshAtMs = this.#settings.clock.monotonicMs() + REFRESH_MS;
    node.reached(revision);
    const self = nodes.find(({ isSelf }) => isSelf);
    if (self !== undefined) this.#nodes.identify(node, self);
    return nodes.map((member) => ({
      ...member,
      role: member.isLeader ? 'leader' : '',
      term: 0,
      isUnproven: true,
    }));
  }

  async #send(
    node: Node,
    operation: string,
    credentials: Credentials,
    waitMs: number = clientBounds.connectMs,
  ): Promise<Uint8Array> {
    const token = this.#tokenOf(credentials) ?? '';
    const namespace = credentials.namespace ?? this.#settings.namespace ?? '';
    const cli = await node.cli(waitMs);
    return await cli.call({ operation, token, namespace, deadlineMs: waitMs }, waitMs, undefined);
  }

  #tokenOf({ token }: Credentials): string | undefined {
    return token ?? this.#settings.token();
  }
}
