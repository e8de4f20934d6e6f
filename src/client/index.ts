export type { Consistency, Notice } from '../lib/index.ts';
export { type ErrorCode, hasCode, StrongroomError } from '../lib/index.ts';
export type { KnownName, RequestOf, ResponseOf, UnaryName } from '../lib/wire/index.ts';
export {
  DeliveryReports,
  type DeliveryReportsOptions,
  type PassedOn,
} from './cache/delivery-reports.ts';
export { type Login, likelyLogin } from './cache/login-source.ts';
export type { SecretCopy } from './cache/read-secret.ts';
export { KeptLogin } from './cache/renewed-login.ts';
export {
  type CopyOptions,
  SecretCopies,
  type SecretCopiesOptions,
} from './cache/secret-cache.ts';
export type { SecretChange, SecretChangesOptions } from './cache/secret-change.ts';
export { type Following, type FollowOptions, SecretChanges } from './cache/secret-changes.ts';
export { connect, type StrongroomClient } from './client.ts';
export type { KvFacade, SecretRead } from './facade.ts';
export { failureOfCall } from './failures.ts';
export { type Lookup, systemLookup } from './names/host-names.ts';
export { sharedLookup, shareHostNames } from './names/resolver.ts';
export type { CallOptions, ClientOptions, ConnectOptions } from './options.ts';
export type { ClientLogin } from './own-identity/index.ts';
export { PipelinedCall } from './pipelined-call.ts';
export type { RestoreOptions, WatchBatch, WatchOptions, WatchRequest } from './streams.ts';
export { switchRegion } from './switch-region.ts';
