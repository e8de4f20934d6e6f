import { idText, isLike, LongNumber, parseIds } from '../../../lib/index.ts';
import { wrongCredentials } from '../../../vault/index.ts';
import { isForAnybody, type JwtRole } from './roles.ts';

export type Claims = Readonly<Record<string, unknown>>;

/** A person as a role identifies them by their claims. */
export interface ClaimedIdentity {
  readonly name: string;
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
  if (isForAnybody(role) && listOf(claims['aud']).length > 0)
    throw wrongCredentials('The token is for an audience, and the role has no bound_audiences');
  if (!fitsAudience(role.boundAudiences, claims['aud']))
    throw wrongCredentials('The audience is not in bound_audiences of the role');
  for (const [name, wanted] of Object.entries(parsed(role.boundClaims)))
    if (!isBound(role, claimAt(claims, name), wanted))
      throw wrongCredentials(`The claim ${name} does not match bound_claims of the role`);
  const user = claimAt(claims, role.userClaim);
  const name = plain(user);
  if (name === undefined || name === '')
    throw wrongCredentials(`The token has no claim ${role.userClaim}, the user_claim of the role`);
  if (hasExternalGroups(role, claims))
    throw wrongCredentials(
      'The token does not list the groups, but only names an address for them',
    );
  const metadata = Object.entries(parsed(role.claimMappings)).flatMap(([claim, to]) => {
    const value = plain(claimAt(claims, claim));
    return value === undefined ? [] : [[to, value]];
  });
  return {
    name,
    ...(user instanceof LongNumber ? { misreadAs: String(Number(name)) } : {}),
    metadata: Object.fromEntries(metadata) as Record<string, string>,
    groups:
      role.groupsClaim === '' ? undefined : listOf(claimAt(claims, role.groupsClaim)).map(String),
  };
}

/**
 * Some issuers replace a long list of groups with the address where it can be queried (OpenID Connect Core 1.0, 5.6.2;
 * Entra from 200 groups on). A login without the groups would lose rights, but also escape policies that deny access.
 */
export function hasExternalGroups(
  { groupsClaim }: Pick<JwtRole, 'groupsClaim'>,
  claims: Claims,
): boolean {
  if (groupsClaim === '' || claimAt(claims, groupsClaim) !== undefined) return false;
  return own(claims['_claim_names'], groupsClaim) !== undefined || claims['hasgroups'] === true;
}

/** Whether the token's audience fits the role. An empty list is safe: the caller checks tokens that have one. */
function fitsAudience(wanted: readonly string[], input: unknown): boolean {
  return wanted.length === 0 || listOf(input).some((item) => wanted.includes(String(item)));
}

/** Parses JSON from a role, which was validated when the role was written. */
function parsed(text: string): Claims {
  return text === '' ? {} : (parseIds(text) as Claims);
}

function isBound(role: JwtRole, input: unknown, wanted: unknown): boolean {
  const isGlob = role.boundClaimsType === 'glob';
  const values = listOf(input).flatMap((item) => plain(item) ?? []);
  return listOf(wanted).some((pattern) =>
    values.some((value) => (isGlob ? isLike(String(pattern), value) : value === String(pattern))),
  );
}

/** Finds a claim by name, or by JSON pointer (RFC 6901) if the name begins with "/". */
function claimAt(claims: Claims, name: string): unknown {
  if (!name.startsWith('/')) return own(claims, name);
  // Some issuers use addresses as names of claims, and some names begin with "/" themselves.
  const direct = own(claims, name);
  if (direct !== undefined) return direct;
  const steps = name.slice(1).split('/');
  return steps.reduce<unknown>(
    (at, step) => own(at, step.replaceAll('~1', '/').replaceAll('~0', '~')),
    claims,
  );
}

function own(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, name)
    ? (value as Record<string, unknown>)[name]
    : undefined;
}

function listOf(value: unknown): readonly unknown[] {
  if (value === undefined || value === null) return [];
  return Array.isArray(value) ? value : [value];
}

function plain(value: unknown): string | undefined {
  return typeof value === 'boolean' ? String(value) : idText(value);
}
