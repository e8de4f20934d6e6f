import {
  anyOrder,
  authResponse,
  changeOf,
  type MessageSpec,
  moreField,
  revision,
  sensitivePageFields,
} from '../../../vault/index.ts';
import { mountField, nameField } from '../names.ts';
import { readableTokenSettings, tokenSettings } from '../token-settings.ts';

const role = { ...nameField, about: 'The role name; case-insensitive' } as const;
const roleId = {
  type: 'string',
  max: 128,
  about: 'The role id, which identifies the role in a login',
} as const;
const secretId = {
  type: 'string',
  sensitive: true,
  max: 4096,
  about: 'The secret id, which proves that the program may log in',
} as const;
const accessor = {
  type: 'string',
  sensitive: true,
  max: 64,
  about: "The accessor of the secret id, which can't be used to log in",
} as const;
const uses = { type: 'uint32', about: 'Number of logins; 0: unlimited' } as const;
const networks = { type: { list: 'string' }, about: 'CIDR blocks such as 10.0.0.0/8' } as const;
const tokenNetworks = {
  type: { list: 'string' },
  about: 'Networks from which its tokens are accepted; none: those of the role',
} as const;
const inRole = { mount: mountField, role } as const satisfies MessageSpec;

export { authResponse };
export const change = { revision } as const satisfies MessageSpec;
export const roleRequest = inRole;

/** Settings of an AppRole role, except its id and the settings of its tokens. */
export const roleFields = {
  bindSecretId: { type: 'bool', about: 'Whether a login needs a secret id' },
  secretIdNumUses: uses,
  secretIdTtlMs: { type: 'uint64', about: 'TTL of secret ids; 0: unlimited' },
  secretIdBoundCidrs: { ...networks, about: 'Networks from which logins are accepted' },
  localSecretIds: { type: 'bool', about: 'Secret ids work only in this cluster; always true' },
} as const satisfies MessageSpec;
const { localSecretIds, ...ofSecretIds } = changeOf(roleFields);

const bindLoginToTokenCidrs = {
  type: 'bool',
  optional: true,
  httpUnset: 'left-out',
  about: 'Also refuses logins outside `token_bound_cidrs`, and not only the use of their tokens',
} as const;

export const roleChange = {
  ...ofSecretIds,
  boundCidrList: {
    ...ofSecretIds.secretIdBoundCidrs,
    olderNameFor: 'secretIdBoundCidrs',
    about: 'An older name for the same setting',
  },
  ...tokenSettings,
  roleId: { ...roleId, optional: true },
  localSecretIds,
  bindLoginToTokenCidrs,
} as const satisfies MessageSpec;
export const readableRole = {
  ...roleFields,
  ...readableTokenSettings,
  bindLoginToTokenCidrs,
} as const satisfies MessageSpec;

const field = {
  type: 'string',
  max: 64,
  about: 'Name of the setting, such as "secret-id-ttl"',
} as const;
export const roleFieldRequest = { ...inRole, field } as const satisfies MessageSpec;
export const putRoleFieldRequest = {
  ...inRole,
  ...roleChange,
  // It has no path of its own, so it has no effect here and needs no warning.
  bindLoginToTokenCidrs,
  field,
} as const satisfies MessageSpec;

/** The response for a single setting of a role, which contains only that setting. */
export const roleFieldResponse = {
  revision,
  bindSecretId: { ...roleFields.bindSecretId, optional: true },
  secretIdNumUses: { ...uses, optional: true },
  secretIdTtlMs: { ...roleFields.secretIdTtlMs, optional: true },
  secretIdBoundCidrs: networks,
  tokenPolicies: readableTokenSettings.tokenPolicies,
  tokenTtlMs: { ...readableTokenSettings.tokenTtlMs, optional: true },
  tokenMaxTtlMs: { ...readableTokenSettings.tokenMaxTtlMs, optional: true },
  tokenPeriodMs: { ...readableTokenSettings.tokenPeriodMs, optional: true },
  tokenNumUses: { ...readableTokenSettings.tokenNumUses, optional: true },
  tokenBoundCidrs: readableTokenSettings.tokenBoundCidrs,
  localSecretIds: localSecretIds,
} as const satisfies MessageSpec;

export const listResponse = {
  revision,
  keys: { type: { list: 'string' }, about: 'Sorted' },
  more: moreField,
} as const satisfies MessageSpec;

export const roleIdResponse = { revision, roleId } as const satisfies MessageSpec;
export const putRoleIdRequest = { ...inRole, roleId } as const satisfies MessageSpec;

export const createSecretIdRequest = {
  ...inRole,
  metadata: {
    type: 'string',
    max: 16_384,
    about:
      'Metadata of its tokens: a JSON object of strings, also in base 64, or pairs such as a=b,c=d',
  },
  cidrList: { ...networks, about: 'Networks from which its logins are accepted' },
  numUses: { ...uses, optional: true, about: 'Number of logins; absent: as set for the role' },
  ttlMs: { type: 'uint64', optional: true, about: 'TTL; absent: as set for the role' },
  tokenBoundCidrs: tokenNetworks,
} as const satisfies MessageSpec;
export const customSecretIdRequest = {
  ...createSecretIdRequest,
  secretId,
} as const satisfies MessageSpec;
export const secretIdResponse = {
  revision,
  secretId: { ...secretId, about: 'Shown only once' },
  secretIdAccessor: accessor,
  secretIdTtlMs: { type: 'uint64', about: 'TTL; 0: unlimited' },
  secretIdNumUses: uses,
} as const satisfies MessageSpec;

export const listSecretIdsRequest = {
  ...inRole,
  ...sensitivePageFields,
  anyOrder,
} as const satisfies MessageSpec;
export const listSecretIdsResponse = {
  ...listResponse,
  keys: { ...listResponse.keys, sensitive: true },
} as const satisfies MessageSpec;
export const bySecretIdRequest = { ...inRole, secretId } as const satisfies MessageSpec;
export const byAccessorRequest = {
  ...inRole,
  secretIdAccessor: accessor,
} as const satisfies MessageSpec;
export const lookupResponse = {
  revision,
  secretIdAccessor: accessor,
  secretIdTtlMs: { type: 'uint64', about: 'TTL; 0: unlimited' },
  secretIdNumUses: { ...uses, about: 'Remaining logins; 0: unlimited' },
  creationAtMs: { type: 'uint64', about: 'When it was created' },
  expirationAtMs: { type: 'uint64', about: 'When it expires; 0: never' },
  metadata: { type: 'map', about: 'Metadata of its tokens' },
  cidrList: networks,
  tokenBoundCidrs: tokenNetworks,
  lastUpdatedAtMs: { type: 'uint64', about: 'When it was created or last used' },
} as const satisfies MessageSpec;

export const tidyRequest = { mount: mountField } as const satisfies MessageSpec;

export const loginRequest = { mount: mountField, roleId, secretId } as const satisfies MessageSpec;
