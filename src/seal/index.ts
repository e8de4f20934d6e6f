export type { Agreed, Agreement } from './agreement.ts';
export { type Holder, requireHolders, sealBoxes } from './boxes.ts';
export { changedSlots } from './changed-slots.ts';
export { describePin, type MarkSecrets } from './cluster-pin-guard.ts';
export { type DescribedSlot, describeSeal } from './described-seal.ts';
export type { Envelope } from './envelope.ts';
export { openKms } from './kms/index.ts';
export { allowedOfMember, isLeadersOwn, proofOfRoot } from './member-writes.ts';
export { createSeal } from './node-seal.ts';
export { decodePinState, loginsInCopy, REJECTED_MAX } from './pin-record.ts';
export {
  boxesRecord,
  CEREMONIES_RECORD,
  decodeLayout,
  isProtected,
  LAYOUT_RECORD,
  MANUAL_RECORD,
  PIN_RECORDS,
  type SealRecords,
} from './records.ts';
export { RegionalPinGuard } from './regional-pin-guard.ts';
export { RetainedRoot } from './retained-root.ts';
export { checkRootProof, proveRoot, rootChallenge } from './root-proof.ts';
export type {
  AlongWithRoot,
  KeyringEpochs,
  PreparedShares,
  RootRotation,
  Seal,
  SealOptions,
  SealState,
  SealWrapState,
} from './seal.ts';
export { sealKeysOf } from './seal-keys.ts';
export { restoredSealWrap, SEAL_WRAP_RECORD, withKeptKeys } from './seal-wrap-record.ts';
export { shamirEnvelopes, shareSetsOf } from './shamir-slots.ts';
export { checkedShare } from './share-collector.ts';
export type { NewShares, ShareCounts } from './shares.ts';
export {
  checkShare,
  decodeShare,
  decodeShareSet,
  requireFitCounts,
  type ShareSet,
} from './shares.ts';
export type { DevSlotConfig, KmsSlotConfig, Pkcs11SlotConfig, SlotConfig } from './slot-config.ts';
export { type SealFacts, type SlotFacts, sealFactsOf } from './slot-facts.ts';
export { healthOf } from './slot-health.ts';
export type { SlotLogin } from './slots/slot-key.ts';
export { keyRecordsOfSeal } from './snapshot-trial.ts';
export { NOT_CONFIGURED } from './status.ts';
