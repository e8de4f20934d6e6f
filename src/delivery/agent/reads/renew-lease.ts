import {
  requireResponse,
  type VaultHttp,
  type VaultHttpRequest,
} from '../../../client/vault-http/index.ts';
import { type Life, StrongroomError } from '../../../lib/index.ts';
import type { Lease } from './found.ts';
import { revisionIn } from './revision.ts';

/** Returns the lease in a response to this request, if there is one. */
export function leaseIn(
  body: unknown,
  { path, ...request }: Pick<Lease, 'token' | 'namespace'> & { readonly path: string },
): Lease | undefined {
  const {
    lease_id: id,
    lease_duration: seconds,
    renewable,
  } = (body ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof id !== 'string' || id === '') return undefined;
  const life = { ttlMs: Number(seconds ?? 0) * 1_000, isRenewable: renewable === true };
  return { id, ...life, ...request, prefix: namespacesBefore(id, path) };
}

/** An id begins with its mount, so whatever precedes that in the path is a namespace. Vault's ids name it after a dot. */
function namespacesBefore(id: string, path: string): string {
  const parts = id.split('/');
  if (parts.pop()?.includes('.') === true) return '';
  // An engine may name its leases differently from the end of the path.
  for (; parts.length > 0; parts.pop()) {
    const at = `/${path}/`.indexOf(`/${parts.join('/')}/`);
    if (at >= 0) return path.slice(0, at);
  }
  return '';
}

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
  { id, token, namespace, prefix = '', isRenewable }: Lease,
  limits: Pick<VaultHttpRequest, 'timeoutMs' | 'retriesMax'>,
): Promise<boolean> {
  const body = { lease_id: id };
  const response = await http.send({
    ...limits,
    method: 'PUT',
    path: `${prefix}sys/leases/lookup`,
    namespace,
    body,
    token,
  });
  if (response.status === 400 || response.status === 404) return false;
  const { data } = (requireResponse(response, 'Cannot look up a lease').body ?? {}) as {
    readonly data?: { readonly ttl?: number; readonly renewable?: boolean };
  };
  // Strongroom shows a lease as not renewable while it is being revoked.
  const isOurs = revisionIn(response) > 0;
  return data?.ttl !== 0 && !(isRenewable && data?.renewable === false && isOurs);
}

/** @returns the new lifetime. @throws StrongroomError */
export async function renewLease(
  http: VaultHttp,
  { id, ttlMs, token, namespace, prefix = '' }: Lease,
  limits: Pick<VaultHttpRequest, 'timeoutMs' | 'retriesMax'> = {},
): Promise<Life> {
  const response = await http.send({
    ...limits,
    method: 'PUT',
    path: `${prefix}sys/leases/renew`,
    namespace,
    body: { lease_id: id, increment: Math.round(ttlMs / 1_000) },
    token,
  });
  const { lease_duration: seconds, renewable } = requireResponse(response, 'Cannot renew a lease')
    .body as { readonly lease_duration?: number; readonly renewable?: boolean };
  return { ttlMs: Number(seconds ?? 0) * 1_000, isRenewable: renewable !== false };
}
