import { invalidRequest } from '../../../lib/index.ts';
import { issuerKey, type OAuthProfile } from '../../records/oauth-profile.ts';

/** Checks everything except the keys themselves. @throws StrongroomError `request.invalid` */
export function checkProfile(profile: OAuthProfile, before: OAuthProfile | undefined): void {
  const { issuerId, jwtType, uniqueIdClaim } = profile;
  if (issuerId === '') throw invalidRequest("'issuer_id' must be provided");
  if (before !== undefined && issuerKey(before.issuerId) !== issuerKey(issuerId))
    throw invalidRequest("'issuer_id' cannot be changed: delete the profile and create another");
  if (before !== undefined && before.uniqueIdClaim !== uniqueIdClaim)
    throw invalidRequest("'unique_id_claim' cannot be changed");
  if (jwtType !== 'access_token') throw invalidRequest("'jwt_type' can only be 'access_token'");
  checkKeySource(profile);
  if (profile.enabled && profile.audiences.length === 0)
    throw invalidRequest("'audiences' must be set: tokens for other services would be accepted");
}

function checkKeySource({ useJwks, jwksUri, publicKeys }: OAuthProfile): void {
  if (useJwks && jwksUri === '') throw invalidRequest("'jwks_uri' is required when use_jwks=true");
  if (useJwks && publicKeys.length > 0)
    throw invalidRequest("'public_keys' cannot be specified when use_jwks=true");
  if (!useJwks && jwksUri !== '')
    throw invalidRequest("'jwks_uri' cannot be specified when use_jwks=false");
  if (!useJwks && publicKeys.length === 0)
    throw invalidRequest("'public_keys' is required when use_jwks=false");
  if (new Set(publicKeys.map(({ keyId }) => keyId)).size < publicKeys.length)
    throw invalidRequest("two public keys have the same 'key_id'");
  if (publicKeys.some(({ keyId }) => keyId === ''))
    throw invalidRequest("a public key has no 'key_id'");
}
