import { type ChannelCredentials, type Server, type ServerDuplexStream } from '@grpc/grpc-js';
import {
  type Cancellation,
  type Clock,
  InvariantError,
  invalidRequest,
  type Random,
  type ReachabilityProbes,
  StrongroomError,
  SystemRandom,
  systemClock,
} from '../../../lib/index.ts';
import type { Counter, Logger, Metrics } from '../../../lib/telemetry/index.ts';
import type { LogIndex, Message, NodeId, Term } from '../../core/index.ts';
import { stopped } from '../failures.ts';
import {
  type AcceptedPeer,
  acceptHello,
  helloMessage,
  Incarnations,
  peerUri,
  refusalStatus,
  type SelfIdentity,
} from '../hello.ts';
import type { PeerPledge, Reminder } from '../recovery-records.ts';
import { decodeMessages, encodeMessages } from './codec.ts';
import { ConnectionCredentials } from './connection-credentials.ts';
import { isCertified, openGrpcExchange } from './exchange.ts';
import { openPeerClient } from './peer-client.ts';
import { PeerStream } from './peer-stream.ts';
import {
  type ExchangeRequest,
  type ExchangeResponse,
  type GroupReminder,
  type InstallSnapshotRequest,
  type InstallSnapshotResponse,
  raftService,
} from './raft-service.ts';
import { sendSnapshotStream, snapshotChunks } from './snapshot-stream.ts';
import type { SnapshotMessage, Transport, TransportHandlers, TransportLink } from './transport.ts';
import { bulkChannelOptions, watchSilence } from './watch-silence.ts';

export interface GrpcTransportOptions {
  readonly self: SelfIdentity;
  /** Returns the credentials for a new connection, so that certificates can be replaced. */
  readonly credentials: (peer: NodeId) => ChannelCredentials;
  /** `host:port` of a peer's server for other nodes; `undefined` while it is unknown. */
  readonly addressOf: (node: NodeId) => string | undefined;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Both sides' certificates must carry `strongroom://<clusterId>/node/<id>`. Off in tests only. */
  readonly requirePeerCertificate: boolean;
  /**
   * Whether a node may communicate with this group, according to the known members and the role in its certificate. A
   * node that only follows the group, without being a member, may not. Default: all may.
   */
  readonly takesPart?: (node: NodeId, role: string | undefined) => boolean;
  readonly clock?: Clock;
  readonly random?: Random;
  /** Detects when a silent peer responds again. Shared with the other connections to peers. */
  readonly probes?: ReachabilityProbes;
}

/** The queue limit for votes and heartbeats. They are small, so a longer queue would hold only outdated messages. */
const URGENT_QUEUE_BYTES_MAX = 256 * 1024;
const APPEND_QUEUE_BYTES_MAX = 32 * 1024 * 1024;

const CLASSES = ['urgent', 'append'] as const;
type TrafficClass = (typeof CLASSES)[number];

const CLASS_OF: Readonly<Record<Exclude<Message['kind'], 'snapshot'>, TrafficClass>> = {
  append: 'append',
  'append-response': 'append',
  heartbeat: 'urgent',
  'heartbeat-response': 'urgent',
  'pre-vote': 'urgent',
  'pre-vote-response': 'urgent',
  vote: 'urgent',
  'vote-response': 'urgent',
  'timeout-now': 'urgent',
  'transfer-leader': 'urgent',
  'read-index': 'urgent',
  'read-index-response': 'urgent',
  removed: 'urgent',
};

/** Sends Raft messages over long-lived gRPC streams, one for each peer and class of traffic. */
export class GrpcTransport implements Transport {
  readonly reminds = true;
  readonly #options: GrpcTransportOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #groups = new Map<number, TransportHandlers>();
  readonly #streams = new Map<string, PeerStream>();
  readonly #incarnations = new Incarnations();
  readonly #inbound = new Map<NodeId, Set<Inbound>>();
  readonly #lost: Counter;
  readonly #refused: Counter;
  #closed = false;

  constructor(options: GrpcTransportOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#random = options.random ?? new SystemRandom();
    this.#lost = options.metrics.counter({
      name: 'strongroom_raft_peer_losses_total',
      help: 'Times that messages to a peer were lost: link broken, or queue full.',
      labels: ['peer', 'class'],
    });
    this.#refused = options.metrics.counter({
      name: 'strongroom_raft_refused_streams_total',
      help: 'Refused streams: from unknown peers, other clusters, other versions and old incarnations.',
    });
  }

  /** Adds the Raft service to the server for other nodes. */
  register(port: Pick<Server, 'addService'>): void {
    port.addService(raftService, {
      exchange: (call: ServerDuplexStream<ExchangeRequest, ExchangeResponse>) =>
        this.#exchange(call),
      installSnapshot: (
        call: ServerDuplexStream<InstallSnapshotRequest, InstallSnapshotResponse>,
      ) => {
        void this.#installSnapshot(call);
      },
    });
  }

  attach(groupId: number, handlers: TransportHandlers): TransportLink {
    this.#groups.set(groupId, handlers);
    return {
      send: (messages) => {
        for (const message of messages) this.#send(groupId, message);
      },
      sendPledges: (to, pledges) => this.#streamTo(to, 'urgent').sendPledges(groupId, pledges),
      prepare: (to) => {
        if (this.#closed) return;
        for (const traffic of CLASSES) this.#streamTo(to, traffic).prepare();
      },
      sendSnapshot: (message, chunks, signal) =>
        this.#sendSnapshot(groupId, message, chunks, signal),
      detach: () => {
        if (this.#groups.get(groupId) === handlers) this.#groups.delete(groupId);
      },
    };
  }

  /** Closes every stream. The server's owner closes the server. */
  close(): void {
    this.#closed = true;
    for (const stream of this.#streams.values()) stream.close();
    this.#streams.clear();
    for (const calls of this.#inbound.values()) for (const { end } of calls) end();
    this.#groups.clear();
  }

  #send(groupId: number, message: Message): void {
    if (this.#closed || message.kind === 'snapshot') return;
    this.#streamTo(message.to, CLASS_OF[message.kind]).send(groupId, message);
  }

  #streamTo(peer: NodeId, traffic: TrafficClass): PeerStream {
    const key = keyOf(peer, traffic);
    const known = this.#streams.get(key);
    if (known !== undefined) return known;
    const { self, addressOf, credentials, requirePeerCertificate, log, probes } = this.#options;
    const stream = new PeerStream({
      peer,
      addressOf,
      open: (address, listener) =>
        openGrpcExchange(address, listener, {
          self,
          peer,
          credentials: credentials(peer),
          requirePeerCertificate,
          bulk: traffic === 'append' ? { clock: this.#clock } : undefined,
        }),
      clock: this.#clock,
      random: this.#random,
      log,
      ...(probes === undefined ? {} : { probes }),
      queueBytesMax: traffic === 'urgent' ? URGENT_QUEUE_BYTES_MAX : APPEND_QUEUE_BYTES_MAX,
      onLoss: () => {
        this.#lost.add(1, { peer: String(peer), class: traffic });
        // A lost heartbeat is repeated by itself, but lost entries must be requested.
        if (traffic === 'append') this.#unreachable(peer);
      },
      onOpen: (response) => {
        this.#heard(peer);
        this.#reminded(peer, response);
      },
    });
    this.#streams.set(key, stream);
    return stream;
  }

  /** Makes all streams to a peer reconnect now, without their backoff, because one of them has reached it. */
  #heard(peer: NodeId): void {
    for (const traffic of CLASSES) {
      this.#streams.get(keyOf(peer, traffic))?.hurry();
    }
  }

  #unreachable(peer: NodeId): void {
    // The report is deferred, because `send` is called while the core is handing out its messages.
    setImmediate(() => {
      for (const handlers of this.#groups.values()) handlers.unreachable(peer);
    });
  }

  async #sendSnapshot(
    groupId: number,
    message: SnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
    signal: Cancellation,
  ): Promise<void> {
    const { self, addressOf, credentials, requirePeerCertificate } = this.#options;
    const address = addressOf(message.to);
    if (address === undefined) throw unknownAddress(message.to);
    const connection = new ConnectionCredentials(credentials(message.to));
    const client = openPeerClient(address, connection, bulkChannelOptions);
    const silence = watchSilence(connection, this.#clock, () => connection.end());
    try {
      const { path, requestSerialize, responseDeserialize } = raftService.installSnapshot;
      const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
      const first = {
        hello: helloMessage(self, message.to),
        groupId,
        message: encodeMessages([message]),
      } as InstallSnapshotRequest;
      const uri = peerUri(self.clusterId, message.to);
      const isPeer = () => !requirePeerCertificate || isCertified(call, uri);
      await sendSnapshotStream(call, first, chunks, { signal, isPeer });
    } finally {
      silence.cancel();
      client.close();
    }
  }

  #exchange(call: ServerDuplexStream<ExchangeRequest, ExchangeResponse>): void {
    let peer: AcceptedPeer | undefined;
    let forget = () => {};
    const refuse = (error: unknown) => {
      this.#refused.add();
      call.removeAllListeners('data');
      call.emit('error', refusalStatus(error));
    };
    call.on('data', (request: ExchangeRequest) => {
      try {
        if (peer === undefined) {
          peer = this.#greet(call, request.hello);
          forget = this.#remember(peer, () => call.end());
          call.write({ accepted: true, reminders: this.#remindersFor(peer) });
          this.#heard(peer.node);
          return;
        }
        this.#deliver(peer, request);
      } catch (error) {
        if (error instanceof InvariantError) throw error;
        this.#options.log.warn({ error: messageOf(error) }, 'Refused a stream from a peer');
        refuse(error);
      }
    });
    call.on('end', () => call.end());
    call.on('close', () => forget());
    call.on('cancelled', () => forget());
    call.on('error', () => forget());
  }

  #greet(
    call: Parameters<typeof acceptHello>[0],
    hello: Parameters<typeof acceptHello>[1],
  ): AcceptedPeer {
    const { self, requirePeerCertificate } = this.#options;
    // A connection that was still being established during the server's shutdown outlives the server, and a peer that
    // greeted there would get no responses. Without a group, the peer would conclude that nothing is remembered of it.
    if (this.#closed || this.#groups.size === 0) throw stopped(self.node);
    const options = { requirePeerCertificate, incarnations: this.#incarnations };
    const known = this.#incarnations.highestOf((hello?.from ?? 0) as NodeId);
    const peer = acceptHello(call, hello, self, options);
    if (known > 0 && peer.incarnation > known) {
      for (const handlers of this.#groups.values()) handlers.restarted(peer.node);
    }
    return peer;
  }

  #remindersFor({ node, incarnation }: AcceptedPeer): readonly GroupReminder[] {
    return [...this.#groups].map(([groupId, handlers]) => {
      const { pledge, indexTerm = 0, term = 0, ...own } = handlers.greeted(node, incarnation);
      return { groupId, ...pledge, indexTerm, term, ...own };
    });
  }

  #reminded(node: NodeId, { reminders }: ExchangeResponse): void {
    for (const [group, handlers] of this.#groups) {
      const found = reminders.find(({ groupId }) => groupId === group);
      handlers.reminded(node, found === undefined ? undefined : asReminder(found));
    }
  }

  /** Ends the streams of this peer's earlier incarnations. */
  #remember(peer: AcceptedPeer, end: () => void): () => void {
    const calls = this.#inbound.get(peer.node) ?? new Set();
    this.#inbound.set(peer.node, calls);
    const inbound = { incarnation: peer.incarnation, end };
    for (const other of calls) if (other.incarnation < peer.incarnation) other.end();
    calls.add(inbound);
    return () => calls.delete(inbound);
  }

  #deliver(peer: AcceptedPeer, request: ExchangeRequest): void {
    if (peer.incarnation < this.#incarnations.highestOf(peer.node)) return;
    this.#requirePart(peer);
    const messages = decodeMessages(request.messages);
    const handlers = this.#groups.get(request.groupId);
    if (request.pledges.length > 0)
      handlers?.receivePledges(peer.node, request.pledges.map(asPledge));
    for (const message of messages) {
      this.#checkAddress(peer, message);
      handlers?.message(message);
    }
  }

  /** Rejects a peer that may not take part. It runs for each frame, because a node's role may be learned late. */
  #requirePart({ node, role }: AcceptedPeer): void {
    if (this.#options.takesPart?.(node, role) !== false) return;
    throw new StrongroomError(
      'raft.wrong-cluster',
      `Refused a Raft stream from node ${node}: it is a read replica, and only voters and learners take part`,
    );
  }

  #checkAddress(peer: AcceptedPeer, message: Message): void {
    const { self } = this.#options;
    if (message.from === peer.node && message.to === self.node) return;
    throw new StrongroomError(
      'raft.wrong-cluster',
      `Refused a message from node ${message.from} to node ${message.to} on a stream from node ${peer.node} to node ${self.node}`,
    );
  }

  async #installSnapshot(
    call: ServerDuplexStream<InstallSnapshotRequest, InstallSnapshotResponse>,
  ): Promise<void> {
    call.on('error', () => {
      // The error is ignored here, because the reading loop below receives it too.
    });
    try {
      const requests = call[Symbol.asyncIterator]() as AsyncIterator<InstallSnapshotRequest>;
      const first = await requests.next();
      if (first.done === true) return;
      const peer = this.#greet(call, first.value.hello);
      this.#requirePart(peer);
      const [message] = decodeMessages(first.value.message);
      if (message?.kind !== 'snapshot') throw notASnapshot();
      this.#checkAddress(peer, message);
      const handlers = this.#groups.get(first.value.groupId);
      if (handlers === undefined) throw notASnapshot();
      await handlers.snapshot(message, snapshotChunks(requests));
      call.write({ installed: true } as InstallSnapshotResponse);
      call.end();
    } catch (error) {
      this.#options.log.warn({ error: messageOf(error) }, 'Did not install a snapshot');
      call.emit('error', refusalStatus(error));
    }
  }
}

interface Inbound {
  readonly incarnation: number;
  readonly end: () => void;
}

function asReminder(reminder: GroupReminder): Reminder {
  const { votedIn, ackedIn, index, lastIndex, lastTerm, indexTerm, term, voters } = reminder;
  return {
    pledge: { votedIn: votedIn as Term, ackedIn: ackedIn as Term, index: index as LogIndex },
    lastIndex: lastIndex as LogIndex,
    lastTerm: lastTerm as Term,
    indexTerm: indexTerm as Term,
    term: term as Term,
    voters: voters as readonly NodeId[],
  };
}

function asPledge({ node, incarnation, votedIn, ackedIn, index }: PeerPledge): PeerPledge {
  return { node, incarnation, votedIn, ackedIn, index };
}

function keyOf(peer: NodeId, traffic: TrafficClass): string {
  return `${peer} ${traffic}`;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function unknownAddress(node: NodeId): StrongroomError {
  return new StrongroomError(
    'raft.no-leader',
    `Cannot send a snapshot to node ${node}: its address is not known`,
  );
}

function notASnapshot(): StrongroomError {
  return invalidRequest(
    'Cannot read a snapshot stream: it does not begin with a snapshot for a group of this node',
  );
}
