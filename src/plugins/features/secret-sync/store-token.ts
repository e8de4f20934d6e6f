import { hasCode, type Reach } from '../../../lib/index.ts';
import type { AccessToken } from '../../../outbound/egress/index.ts';
import { StoreFailure } from './store-requests.ts';

/**
 * Gets an access token of a cloud for its store.
 * @param issuer the address that issues it, which a tenant may have chosen; undefined for the node's own identity.
 * @throws StoreFailure
 */
export async function tokenOf(
  cloud: string,
  reach: Reach,
  issuer: string | undefined,
  request: () => Promise<AccessToken>,
): Promise<string> {
  try {
    // The request checks this, too, but reports only that the server is unreachable.
    if (issuer !== undefined) reach.to(new URL(issuer).hostname);
    return (await request()).token;
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 'EPERM')
      throw new StoreFailure(
        'refused',
        `This node may not contact the address of ${cloud}: allow it with rotation.allowAddresses in the node configuration`,
      );
    if (hasCode(error, 'account.server-unreachable'))
      throw new StoreFailure('unavailable', `Cannot get an access token: ${cloud} is unreachable`);
    if (hasCode(error, 'account.refused', 'request.invalid'))
      throw new StoreFailure('refused', `${cloud} did not issue a token for these credentials`);
    if ((error as { readonly code?: unknown }).code === 'EPERM_PROFILE')
      throw new StoreFailure('refused', (error as Error).message);
    if (hasCode(error, 'config.invalid', 'namespace.over-limit'))
      throw new StoreFailure('refused', error.message);
    throw error;
  }
}
