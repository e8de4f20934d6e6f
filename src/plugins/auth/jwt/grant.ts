import { type Claims } from '../../../formats/claims/index.ts';
import { parseIds } from '../../../lib/index.ts';
import {
  IMPORTED_LOGIN,
  type IssuedToken,
  lifeTimes,
  type ProofContext,
  type TokenGrant,
  wrongCredentials,
} from '../../../vault/index.ts';
import { grantOf } from '../token-settings.ts';
import { identityOf } from './claims.ts';
import { jwtConfig } from './config.ts';
import type { JwtRole, JwtRoles } from './roles.ts';

/** Limit for the claims of a login, because each token stores them. */
const CLAIMS_BYTES_MAX = 16 * 1024;

/** @throws StrongroomError `auth.wrong-credentials` if the role rejects the claims. */
export function grantTo(
  { mount }: Pick<ProofContext, 'mount'>,
  name: string,
  role: JwtRole,
  claims: Claims,
): TokenGrant {
  const { groups, ...person } = identityOf(role, claims);
  const subject = JSON.stringify(claims);
  if (Buffer.byteLength(subject) > CLAIMS_BYTES_MAX)
    throw wrongCredentials(`The claims are longer than ${CLAIMS_BYTES_MAX} bytes`);
  return {
    ...grantOf(role),
    meta: { ...person.metadata, role: name },
    displayName: `${mount.type}-${person.name}`,
    subject,
    alias: person,
    // Logins with several roles share an alias, so only the token has the role.
    aliasMetadata: { role: person.metadata['role'] ?? name },
    ...(groups === undefined ? {} : { groups }),
  };
}

/**
 * Checks the claims of the login against the current role. The issuer can't be asked for the person's current groups,
 * so a token with groups from its claims can't outlive the mount's maximum lifetime, even if it is periodic.
 */
export function renewal(roles: JwtRoles) {
  return (c: ProofContext, token: IssuedToken) => {
    const role = roles.forLogin(c, token.meta['role'] ?? '');
    if (role === undefined || jwtConfig.read(c) === undefined)
      throw wrongCredentials('The role was deleted');
    if (token.subject !== IMPORTED_LOGIN) {
      const person = identityOf(role, parseIds(token.subject || '{}') as Claims);
      // Logins store long numbers as strings, so one that is stored as a number was rounded.
      if (person.misreadAs !== undefined)
        throw wrongCredentials('The token has the entity of a rounded number: log in again');
    }
    const isOld = c.nowMs >= token.createdAtMs + lifeTimes(c.mount.tuning ?? {}).maxMs;
    if (isOld && role.groupsClaim !== '')
      throw wrongCredentials(
        'Its groups are older than the maximum token lifetime of the auth method',
      );
    return grantOf(role);
  };
}
