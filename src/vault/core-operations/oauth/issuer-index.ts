import { invalidRequest } from '../../../lib/index.ts';
import { identityArea, identityKind } from '../../identity/identity-records.ts';
import { issuerPath } from '../../identity/oauth-profiles.ts';
import type { WriteContext } from '../../plugin/operations/contexts.ts';
import type { OAuthProfile } from '../../records/oauth-profile.ts';
import { decodeRecord, encodeRecord } from '../../records/record-areas.ts';

type Scope = Pick<WriteContext, 'storage' | 'namespace'>;

/** Makes a profile findable by its issuer. @throws StrongroomError `request.invalid` if the issuer has another one */
export function putIssuer(
  { storage, namespace }: Scope,
  { issuerId, profileName }: OAuthProfile,
): void {
  const area = identityArea(namespace.uuid, identityKind.oauthIssuer);
  const path = issuerPath(issuerId);
  const bytes = storage.get(area, path);
  const holder = bytes && decodeRecord<{ readonly name: string }>(bytes).name;
  if (holder !== undefined && holder !== profileName)
    throw invalidRequest(`the profile "${holder}" already has this issuer_id`);
  storage.put(area, path, encodeRecord({ name: profileName }));
}

export function dropIssuer({ storage, namespace }: Scope, { issuerId }: OAuthProfile): void {
  storage.delete(identityArea(namespace.uuid, identityKind.oauthIssuer), issuerPath(issuerId));
}
