export { type Disk, nodeDisk } from './disk.ts';
export {
  acceptHello,
  helloMessage,
  Incarnations,
  type PeerCall,
  peerUri,
  refusalStatus,
  type SelfIdentity,
} from './hello.ts';
export { nextIncarnation } from './log/high-water.ts';
export { LAST_COPY_ADVICE } from './log/log-errors.ts';
export { type SalvagedLog, salvageLog } from './log/salvage-log.ts';
export { logBegins } from './log/segment-begins.ts';
export type { LogHold } from './log-retention.ts';
export { makeSoleVoter } from './make-sole-voter.ts';
export type { Proposed, RaftNode, RaftStatus } from './raft-node.ts';
export { RoundTrip } from './round-trip.ts';
export { startRaftNode } from './start-raft-node.ts';
export type { SnapshotSource, StateMachine } from './state-machine.ts';
export { ConnectionCredentials } from './transport/connection-credentials.ts';
export type { Exchange, ExchangeListener } from './transport/exchange.ts';
export { GrpcTransport } from './transport/grpc-transport.ts';
export { openPeerClient } from './transport/peer-client.ts';
export { PeerStream } from './transport/peer-stream.ts';
export type { SnapshotMessage, Transport, TransportHandlers } from './transport/transport.ts';
export { DEFAULT_TUNING, type RaftTuning } from './tuning.ts';
