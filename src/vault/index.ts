export { throwIfAborted } from '../lib/index.ts';
export type { RegionLink } from '../replication/regions/index.ts';
export { isRehearsal, REHEARSAL_RECORD } from './background-jobs/rehearsal.ts';
export { transactAlone } from './background-jobs/transact.ts';
export type { Consent, Custodians } from './consents/consents.ts';
export { admissionInWords, quotedNames } from './consents/words.ts';
export { type AuditRecord, type AuditSink, sinksThatCount } from './contract/audit-sink.ts';
export type {
  SignedClaims,
  SignedTokenVerifier,
} from './contract/signed-token-verifier.ts';
export type {
  Consistency,
  ResponseNotes,
  Vault,
  VaultRequest,
  VaultResponse,
} from './contract/vault.ts';
export type { UnconfirmedRegion, VaultBackend } from './contract/vault-backend.ts';
export {
  type ApprovableRequest,
  describeProgress,
  type Participant,
  participantFields,
  participantOf,
  type RequestState,
  stateOfRequest,
} from './core-operations/approvals/approvable-request.ts';
export { approvalSteps } from './core-operations/approvals/approval-steps.ts';
export {
  isAddressField,
  withSafeAddresses,
} from './core-operations/approvals/read-by-approvers.ts';
export {
  allSteps,
  nobodyListens,
  type Step,
  type StepEvent,
  type StepListener,
  StepNotifier,
} from './core-operations/approvals/step-events.ts';
export type { AuditControls } from './core-operations/audit-api/audit-controls.ts';
export { AUDIT_FILE_MODES } from './core-operations/audit-api/audit-messages.ts';
export type { AuditNames, HashedFolder } from './core-operations/audit-api/audit-names.ts';
export type { BackupControls } from './core-operations/cluster/backup-operations.ts';
export type { ClusterControls } from './core-operations/cluster/cluster-controls.ts';
export { JOIN_TOKEN_TTL_MS } from './core-operations/cluster/cluster-messages.ts';
export { bringsForeignRights } from './core-operations/cluster/cluster-operations.ts';
export type { ReplacedControls } from './core-operations/cluster/replaced-operations.ts';
export { awaitsCutOver } from './core-operations/import/awaits-cut-over.ts';
export type { Rehearse } from './core-operations/import/import-plugin.ts';
export { foldedLogin, forgetGuessed } from './core-operations/lockout/guessed-names.ts';
export { declaredPlugins, operationsOf } from './core-operations/own-plugins.ts';
export type { RecoveryControls } from './core-operations/recovery/recovery-operations.ts';
export { COMPROMISE_RECORD, type Compromise } from './core-operations/seal/compromise-record.ts';
export type { SealControls } from './core-operations/seal/seal-controls.ts';
export {
  defaultsFor,
  fileFields,
  fileName,
  fileNames,
  fileType,
  fileValue,
  HIDDEN,
  isSame,
  plainType,
  printable,
  withoutDefaults,
} from './core-operations/settings/file-values.ts';
export { listedSettings } from './core-operations/settings/listed-settings.ts';
export { fieldName, isEmpty, withoutHookPath } from './core-operations/settings/recorded-values.ts';
export { restoreRequest } from './core-operations/settings/restore-request.ts';
export { settingAt } from './core-operations/settings/setting-ref.ts';
export { createVault } from './create-vault.ts';
export { noteDeletion } from './deleted-items/deletion-notes.ts';
export type { Egress, OutsideOnly } from './egress/egress.ts';
export type { MountCompareOptions } from './going-back/compared-records.ts';
export { itemAt } from './going-back/declared-kinds.ts';
export { HeldBack } from './going-back/dependent-settings.ts';
export {
  type CarryTarget,
  type CompareOptions,
  type Difference,
} from './going-back/difference.ts';
export { Exceptions } from './going-back/exceptions.ts';
export { GoingBack } from './going-back/going-back.ts';
export { type KeptToken, keepToken } from './going-back/keep-token.ts';
export { releaseClusterHold } from './going-back/release-cluster.ts';
export { reopenedAccess, reportRemainder } from './going-back/remainder.ts';
export { RestoreReport, type Sight } from './going-back/restore-report.ts';
export { savedView } from './going-back/saved-keys.ts';
export { type StateMount, stateMounts } from './going-back/state-mounts.ts';
export type { SpendableRange, Survival } from './going-back/survival.ts';
export { retainDeletedItems } from './going-back/waiting-time.ts';
export { activePerson } from './identity/active-person.ts';
export { isSameRedirect } from './identity/redirect-address.ts';
export { isSameSecret } from './identity/same-secret.ts';
export { ALGORITHMS as SIGNING_ALGORITHMS, halfHash } from './identity/signing-algorithms.ts';
export {
  endOwnLease,
  holdLease,
  issueLease,
  leaseCreated,
  mountToRevoke,
  plannedEndMs,
} from './leases/issue-lease.ts';
export { leaseImporter } from './leases/lease-importer.ts';
export { endLeasesOf } from './leases/lease-store.ts';
export { leasesLeft } from './leases/left-leases.ts';
export { type RegisteredAccount, type SweptServer, sweepOperation } from './leases/sweep.ts';
export { managedKeyPlace } from './managed-keys/declared-keys.ts';
export type { HsmKeyPair, HsmKeys, NamedKeyPair } from './managed-keys/hsm-keys.ts';
export { managedKeyPlugin } from './managed-keys/key-operations.ts';
export { bindManagedKey, managedKeys, noHsms, notConfigured } from './managed-keys/managed-keys.ts';
export { isGrowing } from './mounts/convert-mount.ts';
export { mountAt, mountsOf, mountsWithDeleted } from './mounts/mount-at.ts';
export { systemMount } from './mounts/record-kinds.ts';
export { lifeTimes, lifeTimeWarnings } from './mounts/tuning.ts';
export { movedAway } from './namespaces/moved-namespaces.ts';
export { newPassword, warningsOfPolicy } from './password-policies/password-operations.ts';
export {
  IGNORED_PARAMETERS,
  REPLICATED_SECRET_IDS,
  UNTESTED_PASSWORD,
} from './plugin/advice.ts';
export type {
  DeclaredKey,
  DeclaredKeys,
  KeyScope,
  UnseenKeys,
} from './plugin/hooks/declared-keys.ts';
export { type Delivering, deliveriesAt, forgetDeliveries } from './plugin/hooks/delivering.ts';
export type { DutyContext } from './plugin/hooks/duty-context.ts';
export { asDuty, type EndedContext } from './plugin/hooks/duty-context.ts';
export type { Exported, ReadProtected } from './plugin/hooks/exported.ts';
export type { ImportContext, Importer } from './plugin/hooks/importer.ts';
export type { InForce } from './plugin/hooks/in-force.ts';
export type {
  DescribedSecret,
  Ending,
  Endings,
  Inventoried,
  SecretFacts,
} from './plugin/hooks/inventoried.ts';
export {
  type IssuedLease,
  type LeaseContext,
  type LeaseKind,
  leaseResponse,
} from './plugin/hooks/lease-kind.ts';
export {
  type Outlet,
  peopleOf,
  type RecordsDeliveries,
  resumeField,
  type SetUp,
  setUpAfter,
  UNKNOWN_PERSON,
} from './plugin/hooks/outlet.ts';
export type { PendingChange, PendingRequest } from './plugin/hooks/pending-change.ts';
export type { Recognised } from './plugin/hooks/recognised.ts';
export type {
  BackedUpSecret,
  CopiedRecord,
  RestoredSecrets,
  SecretContext,
  SecretPlan,
} from './plugin/hooks/restored-secrets.ts';
export type { Revocations } from './plugin/hooks/revocations.ts';
export type { Synced } from './plugin/hooks/synced.ts';
export { authResponse } from './plugin/logins/auth-response.ts';
export type { FactorContext, IssuedToken, ProofContext } from './plugin/logins/proof.ts';
export type { TokenGrant } from './plugin/logins/token-grant.ts';
export { failedCheck, withCheck, wrongCredentials } from './plugin/logins/wrong-credentials.ts';
export {
  anyOrder,
  longPageFields,
  moreField,
  pageFields,
  pageOf,
  revision,
  secretAsBody,
  sensitivePageFields,
} from './plugin/messages/common-fields.ts';
export {
  defaultHttpName,
  httpNames,
  isDuration,
  SWITCHED_OFF_MS,
} from './plugin/messages/http-names.ts';
export {
  absent,
  checkMessage,
  type MessageOf,
  message,
  nameOfMessage,
  type ResponseFields,
} from './plugin/messages/message.ts';
export { messageJson, messageOfJson, requestText } from './plugin/messages/message-json.ts';
export { pageOfItems } from './plugin/messages/page-of-items.ts';
export { absentPolicies, isAboutAbsentPolicy } from './plugin/operations/absent-policies.ts';
export { requireUnchanged } from './plugin/operations/as-approved.ts';
export type {
  CallContext,
  ProcedureContext,
  ReadContext,
  WriteContext,
} from './plugin/operations/contexts.ts';
export { defineOperation, type Operation } from './plugin/operations/define-operation.ts';
export { type GuardedAction, type Permit, permits } from './plugin/operations/guarded-action.ts';
export { type NeededRule, neededRule } from './plugin/operations/needed-rule.ts';
export type { FieldSpec, MessageSpec, OperationFace } from './plugin/operations/operation.ts';
export { NEEDS_WRITE } from './plugin/operations/operation-run.ts';
export { compileTemplate, templateParts, templatesOf } from './plugin/operations/path-template.ts';
export { PORT_MARK, type PortClient } from './plugin/operations/port-client.ts';
export { type RequesterContext, requesterOf } from './plugin/operations/requester.ts';
export type { PlainRequest, SecretGuard, SecretRef } from './plugin/operations/secret-guard.ts';
export { testedParameters } from './plugin/operations/tested-parameters.ts';
export type { Plugin, RecordKind, SecretEvent } from './plugin/plugin.ts';
export { pluginError } from './plugin/plugin-errors.ts';
export { type DroppingContext, mayDropDamaged } from './plugin/records/drop-damaged.ts';
export {
  type CarryContext,
  type Change,
  type Described,
  type InRestore,
  type Item,
  type KeyRule,
  type Meaning,
  type MirrorRule,
  type MountState,
  type PasswordRule,
  type RecordAddress,
  type RecordPair,
  type RestoreRule,
  rulesOf,
} from './plugin/records/in-restore.ts';
export {
  MountRecords,
  type ReadsMount,
  storeOf,
  type UsesMount,
  type WritesMount,
} from './plugin/records/mount-records.ts';
export { eachAlone } from './plugin/records/record-store.ts';
export {
  copyChange,
  decodePair,
  describeChange,
  describedAs,
  fingerprintsOf,
  firstName,
  grantRule,
  type Label,
  latestRule,
  mappingRule,
  namedKeyRule,
  namespaceOf,
  recordIn,
  spendableRule,
} from './plugin/records/restore-rules.ts';
export { settingItem } from './plugin/records/setting-rules.ts';
export {
  changedFields,
  changeOf,
  insideOf,
  requireChoice,
} from './plugin/settings/changed-fields.ts';
export { ClusterSetting } from './plugin/settings/cluster-setting.ts';
export { type Credentials, exposureOf } from './plugin/settings/credentials.ts';
export type { CommonField, Form } from './plugin/settings/form.ts';
export {
  authMountField,
  engineMountField,
  MountSetting,
  type MountSettingOptions,
} from './plugin/settings/mount-setting.ts';
export { NamedRecords } from './plugin/settings/named-records.ts';
export { withSpellings } from './plugin/settings/policy-spellings.ts';
export type { NameForm } from './plugin/settings/record-options.ts';
export type { Setting } from './plugin/settings/setting.ts';
export {
  steeringFields,
  weakeningFields,
  withResetFields,
} from './plugin/settings/setting-fields.ts';
export {
  credentialFields,
  defaultsOf,
  fieldsFor,
  identifyingFields,
  mountField,
  nameField,
  pathFields,
  removedKeys,
  requestOf,
  type SettingKind,
  settingKinds,
  updateOf,
  valuesOf,
  wrappedFields,
} from './plugin/settings/setting-kinds.ts';
export { isOutsideOnlyAfter } from './plugin/settings/tenant-guards.ts';
export { filledTemplate } from './policy/fill-templates.ts';
export { importedPolicy } from './policy/imported-policy.ts';
export {
  formatPolicy,
  type PolicyVerdict,
  parsePolicy,
  testPolicy,
  testsInPolicy,
} from './policy/index.ts';
export { amongMounts, deniesMoreThanInVault, type FindMount } from './policy/meant-denials.ts';
export type { Capability, PolicyRule } from './policy/policy-rule.ts';
export { lostRules, NOTHING_MOUNTED } from './policy-store/lost-rules.ts';
export { scopeOfMounts } from './policy-store/policy-scope.ts';
export { isOperator, templateFactsOf } from './records/caller.ts';
export {
  addDeletedItem,
  dropDeletedItem,
  waitingItem,
  waitingItems,
} from './records/deleted-item.ts';
export {
  areLoginsClosed,
  clusterHold,
  isClusterHeld,
  isRestoredCopy,
  RELEASE_CLUSTER,
  requireNotHeld,
  setClusterHold,
  setLoginsClosed,
} from './records/hold.ts';
export { mountedKind } from './records/lease-record.ts';
export type { ManagedKey } from './records/managed-key.ts';
export type { ManagedKeys } from './records/managed-keys.ts';
export type { MountRef } from './records/mount-record.ts';
export { type NamespaceRef, tenantOf } from './records/namespace-record.ts';
export type { TrustedIssuer } from './records/oauth-profile.ts';
export { isProtected } from './records/protection.ts';
export { decodeRecord, encodeRecord, ROOT_NAMESPACE, systemKind } from './records/record-areas.ts';
export { storedFolders } from './records/stored-folders.ts';
export { cappedTtlMs } from './records/tenant-profile.ts';
export type { TokenRecord } from './records/token-record.ts';
export { TOKEN_LIFE_MAX_MS } from './records/token-record.ts';
export type { TouchedSecret } from './request/audit-records/touched-secrets.ts';
export { withEnd } from './request/authorisation/authorise-stream.ts';
export { watchForNode } from './request/watches/node-watch.ts';
export { isForRetries } from './request/writes/receipts.ts';
export type { Restores } from './restores.ts';
export type { FullVault, RunningVault } from './running-vault.ts';
export {
  conditionOf,
  DAMAGED,
  hasIntactRecord,
  provesDamage,
  recordsIn,
  unlessDamaged,
  unlessProvedDamaged,
} from './storage/damaged.ts';
export {
  ALLOWED_FORMAT_RECORD,
  DATA_FORMAT,
  FEATURES,
  FROM_020_RECORD,
  formatIn,
  type MarkedFeature,
} from './storage/data-formats.ts';
export {
  type Census,
  isUnused,
  KEYRING_RECORD,
  type Listing,
  NEW_KEY_RECORD,
  type RecordArea,
  rewrapSweeper,
  type StorageTransaction,
  type StorageView,
} from './storage/index.ts';
export { folderSegments, isNameOfRoot, pathSegments } from './storage/paths.ts';
export type { Effect } from './storage/storage.ts';
export { type StorageAccess, storageAccess } from './storage/storage-access.ts';
export { openStorageView, type SoundView } from './storage/storage-view.ts';
export { SYSTEM_MOUNT } from './storage/system-record.ts';
export { TransactionRunner } from './storage/transaction-runner.ts';
export { UNREADABLE, unlessUnreadable } from './storage/unreadable.ts';
export { NEW_DATA } from './tenants/byte-rule.ts';
export { NEAR_SHARE } from './tenants/limit-events.ts';
export { permissionDenied, TOKEN_KEY_LOCATION } from './tokens/authenticator.ts';
export { checkNetworks, isWithin } from './tokens/bound-addresses.ts';
export { CallerRights } from './tokens/caller-rights.ts';
export { knownName } from './tokens/known-name.ts';
export { type LoginUser, leaveUserTokens, USER_KIND } from './tokens/login-users.ts';
export { withoutApproval } from './tokens/policy-refusal.ts';
export { scanBelow } from './tokens/scan-below.ts';
export { IMPORTED_LOGIN, importedToken, type TokenName } from './tokens/token-importer.ts';
export { takeUse } from './tokens/token-uses.ts';
export { noFeatures, type VaultCore, type VaultFeatures } from './vault-features.ts';
export type { VaultOptions } from './vault-options.ts';
