export {
  AccountNames,
  formOfNames,
  type MoreForNames,
  type NamedFor,
  nameFunctions,
} from './account-names.ts';
export {
  afterChange,
  isRefusal,
  isUnchangedAfter,
  type Login,
  type LoginResponse,
  type PasswordServer,
  refusalOf,
  rotationContinues,
  serverRefused,
  serverUnreachable,
} from './account-server.ts';
export { Batcher } from './batcher.ts';
export {
  canaryFields,
  checkAddress,
  checkCanary,
  hasCanary,
} from './canary/canary-fields.ts';
export { isFirst } from './canary/first-consumers.ts';
export { type HealthGate, healthGate } from './canary/health-gate.ts';
export { judged, nextCheckMs, type Trial } from './canary/trial.ts';
export { type AccountUse, cloudKeyInRestore, TRY_MS } from './in-restore.ts';
export { issueAccountOperation, issuedAccountFields, nameTaken } from './issued-account.ts';
export {
  type KeyRotation,
  KeyRotator,
  type KeyServer,
  orphanedKeyWarnings,
  type RotatingKey,
  wakeOfKey,
} from './key-rotator.ts';
export { type IssuedKey, retryUntilKnown, waitForKey } from './new-key.ts';
export {
  afterField,
  type RotationStatus,
  requesterIn,
  requirePredecessorsRotated,
  rotationStatus,
  statusFields,
} from './order/describe-order.ts';
export { followerWarnings } from './order/follower-warnings.ts';
export { namedAfter, putAfter } from './order/named-rotations.ts';
export type { OrderedRotations } from './order/ordered-rotations.ts';
export { RotationOrder } from './order/rotation-order.ts';
export { whyUnchanged } from './order/why-unchanged.ts';
export {
  isSameLogin,
  loginVersion,
  ownLogin,
  sharedLogin,
  unlessOwnWorks,
  workingLogin,
} from './own-login.ts';
export {
  newLogins,
  PasswordRotator,
  type RotationOf,
  type RotationResult,
} from './password-rotator.ts';
export { requireGone, requireSettled } from './removal.ts';
export { type Accepted, errorIn, RestApi } from './rest-api.ts';
export { type RootLogin, rootRotation, type SharedLogin } from './root-rotation.ts';
export { firstAccount, passwordsOf, type RotatingAccount, wakeOf } from './rotating-account.ts';
export {
  beforeNewPlan,
  checkPlan,
  isPlanned,
  nextRotationMs,
  planFields,
  planOf,
  type RotationPlan,
} from './rotation-plan.ts';
export { ServerConnections } from './server-connections.ts';
export {
  type ManagedAccount,
  type MountAccess,
  storedAccount,
} from './static-roles/managed-account.ts';
export { passwordImporter } from './static-roles/password-importer.ts';
export { changeTimeFields } from './static-roles/read-login.ts';
export { staticRoleSupport } from './static-roles/static-role-support.ts';
export { StaticRoles } from './static-roles/static-roles.ts';
