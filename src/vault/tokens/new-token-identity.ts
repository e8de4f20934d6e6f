import { hasCode, invalidRequest, StrongroomError } from '../../lib/index.ts';
import { TOKEN_MOUNT } from '../identity/identity-records.ts';
import { entityOfLogin } from '../identity/login-entity.ts';
import type { WriteContext } from '../plugin/operations/contexts.ts';
import { ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import type { TokenRecord } from '../records/token-record.ts';
import { fitsAny, type TokenRole } from './token-role.ts';

/**
 * Finds the identity of a new token: that of its creator, unless a role allows another one. An unknown alias gets a new
 * entity.
 * @throws StrongroomError `request.invalid`
 */
export function identityOfNewToken(
  { caller, storage, namespace, random, nowMs }: WriteContext,
  role: TokenRole | undefined,
  alias: string,
  record: TokenRecord,
): { readonly record: TokenRecord; readonly identity: KnownIdentity | undefined } {
  if (alias === '') return { record, identity: caller.identity };
  if (role === undefined)
    throw refused("'entity_alias' is only allowed in combination with token role");
  if (caller.identity?.agent?.isAlwaysLimited === true)
    throw refused(
      "an AI agent with a ceiling cannot use 'entity_alias': the other entity has a different ceiling",
    );
  if (alias.trim() === '' || !fitsAny(role.allowedEntityAliases, alias))
    throw refused("invalid 'entity_alias' value: the role does not allow it");
  if (record.policies.includes(ROOT_POLICY_NAME))
    throw refused('a root token belongs to no person');
  const scope = { namespace: namespace.uuid, mount: TOKEN_MOUNT, random, nowMs };
  try {
    const identity = entityOfLogin(storage, scope, { name: alias }, undefined);
    return { record: { ...record, entityId: identity.id }, identity };
  } catch (error) {
    if (!hasCode(error, 'auth.wrong-credentials')) throw error;
    throw refused('its entity is disabled');
  }
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot create the token: ${why}`);
}
