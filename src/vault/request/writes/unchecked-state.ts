/**
 * Until a node has checked its state, that may contain a revoked token or a deleted role. Each commit then waits for a
 * witness (`docs/design/state-checks.md`). This file covers the lasting effects that need no commit.
 */
import type { VaultBackend } from '../../contract/vault-backend.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { AllowedRequest } from '../resolved-request.ts';

/** Has a witness confirm what allowed a request, if its commit would be too late. Await the result if there is one. */
export function confirmAuthority(
  { backend, storage }: RequestDeps,
  { operation, request, payload, mount, nowMs }: AllowedRequest,
): Promise<void> | undefined {
  const { run, effect, portClient } = operation;
  if (effect === 'read' || (run.kind === 'write' && portClient === undefined)) return undefined;
  if (portClient === undefined)
    return backend.confirmReads?.({ reads: [], writes: [] }, request.signal);
  const certificate = request.clientCertificates?.[0];
  if (!isUnchecked(backend) || mount === undefined || certificate === undefined) return undefined;
  // The rights of a port's client are in the engine's mount, where the node notes no reads.
  using reading = storage.transaction();
  portClient({ storage: reading, mount, nowMs, certificate }, payload);
  return backend.confirmReads?.(reading.toTransaction(), request.signal);
}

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
