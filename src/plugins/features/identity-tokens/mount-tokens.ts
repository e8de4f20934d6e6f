import { invalidRequest } from '../../../lib/index.ts';
import { namespaceId } from '../../../vault/core-operations/index.ts';
import type { ProcedureContext, ReadsMount } from '../../../vault/index.ts';
import type { StorageTransaction } from '../../../vault/storage/index.ts';
import { configuredAddress, issuerAt, signingKeys } from './issuer-records.ts';
import { DEFAULT_KEY, requireKey } from './key-operations.ts';
import { sign } from './signing-key.ts';

/** How an engine proves to a cloud which mount of which vault it is. */
export interface MountIdentity {
  readonly issuer: string;
  /** The token's subject, as in Vault: "plugin-identity:NAMESPACE:secret:ACCESSOR". */
  readonly subject: string;
}

/**
 * Prepares the tokens of an engine.
 * @throws StrongroomError `request.invalid` if the issuer has no address at which the cloud can fetch the public keys.
 */
export async function mountIdentity(
  storage: StorageTransaction,
  { namespace, mount, nowMs, random, signal }: ProcedureContext,
): Promise<MountIdentity> {
  const address = configuredAddress(storage, namespace.uuid);
  if (address === '')
    throw invalidRequest(
      'Set issuer in identity/oidc/config first: at this address, the cloud fetches the public keys of the vault',
    );
  await requireKey({ storage, namespace, nowMs, random, signal }, DEFAULT_KEY);
  const subject = `plugin-identity:${namespaceId(namespace)}:secret:${mount.accessor ?? ''}`;
  return { issuer: issuerAt(address, namespace), subject };
}

/** @returns signs a token with the present key. It can be called after the transaction. */
export function mountTokens({ storage, mount }: ReadsMount, { issuer, subject }: MountIdentity) {
  // All kinds of records of a mount are in its namespace.
  const key = signingKeys.read(storage, mount.area(0).namespace, [DEFAULT_KEY]);
  return async (audience: string, ttlMs: number, nowMs: number): Promise<string> => {
    if (key === undefined) throw invalidRequest('The vault has no key for identity tokens');
    const iat = Math.floor(nowMs / 1000);
    const exp = iat + Math.floor(Math.min(ttlMs, key.verificationTtlMs) / 1000);
    return await sign(key, { iss: issuer, sub: subject, aud: audience, iat, exp });
  };
}
