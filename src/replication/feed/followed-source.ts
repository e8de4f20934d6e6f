import type { ChannelCredentials, Client, ClientDuplexStream } from '@grpc/grpc-js';
import {
  type Cancellation,
  type Clock,
  type Deferred,
  deferred,
  equalBytes,
  NumberMap,
  reportedError,
  StrongroomError,
  type Timer,
} from '../../lib/index.ts';
import {
  ConnectionCredentials,
  helloMessage,
  type LogIndex,
  type NodeId,
  type SelfIdentity,
  type SnapshotMeta,
  type Term,
} from '../../raft/index.ts';
import type { Revision, Store } from '../../store/index.ts';
import {
  type FollowRequestMessage,
  type FollowResponseMessage,
  followMethod,
  openStream,
} from '../peer-channel.ts';
import { ROUNDS_MAX, raceAbort } from '../shared-round.ts';
import {
  CAUGHT_UP_MS,
  decodeEntry,
  decodeMembership,
  STALENESS_UNKNOWN_MS,
} from './feed-messages.ts';
import type { IncomingSnapshot } from './incoming-snapshot.ts';
import type { RecentEntries } from './recent-entries.ts';

export interface FollowedSourceOptions {
  readonly self: SelfIdentity;
  readonly node: NodeId;
  readonly address: string;
  readonly credentials: ChannelCredentials;
  readonly channelOptions: Readonly<Record<string, string | number>>;
  readonly region: string;
  readonly store: Store;
  readonly recent: RecentEntries;
  readonly snapshot: IncomingSnapshot;
  readonly clock: Clock;
  /** A source that sends no byte for this long is abandoned. */
  readonly idleMs: number;
  /** The timeout for the source's first message, including the time to connect. */
  readonly greetingMs: number;
  readonly stalenessMs: () => number;
  /** The challenge with which the source must prove that it is unsealed. */
  readonly challenge: string;
  readonly mayFeed: (proven: ProvenSource) => boolean;
  readonly commitMin: () => number;
  readonly beforeFollowing: () => Promise<void> | undefined;
  readonly onProgress: (sourceCommit: number) => void;
  readonly onSnapshot: (phase: 'started' | 'resumed' | 'installed') => void;
}

/** The facts that a source has proved about itself. */
export interface ProvenSource {
  readonly node: NodeId;
  /** The role in the source's certificate. */
  readonly role: string | undefined;
  readonly challenge: string;
  /** The source's proof that it is unsealed; empty while it is sealed. */
  readonly keyProof: Uint8Array;
}

/** Enough for the rounds of the replica's own reads, and those of its followers. */
const QUERIES_MAX = 4 * ROUNDS_MAX;
const CHECKS_PER_IDLE = 6;
/** On a slow link, the response to a ping waits behind the backlog. `#checkIdle` counts bytes instead. */
const WITHOUT_PINGS = { 'grpc.keepalive_time_ms': -1 };

type Frames = AsyncIterator<FollowResponseMessage>;

/** One stream from one source, from the greeting to the end. */
export class FollowedSource {
  readonly #options: FollowedSourceOptions;
  readonly #connection: ConnectionCredentials;
  readonly #client: Client;
  readonly #stream: ClientDuplexStream<FollowRequestMessage, FollowResponseMessage>;
  readonly #queries = new NumberMap<Deferred<number>>();
  #lastQueryId = 0;
  /** Since when this replica has waited for the source; undefined while it processes received data. */
  #awaitsSinceMs: number | undefined;
  #idleTimer: Timer | undefined;
  #bytesRead = 0;
  /** What has happened since the last check for silence. */
  #lately = { hasReceived: false, hasReported: false };
  #deliveredAtMs = Number.NEGATIVE_INFINITY;
  /** The source's last read index, however late it arrived; infinite if the source could not get one. */
  #lastReadIndex = 0;
  #isSourceBehind = false;
  #hasSpoken = false;
  #closed = false;
  #isRunning = false;
  #left = false;
  #proven: ProvenSource | undefined;
  /** The highest index that the source has shown to have. Its first message has its commit index. */
  #sourceCommit = 0;
  #expected: { readonly revision: Revision; readonly digest: Uint8Array } | undefined;

  constructor(options: FollowedSourceOptions) {
    this.#options = options;
    const { address, credentials, channelOptions } = options;
    this.#connection = new ConnectionCredentials(credentials);
    ({ client: this.#client, stream: this.#stream } = openStream(
      address,
      this.#connection,
      followMethod,
      { ...WITHOUT_PINGS, ...channelOptions },
    ));
    // The reader handles errors; this listener only prevents later ones from being unhandled.
    this.#stream.on('error', () => undefined);
    this.#watchIdle();
  }

  /**
   * Applies received data until the stream ends.
   *
   * @throws StrongroomError `store.diverged`, `store.snapshot-invalid`, `replication.unreachable`;
   *   or the stream's own error.
   */
  async run(): Promise<never> {
    const { self, node, store, region, challenge, snapshot, commitMin } = this.#options;
    const appliedIndex = store.revision;
    this.#isRunning = true;
    this.#stream.write({
      hello: helloMessage(self, node),
      appliedIndex,
      region,
      challenge,
      resumesSnapshots: true,
      ...snapshot.resumption(node, commitMin()),
    });
    const frames: Frames = this.#stream[Symbol.asyncIterator]();
    try {
      for (;;) {
        const { done, value } = await this.#next(frames);
        if (done === true) throw this.#lost('the source ended the stream');
        await this.#receive(value, frames);
      }
    } finally {
      this.#isRunning = false;
      this.close();
    }
  }

  /** Requests an index from the source that was committed after this call. */
  async readIndex(signal: Cancellation): Promise<number> {
    if (this.#closed || this.#queries.size >= QUERIES_MAX) {
      throw this.#lost('no read index can be requested');
    }
    const queryId = ++this.#lastQueryId;
    const response = deferred<number>();
    response.promise.catch(() => undefined);
    this.#queries.set(queryId, response);
    this.#report(queryId);
    try {
      return await raceAbort(response.promise, signal);
    } finally {
      this.#queries.delete(queryId);
    }
  }

  /** Why the source may not feed this node; undefined if it may, and before its first message. */
  get refusal(): string | undefined {
    const { mayFeed, commitMin } = this.#options;
    if (this.#proven === undefined) return undefined;
    if (this.#sourceCommit < commitMin()) return 'its state is from before the last recovery';
    return mayFeed(this.#proven) ? undefined : 'it does not show that it is unsealed';
  }

  /**
   * When bytes of entries or of a snapshot last arrived from a source that is not behind itself. While they do, proofs
   * of freshness wait behind them, and another source would have to send the same.
   */
  get deliveredAtMs(): number {
    return this.#deliveredAtMs;
  }

  /** The highest index that the source has shown, while data arrives and this replica waits for more; otherwise 0. */
  get backlogIndex(): number {
    const { clock, idleMs } = this.#options;
    const isDelivering = clock.monotonicMs() - this.#deliveredAtMs < idleMs;
    return isDelivering && this.#awaitsSinceMs !== undefined ? this.#sourceCommit : 0;
  }

  /** Whether this replica itself closed the stream while it was running. */
  get wasLeft(): boolean {
    return this.#left;
  }

  close(): void {
    if (this.#closed) return;
    this.#left = this.#isRunning;
    this.#closed = true;
    this.#idleTimer?.cancel();
    for (const response of this.#queries.values()) response.reject(this.#lost('the stream ended'));
    this.#queries.clear();
    this.#stream.cancel();
    this.#client.close();
    // Data that is still on its way would take a slow link from the next source.
    this.#connection.end();
  }

  async #next(frames: Frames): Promise<IteratorResult<FollowResponseMessage>> {
    this.#awaitsSinceMs = this.#options.clock.monotonicMs();
    const next = await frames.next();
    this.#hasSpoken = true;
    this.#lately.hasReceived = true;
    this.#awaitsSinceMs = undefined;
    return next;
  }

  async #receive(message: FollowResponseMessage, frames: Frames): Promise<void> {
    const shown = message.progress?.commitIndex ?? message.snapshotStart?.index ?? 0;
    this.#sourceCommit = Math.max(this.#sourceCommit, shown);
    if (this.#proven === undefined) {
      this.#proven = this.#provenIn(message);
      await this.#options.beforeFollowing();
    }
    const { refusal } = this;
    if (refusal !== undefined) throw this.#lost(refusal);
    this.#receiveSmall(message);
    if ((message.entries?.length ?? 0) > 0) await this.#apply(message);
    if (message.snapshotStart) await this.#install(message, frames);
  }

  #provenIn({ keyProof }: FollowResponseMessage): ProvenSource {
    const { node, challenge } = this.#options;
    const role: unknown = this.#stream.getAuthContext()?.sslPeerCertificate?.subject?.OU;
    return {
      node,
      role: typeof role === 'string' ? role : undefined,
      challenge,
      keyProof: keyProof ?? new Uint8Array(),
    };
  }

  /** Handles messages that may also arrive during a snapshot. */
  #receiveSmall(message: FollowResponseMessage): void {
    if (message.readIndex) {
      const { ask, index, failure } = message.readIndex;
      const response = this.#queries.get(ask ?? 0);
      this.#lastReadIndex = failure ? Number.POSITIVE_INFINITY : (index ?? 0);
      if (failure) response?.reject(reportedError(failure));
      else response?.resolve(index ?? 0);
    }
    if (message.progress) {
      const { commitIndex, digestIndex, digest } = message.progress;
      if (digest && digest.length > 0) {
        this.#expected ??= { revision: (digestIndex ?? 0) as Revision, digest };
      }
      this.#compare();
      this.#isSourceBehind = (commitIndex ?? 0) < this.#lastReadIndex;
      if (this.#options.stalenessMs() <= CAUGHT_UP_MS) this.#options.snapshot.caughtUp();
      this.#options.onProgress(commitIndex ?? 0);
      this.#report();
    }
  }

  async #apply(message: FollowResponseMessage): Promise<void> {
    const { store, recent, snapshot, node } = this.#options;
    this.#delivered();
    await snapshot.beforeEntries(node);
    await store.whenWritable();
    const received = (message.entries ?? []).map(decodeEntry);
    await store.preload?.(received);
    const entries = received.filter((entry) => entry.index > store.revision);
    const first = entries[0];
    if (first === undefined) return;
    if (first.index !== store.revision + 1) {
      throw this.#lost(`entry ${first.index} came after ${store.revision}`);
    }
    store.apply(entries, decodeMembership(message.membership ?? {}));
    recent.push(entries);
    this.#compare();
  }

  async #install(start: FollowResponseMessage, frames: Frames): Promise<void> {
    const { store, recent, snapshot, node, onSnapshot } = this.#options;
    const meta: SnapshotMeta = {
      index: (start.snapshotStart?.index ?? 0) as LogIndex,
      term: (start.snapshotStart?.term ?? 0) as Term,
      membership: decodeMembership(start.membership ?? {}),
    };
    onSnapshot(await snapshot.start(node, start.snapshotStart?.id ?? '', meta));
    await this.#receiveChunks(frames);
    await snapshot.finish();
    this.#delivered();
    this.#expected = undefined;
    recent.reset(store.revision);
    onSnapshot('installed');
  }

  async #receiveChunks(frames: Frames): Promise<void> {
    for (;;) {
      const { done, value } = await this.#next(frames);
      if (done === true) throw this.#lost('the source ended in the middle of a snapshot');
      this.#receiveSmall(value);
      if (value.snapshotEnd === true) return;
      if (value.snapshotChunk && value.snapshotChunk.length > 0) {
        this.#delivered();
        await this.#options.snapshot.add(value.snapshotChunk, value.chunkContinues === true);
      }
    }
  }

  /** Compares the running digests once this replica has reached the index of the source's digest. */
  #compare(): void {
    const { store, node } = this.#options;
    const expected = this.#expected;
    if (expected === undefined || expected.revision > store.revision) return;
    this.#expected = undefined;
    const own = store.digestAt(expected.revision);
    if (own === undefined || equalBytes(own, expected.digest)) return;
    throw new StrongroomError(
      'store.diverged',
      `The state of node ${this.#options.self.node} differs from that of node ${node} at revision ${expected.revision}. It stops serving until it has rebuilt its state`,
      { details: { node, revision: expected.revision } },
    );
  }

  #report(readIndexAsk = 0): void {
    const stalenessMs = Math.round(Math.min(this.#options.stalenessMs(), STALENESS_UNKNOWN_MS));
    this.#lately.hasReported = true;
    this.#stream.write({ appliedIndex: this.#options.store.revision, stalenessMs, readIndexAsk });
  }

  #delivered(): void {
    if (!this.#isSourceBehind) this.#deliveredAtMs = this.#options.clock.monotonicMs();
  }

  #watchIdle(leftMs = Number.POSITIVE_INFINITY): void {
    const { clock, idleMs } = this.#options;
    this.#idleTimer = clock.after(Math.min(leftMs, idleMs / CHECKS_PER_IDLE), () =>
      this.#checkIdle(),
    );
  }

  #checkIdle(): void {
    const { clock, idleMs, greetingMs } = this.#options;
    const nowMs = clock.monotonicMs();
    const { bytesRead } = this.#connection;
    const isInMessage = this.#hasSpoken && !this.#lately.hasReceived && bytesRead > this.#bytesRead;
    if (isInMessage && this.#awaitsSinceMs !== undefined) {
      this.#awaitsSinceMs = nowMs;
      this.#delivered();
    }
    // The source would ping a silent replica, and give up before the ping has arrived.
    if (this.#hasSpoken && !this.#lately.hasReported) this.#report();
    this.#bytesRead = bytesRead;
    this.#lately = { hasReceived: false, hasReported: false };
    const timeoutMs = this.#hasSpoken ? idleMs : greetingMs;
    const leftMs = Math.ceil((this.#awaitsSinceMs ?? nowMs) + timeoutMs - nowMs);
    if (leftMs <= 0) this.#stream.cancel();
    else this.#watchIdle(leftMs);
  }

  #lost(because: string): StrongroomError {
    const { node } = this.#options;
    return new StrongroomError(
      'replication.unreachable',
      `Cannot follow node ${node}: ${because}`,
      { details: { node } },
    );
  }
}
