import { jsonObjectIn, StrongroomError } from '../../../lib/index.ts';
import {
  type MessageOf,
  type MessageSpec,
  NamedRecords,
  type Operation,
  type ProofContext,
  SWITCHED_OFF_MS,
  storeOf,
  wrongCredentials,
} from '../../../vault/index.ts';
import { mountField, nameField, roleNames } from '../names.ts';
import {
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';
import { kinds } from './config.ts';

const LEEWAY_MS_MAX = 10 * 60_000;

const text = (about: string) => ({ type: 'string', max: 1024, about }) as const;
const texts = (about: string) => ({ type: { list: 'string' }, about }) as const;
const json = (about: string) => ({ type: 'string', isJson: true, max: 65_536, about }) as const;
const leeway = (about: string) =>
  ({ type: 'uint64', max: LEEWAY_MS_MAX, httpOff: SWITCHED_OFF_MS, about }) as const;
const fields = {
  roleType: text('"jwt" for programs that bring a token, "oidc" for users with a browser'),
  userClaim: text("The claim with the user's name"),
  userClaimJsonPointer: {
    type: 'bool',
    about: 'No effect, because a name that begins with "/" is always a JSON pointer',
  },
  boundSubject: text('The only accepted subject; "": any'),
  boundClaims: json('JSON: the required value of each claim, or a list of accepted values'),
  claimMappings: json("JSON: claims that are copied to the token's metadata, with the new names"),
  boundClaimsType: text('"string", or "glob" for patterns with "*"'),
  groupsClaim: text('The claim with the groups'),
  maxAgeMs: { type: 'uint64', about: 'Maximum time since the last login at the provider' },
  clockSkewLeewayMs: leeway('Allowed difference between clocks; 0: a minute; 1: none'),
  expirationLeewayMs: leeway('How long a token is accepted after it has expired'),
  notBeforeLeewayMs: leeway('How long a token is accepted before it becomes valid'),
  boundAudiences: texts('Accepted audiences'),
  allowedRedirectUris: texts('Allowed redirect URIs; loopback addresses match with any port'),
  oidcScopes: texts('Requested scopes besides "openid"'),
} as const satisfies MessageSpec;

export type JwtRole = TokenSettings & MessageOf<typeof fields>;

/** The accepted clock difference, by default a minute. */
export function skewOf({ clockSkewLeewayMs }: Pick<JwtRole, 'clockSkewLeewayMs'>): number {
  return clockSkewLeewayMs || 60_000;
}

/** Vault's settings that are accepted only for compatibility, because tools write, read back and compare them. */
const fixed = {
  verbose_oidc_logging: { is: false, why: 'claims are never written to a log' },
  callback_mode: {
    is: 'client',
    why: 'the browser comes back to the program that sent it',
  },
  oidc_disable_confirmation: { is: false, why: 'it applies only to another callback_mode' },
  oauth2_metadata: { is: [], why: "the issuer's tokens are not passed on" },
  token_policies_template_claims: {
    is: false,
    why: 'policies are assigned to groups, not by claims: see groups_claim',
  },
};

/** Roles, which define the accepted tokens and what their holders can do. */
export class JwtRoles extends NamedRecords<JwtRole> {
  /** Whether roles without bound audiences are accepted. */
  readonly #isLenient: boolean;

  constructor(type: string, isLenient: boolean) {
    super({
      type,
      what: 'Role',
      path: 'auth/{mount}/role/{name}',
      request: { mount: mountField, name: nameField },
      names: roleNames,
      store: storeOf(kinds.role),
      readableFields: { ...fields, ...readableTokenSettings },
      http: { fixed },
    });
    this.#isLenient = isLenient;
  }

  /** The role for a login. @throws StrongroomError `auth.wrong-credentials` if this node does not accept the role. */
  forLogin(c: ProofContext, name: string): JwtRole | undefined {
    const role = this.read(c, name);
    // The role may have been accepted by another node, or by this one with another configuration.
    if (role !== undefined && isForAnybody(role) && !this.#isLenient)
      throw wrongCredentials(
        'bound_audiences of the role is empty: that requires the profile vault-compat',
      );
    return role;
  }

  operations(): readonly Operation[] {
    const put = this.merge({
      summary: 'Creates a role, or changes the given settings',
      fields,
      moreFields: tokenSettings,
      defaults: { roleType: 'oidc', boundClaimsType: 'string' },
      checked: (own, { request, before }) => {
        const role = { ...settingsFrom(request, before), ...own };
        check(role, this.#isLenient);
        return role;
      },
      warnings({ log, mount }, stored, role) {
        if (!isForAnybody(stored)) return [];
        log.warn({ mount: mount.path, role }, FOR_ANYBODY);
        return [FOR_ANYBODY];
      },
    });
    return [put, ...this.others()];
  }
}

const FOR_ANYBODY =
  'bound_audiences is empty: only tokens without an audience can log in, whichever service they were issued for';

/** Whether the role accepts tokens that are for no particular audience. Only lenient nodes accept such a role. */
export function isForAnybody({
  roleType,
  boundAudiences,
}: Pick<JwtRole, 'roleType' | 'boundAudiences'>): boolean {
  return roleType === 'jwt' && boundAudiences.length === 0;
}

/** @throws StrongroomError `request.invalid` for a role that would let the wrong people in. */
function check(role: JwtRole, isLenient: boolean): void {
  if (!['jwt', 'oidc'].includes(role.roleType))
    throw refused('invalid \'role_type\': it must be "jwt" or "oidc"');
  if (role.userClaim === '') throw refused('a user claim must be defined on the role');
  if (!['string', 'glob'].includes(role.boundClaimsType))
    throw refused('invalid \'bound_claims_type\': it must be "string" or "glob"');
  // An audience is required, or somebody could log in with a token for another service (RFC 8725 3.9).
  if (isForAnybody(role) && !isLenient)
    throw refused("'bound_audiences' must be set: tokens for other services would be accepted");
  if (role.roleType === 'oidc' && role.allowedRedirectUris.length === 0)
    throw refused("'allowed_redirect_uris' must be set if 'role_type' is 'oidc' or unspecified.");
  const names = Object.values(jsonObjectIn(role.claimMappings || '{}') ?? { no: 0 });
  if (!names.every((name) => typeof name === 'string'))
    throw refused("'claim_mappings' must be an object of strings");
  // Two claims must not map to one name, because policies may depend on which of them is used.
  if (new Set(names).size < names.length)
    throw refused("'claim_mappings' has multiple claims mapped to the same name");
  if (!areBounds(role))
    throw refused("'bound_claims' must be an object of strings, or of non-empty lists of strings");
}

function areBounds({ boundClaims }: JwtRole): boolean {
  return Object.values(jsonObjectIn(boundClaims || '{}') ?? { no: [] }).every((value) => {
    const values: readonly unknown[] = Array.isArray(value) ? value : [value];
    const isPlain = (one: unknown) => ['string', 'number', 'boolean'].includes(typeof one);
    return values.length > 0 && values.every(isPlain);
  });
}

function refused(why: string): StrongroomError {
  return new StrongroomError('request.invalid', why);
}
