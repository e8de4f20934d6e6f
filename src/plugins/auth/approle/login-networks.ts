/** Outside `token_bound_cidrs`, 0.2.0 refused a login. 0.2.1 and Vault refuse only the use of the token. */
import {
  decodeRecord,
  type EarlierReleases,
  encodeRecord,
  type RecordKind,
} from '../../../vault/index.ts';
import { kinds, type Role, type SecretId } from './records.ts';

export function bindsLogin(role: Role, earlier: EarlierReleases): boolean {
  return role.bindLoginToTokenCidrs ?? earlier.ofUnmarked === '0.2.0';
}

const SETTING = 'token_bound_cidrs';

export const unmarkedRoles: NonNullable<RecordKind['unmarked']> = {
  async affectedSetting({ storage, mount }, name, value) {
    const role = decodeRecord<Role>(value);
    if (role.bindLoginToTokenCidrs !== undefined || !role.bindSecretId) return undefined;
    if (hasNetworks(role)) return SETTING;
    for await (const secretId of storage.walk(mount.area(kinds.secretId), [name]))
      if (hasNetworks(decodeRecord<SecretId>(secretId.value))) return SETTING;
    return undefined;
  },
  marked(value, earlier) {
    const role = decodeRecord<Role>(value);
    return encodeRecord({ ...role, bindLoginToTokenCidrs: bindsLogin(role, earlier) });
  },
};

function hasNetworks({ tokenBoundCidrs = [] }: Role | SecretId): boolean {
  return tokenBoundCidrs.length > 0;
}
