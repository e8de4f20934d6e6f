import {
  requireResponse,
  type VaultHttp,
  type VaultHttpRequest,
} from '../../../client/vault-http/index.ts';
import { type Life, StrongroomError } from '../../../lib/index.ts';
import type { Lease } from './found.ts';

/**
 * Whether the vault still has a lease and the token that it belongs to. `sys/leases/lookup` is in the default policy.
 * If the token lacks this right, only the token itself is checked.
 *
 * @throws StrongroomError if the vault is unavailable
 */
export async function isLeaseAlive(
  http: VaultHttp,
  lease: Lease,
  limits: Pick<VaultHttpRequest, 'timeoutMs' | 'retriesMax'>,
): Promise<boolean> {
  try {
    return await hasLease(http, lease, limits);
  } catch (error) {
    if (!(error instanceof StrongroomError) || error.details['status'] === undefined) throw error;
    if (error.details['status'] !== 403) return true;
  }
  const { token } = lease;
  const self = { ...limits, method: 'GET', path: 'auth/token/lookup-self', token } as const;
  return (await http.send(self)).status !== 403;
}

/** Whether the vault still has a lease. @throws StrongroomError if it is unavailable, or refuses the token. */
export async function hasLease(
  http: VaultHttp,
  { id, token }: Lease,
  limits: Pick<VaultHttpRequest, 'timeoutMs' | 'retriesMax'>,
): Promise<boolean> {
  const body = { lease_id: id };
  const response = await http.send({
    ...limits,
    method: 'PUT',
    path: 'sys/leases/lookup',
    body,
    token,
  });
  if (response.status === 400 || response.status === 404) return false;
  const { data } = (requireResponse(response, 'Cannot look up a lease').body ?? {}) as {
    readonly data?: { readonly ttl?: number };
  };
  return data?.ttl !== 0;
}

/** @returns the new lifetime. @throws StrongroomError */
export async function renewLease(
  http: VaultHttp,
  { id, ttlMs, token }: Lease,
  limits: Pick<VaultHttpRequest, 'timeoutMs' | 'retriesMax'> = {},
): Promise<Life> {
  const response = await http.send({
    ...limits,
    method: 'PUT',
    path: 'sys/leases/renew',
    body: { lease_id: id, increment: Math.round(ttlMs / 1_000) },
    token,
  });
  const { lease_duration: seconds, renewable } = requireResponse(response, 'Cannot renew a lease')
    .body as { readonly lease_duration?: number; readonly renewable?: boolean };
  return { ttlMs: Number(seconds ?? 0) * 1_000, isRenewable: renewable !== false };
}
