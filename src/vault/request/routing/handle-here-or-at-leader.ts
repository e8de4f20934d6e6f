import { hasCode } from '../../../lib/index.ts';
import type { Vault, VaultRequest, VaultResponse } from '../../contract/vault.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';

/** Handles a request on this node, unless the caller wants the leader's response: always, or if this node is behind. */
export function handleHereOrAtLeader(
  request: VaultRequest,
  backend: Pick<VaultBackend, 'isLeader' | 'forward'>,
  here: Vault['handle'],
): Promise<VaultResponse> {
  const toLeader = request.consistency?.toLeader;
  // This function is not async, because that would cost each request a promise.
  if (toLeader === undefined || backend.isLeader()) return here(request);
  if (toLeader === 'always') return backend.forward(request);
  return here(request).catch((error: unknown) => {
    // This error is thrown before anything was read or written, so the request can be forwarded.
    if (!hasCode(error, 'replication.behind')) throw error;
    return backend.forward(request);
  });
}
