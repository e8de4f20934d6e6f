export type { Caller } from './caller.ts';
export type { DeletedItem } from './deleted-item.ts';
export {
  beginHold,
  endHold,
  heldFor,
  isPostponed,
  RESTORED_COPY,
  resumePostponed,
} from './hold.ts';
export type { KnownIdentity } from './known-identity.ts';
export { type LeaseRecord, mountedKind } from './lease-record.ts';
export {
  accessorOf,
  isAmongPaths,
  type MountRecord,
  mountRef,
  storedMounts,
} from './mount-record.ts';
export type { NamespaceRecord } from './namespace-record.ts';
export { relativePath, tenantOf, withDefaultProfile } from './namespace-record.ts';
export { NamespaceRecords } from './namespace-records.ts';
export { type PolicyRecord, storedPolicies } from './policy-record.ts';
export { systemArea } from './record-areas.ts';
export { SingleRecord } from './single-record.ts';
export {
  limitName,
  type TenantProfile,
} from './tenant-profile.ts';
export type { TokenRecord } from './token-record.ts';
