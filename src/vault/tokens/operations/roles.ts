import { invalidRequest, StrongroomError } from '../../../lib/index.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { changedFields, changeOf } from '../../plugin/settings/changed-fields.ts';
import { TOKEN_LIFE_MAX_MS } from '../../records/token-record.ts';
import { checkName } from '../../storage/paths.ts';
import { checkNetworks } from '../bound-addresses.ts';
import { ROLE_DEFAULTS, roleFields, type TokenRole, tokenRoles } from '../token-role.ts';

const TYPES = ['service', 'batch', 'default-service', 'default-batch'];

const {
  tokenBoundCidrs,
  tokenExplicitMaxTtlMs,
  tokenPeriodMs,
  tokenNumUses,
  tokenNoDefaultPolicy,
  tokenType,
  ...others
} = changeOf(roleFields);
const olderName = <Name extends string>(name: Name) =>
  ({ olderNameFor: name, about: 'An older name for the same setting' }) as const;
const settingFields = {
  ...others,
  tokenBoundCidrs,
  boundCidrs: { ...tokenBoundCidrs, ...olderName('tokenBoundCidrs') },
  tokenExplicitMaxTtlMs,
  explicitMaxTtlMs: { ...tokenExplicitMaxTtlMs, ...olderName('tokenExplicitMaxTtlMs') },
  tokenPeriodMs,
  periodMs: { ...tokenPeriodMs, ...olderName('tokenPeriodMs') },
  tokenNumUses,
  tokenNoDefaultPolicy,
  tokenType,
} as const satisfies MessageSpec;

/** Operations on the roles that create tokens. */
export function roleOperations(): readonly Operation[] {
  return [
    tokenRoles.put({
      summary: 'Creates a role for tokens, or changes the given settings',
      requestFields: settingFields,
      changed: (_, request, before) => changedRole(request, before),
    }),
    ...tokenRoles.others({
      get: 'Shows a role for tokens',
      delete: 'Deletes a role; its tokens can no longer be renewed',
      describe: (role, _, name) => ({ name, ...role }),
    }),
  ];
}

function changedRole(
  request: MessageOf<typeof settingFields>,
  before: TokenRole | undefined,
): TokenRole {
  const named = {
    ...request,
    // Clients send "" if they don't want to set it.
    tokenType: request.tokenType || undefined,
  };
  const role = changedFields(roleFields, named, before, ROLE_DEFAULTS);
  checkNetworks(role.tokenBoundCidrs);
  if (role.pathSuffix !== '') checkName(role.pathSuffix, 'pathSuffix');
  if (role.tokenType !== 'default' && !TYPES.includes(role.tokenType))
    throw refused(`its token type must be one of ${TYPES.join(', ')}`);
  if (Math.max(role.tokenPeriodMs, role.tokenExplicitMaxTtlMs) > TOKEN_LIFE_MAX_MS)
    throw refused('the TTL of its tokens can be at most a hundred years');
  const limited = role.tokenPeriodMs + role.tokenExplicitMaxTtlMs + role.tokenNumUses > 0;
  if (role.tokenType === 'batch' && limited)
    throw refused('batch tokens cannot have a period, an explicit max TTL or a use limit');
  return {
    ...role,
    allowedPolicies: names(role.allowedPolicies),
    disallowedPolicies: names(role.disallowedPolicies),
    allowedPoliciesGlob: names(role.allowedPoliciesGlob),
    disallowedPoliciesGlob: names(role.disallowedPoliciesGlob),
    allowedEntityAliases: names(role.allowedEntityAliases),
  };
}

/** Sorts names and drops repeated ones, as Vault does, because tools compare what they read back. */
function names(input: readonly string[]): readonly string[] {
  const folded = new Set(input.map((name) => name.trim().toLowerCase()));
  return [...folded].filter((name) => name !== '').sort();
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot configure the role: ${why}`);
}
