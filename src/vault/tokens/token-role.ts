import { invalidRequest, StrongroomError } from '../../lib/index.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { type MessageOf, message } from '../plugin/messages/message.ts';
import type { MessageSpec } from '../plugin/operations/operation.ts';
import { eachAlone } from '../plugin/records/record-store.ts';
import { NamedRecords } from '../plugin/settings/named-records.ts';
import { systemArea, systemKind } from '../records/record-areas.ts';

const texts = (about: string) => ({ type: { list: 'string' }, about }) as const;
const flag = (about: string) => ({ type: 'bool', about }) as const;

export const roleFields = {
  allowedPolicies: texts('Allowed policies; none: those of the caller'),
  disallowedPolicies: texts('Forbidden policies'),
  allowedPoliciesGlob: texts('Patterns such as "app-*"'),
  disallowedPoliciesGlob: texts('Patterns such as "app-*"'),
  allowedEntityAliases: texts('Allowed entity aliases'),
  orphan: flag('Whether its tokens have no parent'),
  renewable: flag('Whether its tokens can be renewed'),
  pathSuffix: {
    type: 'string',
    max: 128,
    about: 'Suffix for the path of its tokens, by which you can revoke them',
  },
  tokenBoundCidrs: texts('Networks from which its tokens are accepted'),
  tokenExplicitMaxTtlMs: { type: 'uint64', about: 'Maximum TTL with renewals; 0: none' },
  tokenPeriodMs: { type: 'uint64', about: 'Time that each renewal adds; 0: not periodic' },
  tokenNumUses: { type: 'uint32', about: 'Number of uses of a token; 0: unlimited' },
  tokenNoDefaultPolicy: flag('Don\'t add the policy "default"'),
  tokenType: {
    type: 'string',
    max: 32,
    about: '"service", "batch", "default-service", "default-batch"',
  },
} as const satisfies MessageSpec;

/** The properties of a role's tokens. Everyone who may use the role can issue them, whatever their own rights. */
export type TokenRole = MessageOf<typeof roleFields>;

export const ROLE_DEFAULTS = { renewable: true, tokenType: 'default-service' };

export const tokenRoles = new NamedRecords<TokenRole, 'namespace'>({
  type: 'token',
  what: 'Role',
  path: 'auth/token/roles/{role}',
  isCreatedByEither: true,
  setting: { defaults: ROLE_DEFAULTS },
  request: {
    role: {
      type: 'string',
      max: 128,
      about: 'The role; case-insensitive',
      folded: (name) => name.toLowerCase(),
    },
  },
  store: eachAlone(({ namespace }) => systemArea(namespace.uuid, systemKind.tokenRole)),
  readableFields: message(
    'TokenGetRoleResponse',
    { revision, name: { type: 'string', about: 'The role' }, ...roleFields },
    // Tools also read these fields by their older names, even if they aren't set.
    ({ tokenExplicitMaxTtlMs, tokenPeriodMs }) => ({
      explicit_max_ttl: Number(tokenExplicitMaxTtlMs) / 1000,
      period: Number(tokenPeriodMs) / 1000,
    }),
  ),
  notFound: 'token.role-not-found',
});

/** The policies of a role's token, if the role limits them. @throws StrongroomError `request.invalid` */
export function policiesByRole(
  role: TokenRole,
  requested: readonly string[],
  own: readonly string[],
  noDefaultPolicy: boolean,
): readonly string[] | undefined {
  const isAllowing = role.allowedPolicies.length + role.allowedPoliciesGlob.length > 0;
  const isDenying = role.disallowedPolicies.length + role.disallowedPoliciesGlob.length > 0;
  if (!isAllowing && !isDenying) return undefined;
  const isDenied = (name: string) =>
    role.disallowedPolicies.includes(name) || fitsAny(role.disallowedPoliciesGlob, name);
  const hasDefault = !noDefaultPolicy && !role.tokenNoDefaultPolicy && !isDenied('default');
  const withDefault = hasDefault ? ['default'] : [];
  const wanted = requested.length > 0 ? requested : isAllowing ? role.allowedPolicies : own;
  const isValid = (name: string) =>
    !isAllowing ||
    role.allowedPolicies.includes(name) ||
    (hasDefault && name === 'default') ||
    fitsAny(role.allowedPoliciesGlob, name);
  const unfit = requested.find((name) => !isValid(name));
  if (unfit !== undefined)
    throw refused(
      `token policies must be subset of the role's allowed policies: "${unfit}" is not`,
    );
  const denied = wanted.find(isDenied);
  if (denied !== undefined) throw refused(`token policy "${denied}" is disallowed by this role`);
  const granted = new Set([...wanted, ...withDefault]);
  if (noDefaultPolicy) granted.delete('default');
  return [...granted].sort();
}

/** Matches patterns such as "app-*". Only the "*" has a special meaning. */
export function fitsAny(globs: readonly string[], name: string): boolean {
  return globs.some((glob) => {
    const [first = '', ...rest] = glob.split('*');
    const last = rest.pop();
    if (last === undefined) return glob === name;
    if (!name.startsWith(first) || name.length < first.length + last.length) return false;
    let from = first.length;
    for (const part of rest) {
      const at = name.indexOf(part, from);
      if (at < 0) return false;
      from = at + part.length;
    }
    return name.length - last.length >= from && name.endsWith(last);
  });
}

/** The type of a token, from the setting of its role or auth method and from the request. */
export function typeBy(setting: string, requested: string): 'service' | 'batch' {
  if (setting === 'service' || setting === 'batch') return setting;
  if (requested === 'service' || requested === 'batch') return requested;
  return setting === 'default-batch' ? 'batch' : 'service';
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot create the token: ${why}`);
}
