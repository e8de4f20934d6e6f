import type { Cancellation } from '../../../lib/index.ts';
import type { Message, NodeId } from '../../core/index.ts';
import type { PeerPledge, Reminder } from '../recovery-records.ts';

export type SnapshotMessage = Extract<Message, { kind: 'snapshot' }>;

/** The events that a transport reports to a group. Never called from within `send`. */
export interface TransportHandlers {
  /** A message from a peer whose greeting was checked; its certificate confirms `from`. */
  message(message: Message): void;
  /** Receives a snapshot, and resolves when it is installed. A rejection is passed on to the sender. */
  snapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Called when `node` has restarted with a later incarnation, before any of its messages. */
  restarted(node: NodeId): void;
  /** Called when `node` greets this one. @returns the reminder to send back. */
  greeted(node: NodeId, incarnation: number): Reminder;
  /** Called when `node` has accepted this one's greeting. It sends no `reminder` if it does not run this group. */
  reminded(node: NodeId, reminder: Reminder | undefined): void;
  /** Called when `node` passes on the pledges of other nodes. */
  receivePledges(node: NodeId, pledges: readonly PeerPledge[]): void;
  /** Called when messages to `node` may have been lost. */
  unreachable(node: NodeId): void;
}

/** Connects one group to its peers. */
export interface TransportLink {
  /** Sends messages without waiting or failing. A message may be lost, because Raft repeats it. */
  send(messages: readonly Message[]): void;
  /** Sends the pledges of other nodes. They are dropped more readily than messages. */
  sendPledges(to: NodeId, pledges: readonly PeerPledge[]): void;
  /** Opens missing connections to a peer before there are messages to send. */
  prepare?(to: NodeId): void;
  /** Sends a snapshot, and resolves when the peer has installed it. */
  sendSnapshot(
    message: SnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
    signal: Cancellation,
  ): Promise<void>;
  detach(): void;
}

/** Sends messages between nodes, for all groups of a process. */
export interface Transport {
  /** Whether peers remind this node of its promises when it greets them. If not, it doesn't wait for that. */
  readonly reminds?: true;
  attach(groupId: number, handlers: TransportHandlers): TransportLink;
}
