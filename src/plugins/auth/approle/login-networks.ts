/** Outside `token_bound_cidrs`, 0.2.0 refused a login. 0.2.1 and Vault refuse only the use of the token. */

import { type EarlierReleases, encodeRecord, type RecordKind } from '../../../vault/index.ts';
import { type Role, roles, type SecretId, secretIds } from './records.ts';

export function bindsLogin(role: Role, earlier: EarlierReleases): boolean {
  return role.bindLoginToTokenCidrs ?? earlier.ofUnmarked === '0.2.0';
}

const SETTING = 'token_bound_cidrs';

export const unmarkedRoles: NonNullable<RecordKind['unmarked']> = {
  async affectedSetting({ storage, mount }, name, value) {
    const role = roles.decode(value);
    if (role.bindLoginToTokenCidrs !== undefined || !role.bindSecretId) return undefined;
    if (hasNetworks(role)) return SETTING;
    for await (const [secretId] of secretIds.walk({ storage, mount }, name))
      if (hasNetworks(secretId)) return SETTING;
    return undefined;
  },
  marked(value, earlier) {
    const role = roles.decode(value);
    return encodeRecord({ ...role, bindLoginToTokenCidrs: bindsLogin(role, earlier) });
  },
};

function hasNetworks({ tokenBoundCidrs = [] }: Role | SecretId): boolean {
  return tokenBoundCidrs.length > 0;
}
