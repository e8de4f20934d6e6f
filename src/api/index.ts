export {
  type ApiServer,
  type ApiServerOptions,
  createApiServer,
  type PortSettings,
} from './api-server.ts';
export { asFailure } from './calls/as-failure.ts';
export { type ApiBounds, defaultApiBounds } from './calls/bounds.ts';
export type { ForwardTo } from './calls/call-runner.ts';
export { takeNotes } from './calls/response-notes.ts';
export type { RestoreOptions, SnapshotControls } from './calls/snapshot-controls.ts';
export { type RestoreResult, restoreResult } from './calls/snapshot-controls.ts';
export type { StreamCaller } from './calls/stream-caller.ts';
export { UnfinishedMessages } from './calls/unfinished-messages.ts';
export { type ConnectionBounds, ConnectionGate } from './connection-gate.ts';
export {
  CHALLENGE_HEADER,
  openNodePipeline,
  type RequestingNode,
} from './grpc/node-pipeline.ts';
export {
  callOnBehalf,
  decodeResponse,
  type NodeCall,
  type RequestOnBehalf,
  requestOnBehalf,
} from './grpc/on-behalf.ts';
export { StreamingCall } from './grpc/streaming-call.ts';
export type { NodeFacts } from './http/vault-api/seal.ts';
export { Http2Connections } from './port/http2-connections.ts';
export { type AsideIdentity, PortIdentity, type ServerIdentity } from './port/port-identity.ts';
export { portlessHttp } from './portless-http.ts';
