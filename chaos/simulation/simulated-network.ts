import type { Cancellation, SeededRandom } from '../../src/lib/index.ts';
import type { Message } from '../../src/raft/core/index.ts';
import type { PeerPledge } from '../../src/raft/driver/recovery-records.ts';
import { decodeMessages, encodeMessages } from '../../src/raft/driver/transport/codec.ts';
import type {
  NodeId,
  SnapshotMessage,
  Transport,
  TransportHandlers,
} from '../../src/raft/index.ts';
import type { Traffic } from '../environments/instruments.ts';
import { exponential } from './draws.ts';
import type { ProcessTime, Scheduler } from './scheduler.ts';
import { SimulatedConnections } from './simulated-connections.ts';

export interface NetworkFaults {
  readonly delayMsMean: number;
  /** Number of lost messages per thousand. */
  readonly lossPerMille: number;
  readonly duplicatePerMille: number;
  /** Whether messages are encoded to bytes and decoded again. */
  readonly encodes: boolean;
  /** Whether leaders send voters each other's acknowledgements, which earlier versions did not do. */
  readonly passesOn: boolean;
  /** Whether messages to a paused node are lost, as to a suspended machine. Otherwise they wait for it. */
  readonly losesWhilePaused?: boolean;
  /** Duration of a connection's handshake. If 0, messages are delivered without connections. */
  readonly handshakeMs: number;
}

/** Faults of one direction of a link, in addition to those of the whole network. */
export interface LinkFaults {
  readonly isBlocked: boolean;
  readonly isRefused: boolean;
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly lossRatio: number;
  readonly duplicateRatio: number;
  readonly reorderRatio: number;
}

/** Longest extra delay of a message that others overtake. */
const REORDER_MS = 50;

interface Endpoint {
  readonly handlers: TransportHandlers;
  readonly time: ProcessTime;
  readonly incarnation: number;
  /** The latest incarnation of each peer that this process has heard of. */
  readonly peers: Map<NodeId, number>;
  /** The processes that this one has greeted, and whether they have answered. */
  readonly greetings: Map<Endpoint, 'sent' | 'answered'>;
}

/** A snapshot transfer fails after this time without an answer. */
const SNAPSHOT_TIMEOUT_MS = 4_000;

/** Loses, delays, duplicates and reorders messages. Links can be cut in one direction. */
export class SimulatedNetwork {
  readonly #scheduler: Scheduler;
  readonly #random: SeededRandom;
  readonly #endpoints = new Map<NodeId, Endpoint>();
  readonly #cut = new Set<string>();
  /** The extra delay of slow links. */
  readonly #slow = new Map<string, number>();
  #faults: NetworkFaults;
  readonly #onSend: (message: Message) => void;
  readonly #linkFaults: (from: NodeId, to: NodeId) => LinkFaults | undefined;
  readonly connections: SimulatedConnections;
  delivered = 0;
  /** Returns the counters of a link, if statistics are wanted. */
  trafficOf: ((from: NodeId, to: NodeId) => Traffic | undefined) | undefined;

  constructor(
    scheduler: Scheduler,
    random: SeededRandom,
    faults: NetworkFaults,
    onSend: (message: Message) => void,
    linkFaults: (from: NodeId, to: NodeId) => LinkFaults | undefined = () => undefined,
  ) {
    this.#onSend = onSend;
    this.#linkFaults = linkFaults;
    this.#scheduler = scheduler;
    this.#random = random;
    this.#faults = faults;
    this.connections = new SimulatedConnections({
      scheduler,
      random,
      handshakeMs: faults.handshakeMs,
      isCut: (from, to) => this.isCut(from, to),
      processOf: (node) => {
        const endpoint = this.#endpoints.get(node);
        return endpoint?.time.isOver === false ? endpoint : undefined;
      },
    });
  }

  transportOf(node: NodeId, time: ProcessTime, incarnation: number): Transport {
    return {
      reminds: true,
      attach: (_groupId, handlers) => {
        const endpoint: Endpoint = {
          handlers,
          time,
          incarnation,
          peers: new Map(),
          greetings: new Map(),
        };
        this.#endpoints.set(node, endpoint);
        const wayTo = this.connections.waysOf({
          node,
          time,
          say: (message) => this.#send(message, endpoint),
          unreachable: (peer) => handlers.unreachable(peer),
        });
        const hasConnections = this.#faults.handshakeMs > 0;
        return {
          send: (messages) => {
            for (const message of messages) {
              if (!hasConnections) this.#send(message, endpoint);
              else if (message.kind !== 'snapshot') wayTo(message.to).send(1, message);
            }
          },
          ...(hasConnections ? { prepare: (to: NodeId) => wayTo(to).prepare() } : {}),
          sendPledges: (to, pledges) => this.#sendPledges(endpoint, node, to, pledges),
          sendSnapshot: (message, chunks, signal) =>
            this.#sendSnapshot(message, chunks, signal, time),
          detach: () => {
            if (this.#endpoints.get(node) === endpoint) this.#endpoints.delete(node);
          },
        };
      },
    };
  }

  /** Delivers a message that the node's current process never sent. */
  forge(message: Message): void {
    const sender = this.#endpoints.get(message.from);
    if (sender !== undefined) this.#deliver(message, sender.incarnation);
  }

  cut(from: NodeId, to: NodeId): void {
    this.#cut.add(`${from}>${to}`);
  }

  heal(from: NodeId, to: NodeId): void {
    this.#cut.delete(`${from}>${to}`);
  }

  slow(from: NodeId, to: NodeId, delayMs: number): void {
    if (delayMs === 0) this.#slow.delete(`${from}>${to}`);
    else this.#slow.set(`${from}>${to}`, delayMs);
  }

  /** Ends the faults of the whole network. */
  calm(): void {
    this.#faults = { ...this.#faults, lossPerMille: 0, duplicatePerMille: 0, delayMsMean: 2 };
  }

  isCut(from: NodeId, to: NodeId): boolean {
    if (this.#cut.has(`${from}>${to}`)) return true;
    return this.#linkFaults(from, to)?.isBlocked === true;
  }

  #delayMs(from: NodeId, to: NodeId, traffic?: Traffic): number {
    // Exponentially distributed: most messages are fast, and some are overtaken by many others.
    const slowMs = this.#slow.size === 0 ? 0 : (this.#slow.get(`${from}>${to}`) ?? 0);
    const delayMs = 0.1 + slowMs + exponential(this.#random, this.#faults.delayMsMean);
    const link = this.#linkFaults(from, to);
    if (link === undefined) return delayMs;
    const jitterMs = (2 * this.#random.float() - 1) * link.jitterMs;
    const isOvertaken = this.#random.float() < link.reorderRatio;
    const lateMs = isOvertaken ? this.#random.float() * REORDER_MS : 0;
    if (traffic !== undefined) {
      traffic.delayedMs += Math.max(0, link.delayMs + jitterMs);
      if (isOvertaken) traffic.reordered += 1;
    }
    return Math.max(0.1, delayMs + link.delayMs + jitterMs + lateMs);
  }

  /** Whether the message is lost. Random numbers are only drawn if there is a chance of loss. */
  #isLost(from: NodeId, to: NodeId): boolean {
    if (this.#random.below(1000) < this.#faults.lossPerMille) return true;
    const link = this.#linkFaults(from, to);
    return link !== undefined && this.#random.float() < link.lossRatio;
  }

  #isDoubled(from: NodeId, to: NodeId): boolean {
    if (this.#random.below(1000) < this.#faults.duplicatePerMille) return true;
    const link = this.#linkFaults(from, to);
    return link !== undefined && this.#random.float() < link.duplicateRatio;
  }

  #send(message: Message, sender: Endpoint): void {
    const { from, to } = message;
    this.#onSend(message);
    this.#greet(from, to, sender);
    const isCut = this.isCut(from, to);
    const traffic = isCut ? undefined : this.trafficOf?.(from, to);
    if (traffic !== undefined) traffic.packets += 1;
    if (isCut || this.#isLost(from, to)) {
      if (traffic !== undefined) traffic.lost += 1;
      // Sometimes the sender notices the failure.
      const isNoticed =
        this.#random.below(4) === 0 || this.#linkFaults(from, to)?.isRefused === true;
      if (isNoticed) this.#reportUnreachable(from, to, sender.time);
      return;
    }
    this.#deliver(message, sender.incarnation, traffic);
    if (!this.#isDoubled(from, to)) return;
    this.#deliver(message, sender.incarnation);
    if (traffic !== undefined) traffic.duplicated += 1;
  }

  #sendPledges(sender: Endpoint, from: NodeId, to: NodeId, pledges: readonly PeerPledge[]): void {
    if (!this.#faults.passesOn || this.isCut(from, to) || this.#isLost(from, to)) return;
    this.#scheduler.after(this.#delayMs(from, to), () => {
      const endpoint = this.#endpoints.get(to);
      if (endpoint === undefined || this.isCut(from, to)) return;
      endpoint.time.after(0, () => {
        if (this.#isPresent(from, sender.incarnation, endpoint))
          endpoint.handlers.receivePledges(from, pledges);
      });
    });
  }

  /** The nodes that refuse a running process, because they have heard of a higher incarnation of its node. */
  refusing(): readonly NodeId[] {
    const running = [...this.#endpoints].filter(([, { time }]) => !time.isOver);
    return running
      .filter(([, { peers }]) => running.some(([id, it]) => it.incarnation < (peers.get(id) ?? 0)))
      .map(([id]) => id);
  }

  /** Greets a peer, as at the start of each stream. TCP repeats lost packets, so only a cut link prevents it. */
  #greet(from: NodeId, to: NodeId, sender: Endpoint): void {
    const peer = this.#endpoints.get(to);
    if (peer === undefined || sender.greetings.has(peer)) return;
    sender.greetings.set(peer, 'sent');
    const isLost = () => this.isCut(from, to) || this.isCut(to, from);
    const arrives = (at: Endpoint, then: () => void) => {
      this.#scheduler.after(this.#delayMs(from, to), () => {
        // The next message triggers another attempt.
        if (isLost() || this.#endpoints.get(to) !== peer) sender.greetings.delete(peer);
        else at.time.after(0, then);
      });
    };
    arrives(peer, () => {
      if (!this.#isPresent(from, sender.incarnation, peer)) return;
      const reminder = peer.handlers.greeted(from, sender.incarnation);
      arrives(sender, () => {
        sender.greetings.set(peer, 'answered');
        sender.handlers.reminded(to, reminder);
      });
    });
  }

  #reportUnreachable(from: NodeId, to: NodeId, time: ProcessTime): void {
    time.after(this.#delayMs(from, to), () => this.#endpoints.get(from)?.handlers.unreachable(to));
  }

  #deliver(message: Message, incarnation: number, traffic?: Traffic): void {
    const wire = this.#faults.encodes ? encodeMessages([message]) : undefined;
    this.#scheduler.after(this.#delayMs(message.from, message.to, traffic), () => {
      const endpoint = this.#endpoints.get(message.to);
      if (endpoint === undefined || this.isCut(message.from, message.to)) return;
      if (endpoint.time.isFrozen && this.#faults.losesWhilePaused) return;
      endpoint.time.after(0, () => {
        this.delivered += 1;
        const [arrived] = wire === undefined ? [message] : decodeMessages(wire);
        if (arrived !== undefined && this.#isPresent(message.from, incarnation, endpoint)) {
          endpoint.handlers.message(arrived);
        }
      });
    });
  }

  /** Works like the greeting of a stream: a later process is announced, and messages of an earlier one are ignored. */
  #isPresent(from: NodeId, incarnation: number, endpoint: Endpoint): boolean {
    const known = endpoint.peers.get(from) ?? 0;
    if (incarnation < known) return false;
    if (incarnation > known) {
      endpoint.peers.set(from, incarnation);
      if (known > 0) endpoint.handlers.restarted(from);
      // From now on, the node's promises are those of this process.
      endpoint.handlers.greeted(from, incarnation);
    }
    return true;
  }

  #sendSnapshot(
    message: SnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
    signal: Cancellation,
    time: ProcessTime,
  ): Promise<void> {
    const { from, to } = message;
    return new Promise((resolve, reject) => {
      const fail = (why: string) => reject(new Error(why));
      signal.addEventListener('abort', () => fail('called off'), { once: true });
      time.after(SNAPSHOT_TIMEOUT_MS, () => fail('no answer'));
      const transfer = async () => {
        const whole: Uint8Array[] = [];
        for await (const chunk of chunks) whole.push(chunk);
        await this.#hop(from, to);
        const endpoint = this.#endpoints.get(to);
        if (endpoint === undefined) throw new Error('nobody there');
        await endpoint.handlers.snapshot(message, this.#arriving(from, to, whole));
        await this.#hop(to, from);
      };
      transfer().then(resolve, reject);
    });
  }

  async *#arriving(
    from: NodeId,
    to: NodeId,
    chunks: readonly Uint8Array[],
  ): AsyncGenerator<Uint8Array> {
    for (const chunk of chunks) {
      await this.#hop(from, to);
      yield chunk;
    }
  }

  #hop(from: NodeId, to: NodeId): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#scheduler.after(this.#delayMs(from, to), () => {
        const isLost = this.isCut(from, to) || this.#random.below(2000) < this.#faults.lossPerMille;
        if (isLost) reject(new Error('the stream broke'));
        else resolve();
      });
    });
  }
}
