/** All limits of the API. A request that exceeds one is refused and changes nothing. */
export interface ApiBounds {
  /** Maximum size of one gRPC message, in either direction. */
  readonly messageBytesMax: number;
  /** Maximum size of all incomplete request messages together. */
  readonly unfinishedBytesMax: number;
  /** Time limit of calls that set none, and the longest that a call may set. */
  readonly callMsDefault: number;
  readonly callMsMax: number;
  /** Maximum number of calls that run on the node at once. */
  readonly nodeInFlightMax: number;
  readonly connectionInFlightMax: number;
  /** Maximum rate of calls on the node. Bursts may use up to one second's allowance. */
  readonly nodeCallsPerSecond: number;
  readonly connectionCallsPerSecond: number;
  /** Maximum number of open pipelines, watches, health watches and snapshot transfers. */
  readonly openStreamsMax: number;
  readonly connectionOpenStreamsMax: number;
  /** Maximum number of streams that send changes to console pages, so that the rest remain for programs. */
  readonly followingPagesMax: number;
  /** Maximum number of HTTP/2 streams of any kind, on the node and on one connection. */
  readonly http2StreamsMax: number;
  readonly connectionStreamsMax: number;
  /** One address's share of the node's calls in flight, rate, open streams and unread answers. */
  readonly addressSharePercent: number;
  /** Idle time after which an open stream without a valid token ends. */
  readonly anonymousIdleMsMax: number;
  /** Maximum size of the responses that wait for their callers to read them. */
  readonly unreadBytesMax: number;
  readonly connectionUnreadBytesMax: number;
  readonly pipelineInFlightMax: number;
  /** A pipeline starts no more calls while its unread and expected responses exceed this size. */
  readonly pipelineUnreadBytes: number;
  readonly pipelineFrameItemsMax: number;
  /** A pipeline sends a frame of responses as soon as it reaches this size. */
  readonly pipelineAnswerBytes: number;
  readonly tokenBytesMax: number;
  readonly namespaceBytesMax: number;
  readonly correlationIdBytesMax: number;
}

export const defaultApiBounds: ApiBounds = {
  messageBytesMax: 4 * 1024 * 1024,
  unfinishedBytesMax: 512 * 1024 * 1024,
  callMsDefault: 30_000,
  callMsMax: 120_000,
  nodeInFlightMax: 8192,
  connectionInFlightMax: 2048,
  nodeCallsPerSecond: 100_000,
  connectionCallsPerSecond: 50_000,
  openStreamsMax: 16_384,
  connectionOpenStreamsMax: 1024,
  followingPagesMax: 2048,
  http2StreamsMax: 65_536,
  connectionStreamsMax: 2048,
  addressSharePercent: 75,
  anonymousIdleMsMax: 60_000,
  unreadBytesMax: 512 * 1024 * 1024,
  connectionUnreadBytesMax: 256 * 1024 * 1024,
  pipelineInFlightMax: 1024,
  pipelineUnreadBytes: 32 * 1024 * 1024,
  pipelineFrameItemsMax: 1024,
  pipelineAnswerBytes: 256 * 1024,
  // Tokens may be this long because signed ones can list their permissions (RFC 9396).
  tokenBytesMax: 16_384,
  namespaceBytesMax: 512,
  correlationIdBytesMax: 128,
};
