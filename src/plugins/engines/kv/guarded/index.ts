// The way from a feature of this engine to its secrets. Each function passes the caller's `SecretGuard`, so it allows
// no more than a plain request would, and leaves a trace in the audit log. The import rules keep features from the
// stored records.
export { withPresentLinks } from '../links/write-linked.ts';
export { checkData, MAX_VERSIONS_MAX } from '../secret.ts';
export { boundToVersions, requireAsApproved } from './as-approved.ts';
export { listSecrets } from './list-secrets.ts';
export { moveOrCopyOne } from './move-copy-one.ts';
export type { MoveOrCopy, MoveOrCopyAction } from './move-copy-rights.ts';
export { isSecretThere, readSecret, versionToRestore } from './read-secret.ts';
export { undoVersions } from './undo-versions.ts';
export { type VisibleFields, visibleVersion } from './visible-version.ts';
export { refuseErasingHidden, writeSecret } from './write-secret.ts';
