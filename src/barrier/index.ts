export type { Barrier } from './barrier.ts';
export { createBarrier } from './create-barrier.ts';
export {
  addEpoch,
  addNamespaceKey,
  addWrappingKey,
  dropEpoch,
  dropOlderWrappingKeys,
  EPOCHS_MAX,
  Keyring,
  NAMESPACES_MAX,
  newKeyring,
  removeNamespaceKey,
  replaceLeakedKeys,
  URGENT_EPOCHS_MAX,
  withAuthenticationKey,
  withCustodians,
} from './keyring.ts';
export {
  hasAuthenticationKey,
  hasCustodians,
  openKeyring,
  sealKeyring,
} from './keyring-blob.ts';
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
export { OWN_KEYS, type OwnKey, type ReplacementStep } from './own-keys.ts';
export { restoredKeyring } from './restored-keyring.ts';
export { isSealWrapped, newMountId, type SealWrapKey } from './seal-wrapped.ts';
export { loadSodium } from './sodium.ts';
export { systemKey } from './system-key.ts';
