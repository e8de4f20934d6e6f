/**
 * Until a node has checked its state, that may contain a revoked token or a deleted role. Each commit then waits for a
 * cross-check (`docs/design/state-checks.md`). A node that doesn't lead has no cross-checks.
 */
import type { VaultBackend } from '../../contract/vault-backend.ts';
import type { RequestDeps } from '../request-deps.ts';

/** Whether a node that doesn't lead may issue something lasting, such as a batch token or a certificate. */
export function mayIssueHere({ backend, clock }: RequestDeps): boolean {
  // After a jump of the clock, an expired token may look valid.
  if (clock.undecidedJump?.() !== undefined) return false;
  // In an outage, the operator has accepted state that lacks a revocation.
  return !isUnchecked(backend) || backend.stateAge().inOutage;
}

/** A worker has no first check, because its copy comes from a checked snapshot. */
function isUnchecked(backend: VaultBackend): boolean {
  return backend.whenChecked !== undefined && backend.store.checkedAtMs === undefined;
}
