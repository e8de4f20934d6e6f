import {
  type Claims,
  claimAt,
  claimText,
  claimValues,
  subjectName,
} from '../../../formats/claims/index.ts';
import { isLike, LongNumber, parseIds } from '../../../lib/index.ts';
import { wrongCredentials } from '../../../vault/index.ts';
import { isForAnybody, type JwtRole } from './roles.ts';

/** A person as a role identifies them by their claims. */
export interface ClaimedIdentity {
  readonly name: string;
  readonly isCaseSensitive?: boolean;
  /** The name after rounding, if it is a long number. */
  readonly misreadAs?: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly groups: readonly string[] | undefined;
}

/**
 * Applies a role to claims whose signature, time and issuer were verified.
 *
 * @throws StrongroomError `auth.wrong-credentials` if the role rejects them.
 */
export function identityOf(role: JwtRole, claims: Claims): ClaimedIdentity {
  if (!isForAnybody(role) && (typeof claims['sub'] !== 'string' || claims['sub'] === ''))
    throw wrongCredentials('The token names no subject');
  if (role.boundSubject !== '' && claims['sub'] !== role.boundSubject)
    throw wrongCredentials('The subject is not the bound_subject of the role');
  if (isForAnybody(role) && claimValues(claims['aud']).length > 0)
    throw wrongCredentials('The token is for an audience, and the role has no bound_audiences');
  if (!fitsAudience(role.boundAudiences, claims['aud']))
    throw wrongCredentials('The audience is not in bound_audiences of the role');
  for (const [name, wanted] of Object.entries(parsed(role.boundClaims)))
    if (!isBound(role, claimAt(claims, name), wanted))
      throw wrongCredentials(`The claim ${name} does not match bound_claims of the role`);
  const user = claimAt(claims, role.userClaim);
  const name = subjectName(user);
  if (name === undefined)
    throw wrongCredentials(
      `The token has no claim ${role.userClaim}, the user_claim of the role, or it is not an exact name`,
    );
  const metadata = Object.entries(parsed(role.claimMappings)).flatMap(([claim, to]) => {
    const value = claimText(claimAt(claims, claim));
    return value === undefined ? [] : [[to, value]];
  });
  return {
    name,
    // Case counts in a subject (RFC 7519 4.1.2), even if it looks like an email address.
    ...(/^\/?sub$/.test(role.userClaim) && name.includes('@') ? { isCaseSensitive: true } : {}),
    ...(user instanceof LongNumber ? { misreadAs: String(Number(name)) } : {}),
    metadata: Object.fromEntries(metadata) as Record<string, string>,
    groups: role.groupsClaim === '' ? undefined : groupsIn(claimAt(claims, role.groupsClaim)),
  };
}

/**
 * A login without its groups would escape policies that deny access. Issuers leave them out if the caller does not ask
 * for their scope, or if they are too many (OpenID Connect Core 1.0, 5.6.2; Entra from 200 groups on).
 */
function groupsIn(claim: unknown): readonly string[] {
  const names = claimValues(claim).map(claimText);
  if (claim !== undefined && claim !== null && names.every((name) => name !== undefined))
    return names;
  throw wrongCredentials(
    'The token does not list names in the groups_claim of the role: the issuer must send it, even if it is empty',
  );
}

/** Whether the token's audience fits the role. An empty list is safe: the caller checks tokens that have one. */
function fitsAudience(wanted: readonly string[], input: unknown): boolean {
  return wanted.length === 0 || claimValues(input).some((item) => wanted.includes(String(item)));
}

/** Parses JSON from a role, which was validated when the role was written. */
function parsed(text: string): Claims {
  return text === '' ? {} : (parseIds(text) as Claims);
}

function isBound(role: JwtRole, input: unknown, wanted: unknown): boolean {
  const isGlob = role.boundClaimsType === 'glob';
  const values = claimValues(input).flatMap((item) => claimText(item) ?? []);
  return claimValues(wanted).some((pattern) =>
    values.some((value) => (isGlob ? isLike(String(pattern), value) : value === String(pattern))),
  );
}
