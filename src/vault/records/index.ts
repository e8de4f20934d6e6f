export type { Caller } from './caller.ts';
export type { KnownIdentity } from './known-identity.ts';
export { type LeaseRecord, mountedKind } from './lease-record.ts';
export {
  accessorOf,
  isAmongPaths,
  type MountRecord,
  mountRef,
} from './mount-record.ts';
export { relativePath } from './namespace-record.ts';
export type { PolicyRecord } from './policy-record.ts';
export { systemArea } from './record-areas.ts';
export { Setting } from './setting.ts';
export type { TokenRecord } from './token-record.ts';
