import { claimInside, subjectName } from '../../../formats/claims/index.ts';
import type { SignedClaims } from '../../contract/signed-token-verifier.ts';
import { wrongCredentials } from '../../plugin/logins/wrong-credentials.ts';
import { issuerKey, type OAuthProfile } from '../../records/oauth-profile.ts';

/** Limit on a name in a token. Aliases can't be longer. */
const NAME_CHARS_MAX = 1024;

/** The subject of a signed token, and the agent that acts for them, as the issuer names both. */
export interface ClaimedIdentity {
  readonly subject: string;
  readonly actor: string | undefined;
}

/** Applies a profile to the claims of a verified token. @throws StrongroomError `auth.wrong-credentials` */
export function claimedIdentity(profile: OAuthProfile, claims: SignedClaims): ClaimedIdentity {
  const { audiences, userClaim } = profile;
  const input = [claims['aud']].flat();
  if (!input.some((item) => audiences.includes(String(item))))
    throw wrongCredentials('The audience of the signed token is not one that the profile accepts');
  const subject = nameAt(claims, userClaim);
  if (subject === undefined)
    throw wrongCredentials(`The signed token has no claim ${userClaim}, the user_claim`);
  return { subject, actor: actorIn(profile, claims) };
}

/**
 * The current actor of a delegation (RFC 8693 4.1). Nested actors are only its history. A token with an actor that
 * can't be read is refused, because without one it would have the whole rights of its subject.
 */
function actorIn({ actorClaim, issuerId }: OAuthProfile, claims: SignedClaims): string | undefined {
  const { act } = claims;
  const actor = nameAt(claims, actorClaim);
  if (actor === undefined && act !== undefined)
    throw wrongCredentials(`The signed token has an actor, but no claim ${actorClaim}`);
  const issuer = claimInside(act, ['iss']) ?? issuerId;
  if (typeof issuer !== 'string' || issuerKey(issuer) !== issuerKey(issuerId))
    throw wrongCredentials('The actor of the signed token has another issuer');
  return actor;
}

/** A claim by its name, or inside others if the name has dots. */
function nameAt(claims: SignedClaims, name: string): string | undefined {
  const text = subjectName(claimInside(claims, [name]) ?? claimInside(claims, name.split('.')));
  return text !== undefined && text.length <= NAME_CHARS_MAX ? text : undefined;
}
