/** What programs get from the package. `index.ts` adds what only other folders of this project need. */
export type { Consistency, Notice } from '../lib/index.ts';
export { type ErrorCode, hasCode, StrongroomError } from '../lib/index.ts';
export type { KnownName, RequestOf, ResponseOf, UnaryName } from '../lib/wire/index.ts';
export {
  DeliveryReports,
  type DeliveryReportsOptions,
  type PassedOn,
} from './cache/delivery-reports.ts';
export type { Login } from './cache/login-source.ts';
export type { SecretCopy } from './cache/read-secret.ts';
export type { CopyOptions, SecretCopies, SecretCopiesOptions } from './cache/secret-cache.ts';
export type { SecretChange, SecretChangesOptions } from './cache/secret-change.ts';
export { type Following, type FollowOptions, SecretChanges } from './cache/secret-changes.ts';
export { connect, type StrongroomClient } from './client.ts';
export type { KvFacade, SecretRead } from './facade.ts';
export type { CallOptions, ClientOptions, ConnectOptions } from './options.ts';
export type { ClientLogin } from './own-identity/index.ts';
export type { RestoreOptions, WatchBatch, WatchOptions, WatchRequest } from './streams.ts';
