export type { Barrier } from './barrier.ts';
export { createBarrier } from './create-barrier.ts';
export {
  addEpoch,
  addNamespaceKey,
  addNamespaceKeys,
  addWrappingKey,
  dropEpoch,
  dropOlderWrappingKeys,
  EPOCHS_MAX,
  Keyring,
  NAMESPACES_MAX,
  newKeyring,
  removeNamespaceKey,
  withCustodians,
} from './keyring.ts';
export { hasCustodians, openKeyring, requiresSnapshotMac, sealKeyring } from './keyring-blob.ts';
export type { Location, Uuid } from './location.ts';
export {
  areaOfKey,
  endOfArea,
  firstFolderOf,
  folderOfKey,
  isInMount,
  kindOfKey,
  namespaceOfKey,
  ownerOfKey,
  SEALED_SPACE,
  sealedRange,
} from './location-key.ts';
export {
  adoptNamespaceKey,
  moveKeysToRecords,
  NAMESPACE_KEY_RECORDS,
  namespaceKeyRecord,
  newNamespaceKeyRecord,
  type ReadKeyRecord,
  rewrapNamespaceKeyRecord,
} from './namespace-key-record.ts';
export { isSealWrapped, newMountId, type SealWrapKey } from './seal-wrapped.ts';
export { loadSodium } from './sodium.ts';
export { systemKey } from './system-key.ts';
