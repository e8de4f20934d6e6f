import type { Server, ServerDuplexStream } from '@grpc/grpc-js';
import {
  type Cancellation,
  CancelSource,
  type Deferred,
  deferred,
  hasCode,
  InvariantError,
  invalidRequest,
  StrongroomError,
} from '../../lib/index.ts';
import { BackgroundJob, type NextRound } from '../../lib/jobs/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { internal } from '../../lib/wire/index.ts';
import {
  acceptHello,
  type Incarnations,
  type LogIndex,
  type NodeId,
  refusalStatus,
  type SelfIdentity,
  type SnapshotMeta,
} from '../../raft/index.ts';
import type { Store } from '../../store/index.ts';
import {
  type FollowRequestMessage,
  type FollowResponseMessage,
  feedService,
} from '../peer-channel.ts';
import { requireMember } from '../peer-member.ts';
import { raceAbort } from '../shared-round.ts';
import { FedReplicas, type FedReplicasOptions } from './fed-replicas.ts';
import { encodeEntry, encodeMembership, feedBatches, reportedAgeMs } from './feed-messages.ts';
import { OutgoingSnapshot } from './outgoing-snapshot.ts';

type Failure = internal.internal.v1.PeerFailure.$Properties;

export interface FeedServerOptions extends FedReplicasOptions {
  readonly self: SelfIdentity;
  readonly store: Store;
  /** An index that was committed after the call, from the leader or from this replica's source. */
  readonly readIndex: (signal: Cancellation) => Promise<number>;
  readonly log: Logger;
  /** Whether a replica must present a certificate. False only in tests without TLS. */
  readonly requirePeerCertificate: boolean;
  /** Proves to a replica that this node is unsealed; undefined while it is sealed. */
  readonly showKeys?: (to: NodeId, challenge: string) => Uint8Array | undefined;
  readonly incarnations?: Incarnations;
  /** Whether snapshots outlive their connection. If so, dispose of the server before the store. */
  readonly resumesSnapshots?: boolean;
  readonly progressMs?: number;
}

type Call = ServerDuplexStream<FollowRequestMessage, FollowResponseMessage>;

const PROGRESS_MS = 250;
const FOLLOWERS_MAX = 256;

/** Feeds the committed log to read replicas, from a voter or from a replica. */
export class FeedServer implements Disposable {
  readonly #options: FeedServerOptions;
  readonly #replicas: FedReplicas;
  readonly #snapshots = new Map<NodeId, OutgoingSnapshot>();
  /** Each of these ends one stream. */
  readonly #streams = new Set<() => void>();
  #isStopped = false;

  constructor(options: FeedServerOptions) {
    this.#options = options;
    this.#replicas = new FedReplicas(options);
  }

  register(port: Pick<Server, 'addService'>): void {
    port.addService(feedService, { follow: (call: Call) => this.#serve(call) });
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    this.#replicas[Symbol.dispose]();
    for (const end of this.#streams) end();
    for (const snapshot of this.#snapshots.values()) snapshot.release();
  }

  #serve(call: Call): void {
    const stop = new CancelSource();
    const gone = (): void => {
      if (stop.aborted) return;
      stop.abort(new StrongroomError('request.cancelled', 'The replica disconnected'));
    };
    let session: FeedSession | undefined;
    call.on('error', gone);
    call.on('cancelled', gone);
    call.on('close', gone);
    call.on('end', () => {
      gone();
      call.end();
    });
    call.on('data', (message: FollowRequestMessage) => {
      if (stop.aborted) return;
      try {
        session ??= this.#accept(call, message, stop);
        this.#replicas.reported(session.node, message);
        session.receive(message);
      } catch (error) {
        this.#refuse(call, error);
      }
    });
  }

  #accept(call: Call, message: FollowRequestMessage, signal: Cancellation): FeedSession {
    const { self, log } = this.#options;
    const { node } = acceptHello(call, message.hello, self, this.#options);
    requireMember(node, this.#options.isMember);
    if (this.#isStopped) throw stopping();
    if (this.#streams.size >= FOLLOWERS_MAX) {
      throw new StrongroomError(
        'request.overloaded',
        `Node ${self.node} already feeds ${this.#streams.size} replicas; follow another node`,
      );
    }
    const region = regionOf(message);
    const session = new FeedSession(this.#options, this.#snapshots, call, node, signal);
    const end = (): void => this.#refuse(call, stopping());
    this.#streams.add(end);
    signal.addEventListener('abort', () => this.#streams.delete(end));
    this.#replicas.connected(node, region, signal);
    log.info(
      { replica: node, region, from: message.appliedIndex ?? 0 },
      'Started feeding a replica',
    );
    session.run(message).catch((error: unknown) => {
      if (!signal.aborted) this.#refuse(call, error);
    });
    return session;
  }

  #refuse(call: Call, error: unknown): void {
    const { log } = this.#options;
    // This node is stopping, and the replica changes to another source, as intended.
    if (hasCode(error, 'raft.stopped', 'node.stopping')) log.info({}, 'Stopped feeding a replica');
    else log.warn({ error }, 'Ended the feed of a replica');
    call.emit('error', refusalStatus(error));
  }
}

/** Validates the replica's region, because a metric label must come from a small set. */
function regionOf(message: FollowRequestMessage): string {
  const region = message.region ?? '';
  if (/^[A-Za-z0-9._-]{1,64}$/.test(region)) return region;
  throw invalidRequest(
    'Cannot feed a replica: its region is not a name of letters, digits, dots and dashes',
  );
}

function stopping(): StrongroomError {
  return new StrongroomError('node.stopping', 'The node is stopping');
}

class FeedSession {
  readonly node: NodeId;
  readonly #options: FeedServerOptions;
  readonly #snapshots: Map<NodeId, OutgoingSnapshot>;
  readonly #call: Call;
  readonly #signal: Cancellation;
  /** The last entry that was sent. */
  #last = 0;
  #blocked = false;
  #drained: Deferred<void> | undefined;

  constructor(
    options: FeedServerOptions,
    snapshots: Map<NodeId, OutgoingSnapshot>,
    call: Call,
    node: NodeId,
    signal: Cancellation,
  ) {
    this.#options = options;
    this.#snapshots = snapshots;
    this.#call = call;
    this.node = node;
    this.#signal = signal;
    call.on('drain', () => {
      this.#blocked = false;
      this.#drained?.resolve();
      this.#drained = undefined;
    });
  }

  receive(message: FollowRequestMessage): void {
    this.#snapshots.get(this.node)?.reported(message.appliedIndex ?? 0, reportedAgeMs(message));
    if ((message.readIndexAsk ?? 0) > 0) void this.#answerReadIndex(message.readIndexAsk ?? 0);
  }

  /** Sends everything after `applied`, until the replica disconnects. */
  async run(greeting: FollowRequestMessage): Promise<void> {
    const { appliedIndex, challenge } = greeting;
    const applied = appliedIndex ?? 0;
    this.#sendProgress(this.#options.showKeys?.(this.node, challenge ?? ''));
    const progress = new BackgroundJob(this.#options, {
      name: 'replica-progress',
      everyMs: this.#options.progressMs ?? PROGRESS_MS,
      first: 'again',
      run: () => this.#sendProgress(),
    });
    this.#signal.addEventListener('abort', () => progress.stop(), { once: true });
    const hold = this.#options.source.holdLog?.(applied as LogIndex);
    this.#signal.addEventListener('abort', () => hold?.release(), { once: true });
    const sent = (index: number) => {
      this.#last = index;
      if (hold !== undefined) hold.after = index as LogIndex;
    };
    this.#last = applied;
    let snapshot: number | undefined;
    while (!this.#signal.aborted) {
      try {
        await this.#sendEntries(sent);
      } catch (error) {
        if (!hasCode(error, 'store.compacted')) throw error;
        // Without the log on disk, this source would need another snapshot after each one, forever. A source that has
        // the log on disk can help.
        if (this.#last === snapshot && hold === undefined) throw this.#outrun(snapshot);
        await this.#sendSnapshot(greeting, sent);
        snapshot = this.#last;
      }
    }
  }

  #outrun(index: number): StrongroomError {
    return new StrongroomError(
      'replication.behind',
      `Cannot feed a replica after entry ${index}: more was written while it got a snapshot than node ${this.#options.self.node} retains; it should follow a voter`,
    );
  }

  async #sendEntries(sent: (index: number) => void): Promise<void> {
    const { source, store, isMember } = this.#options;
    const next = (this.#last + 1) as LogIndex;
    for await (const entries of source.committedEntries(next, this.#signal)) {
      for (const batch of feedBatches(entries)) {
        requireMember(this.node, isMember);
        const { membership } = store.applied();
        await this.#write({
          entries: batch.map(encodeEntry),
          membership: encodeMembership(membership),
        });
        sent(batch.at(-1)?.index ?? this.#last);
      }
    }
  }

  async #sendSnapshot(
    greeting: FollowRequestMessage,
    sent: (index: number) => void,
  ): Promise<void> {
    if (greeting.resumesSnapshots === true && this.#options.resumesSnapshots === true) {
      await this.#sendResumable(greeting, sent);
    } else {
      await using snapshot = await this.#options.store.openSnapshot();
      await this.#announce(snapshot.meta, '', sent);
      for await (const chunk of snapshot.chunks()) await this.#write({ snapshotChunk: chunk });
    }
    await this.#write({ snapshotEnd: true });
  }

  async #sendResumable(
    greeting: FollowRequestMessage,
    sent: (index: number) => void,
  ): Promise<void> {
    const retained = this.#snapshots.get(this.node);
    const isResumed =
      retained !== undefined &&
      retained.id === greeting.snapshotId &&
      retained.meta.index > this.#last;
    const snapshot = isResumed ? retained : await this.#retainSnapshot();
    const offset = isResumed ? (greeting.snapshotOffset ?? 0) : 0;
    try {
      await this.#announce(snapshot.meta, snapshot.id, sent);
      for await (const piece of snapshot.pieces(offset)) await this.#write(piece);
    } catch (error) {
      if (!this.#signal.aborted) snapshot.release();
      throw error;
    }
  }

  /** Opens a snapshot in place of the replica's previous one. */
  async #retainSnapshot(): Promise<OutgoingSnapshot> {
    const opened = await this.#options.store.openSnapshot();
    if (this.#signal.aborted) await opened[Symbol.asyncDispose]();
    this.#signal.throwIfAborted();
    this.#snapshots.get(this.node)?.release();
    const snapshot: OutgoingSnapshot = new OutgoingSnapshot(opened, this.#options, () => {
      if (this.#snapshots.get(this.node) === snapshot) this.#snapshots.delete(this.node);
    });
    this.#snapshots.set(this.node, snapshot);
    return snapshot;
  }

  async #announce(meta: SnapshotMeta, id: string, sent: (index: number) => void): Promise<void> {
    const { index, term, membership } = meta;
    if (index <= this.#last) {
      throw new StrongroomError(
        'replication.behind',
        `Cannot feed a replica that has entry ${this.#last}: this node has no more than ${index}`,
      );
    }
    // From now on, the log must retain everything after this entry.
    sent(index);
    await this.#write({
      snapshotStart: { index, term, id },
      membership: encodeMembership(membership),
    });
  }

  async #answerReadIndex(queryId: number): Promise<void> {
    try {
      const index = await this.#options.readIndex(this.#signal);
      await this.#write({ readIndex: { ask: queryId, index } });
    } catch (error) {
      if (this.#signal.aborted) return;
      this.#call.write({ readIndex: { ask: queryId, failure: encodeFailure(error) } });
    }
  }

  /** Sends the progress at regular intervals, except while the replica is still receiving earlier data. */
  #sendProgress(keyProof?: Uint8Array): NextRound {
    const { source, store, isMember } = this.#options;
    if (this.#signal.aborted) return 'done';
    try {
      requireMember(this.node, isMember);
    } catch (error) {
      this.#call.emit('error', refusalStatus(error));
      return 'done';
    }
    if (!this.#blocked) {
      const { revision, digest } = store.digest();
      const commitIndex = source.commitIndex;
      const progress = { commitIndex, digestIndex: revision, digest };
      this.#blocked = !this.#call.write({ progress, keyProof: keyProof ?? null });
    }
    return 'again';
  }

  async #write(message: FollowResponseMessage): Promise<void> {
    this.#signal.throwIfAborted();
    if (this.#blocked) {
      this.#drained ??= deferred();
      await raceAbort(this.#drained.promise, this.#signal);
    }
    this.#blocked = !this.#call.write(message);
  }
}

/** Encodes a failure for the other node. An error without a code is a bug in this node, so its text is not sent. */
function encodeFailure(error: unknown): Failure {
  // A broken invariant must stop this node, and not become a response.
  if (error instanceof InvariantError) throw error;
  if (error instanceof StrongroomError) return { code: error.code, message: error.message };
  return { code: 'node.internal', message: 'The other node failed; its log has the details' };
}
