export { entityIdOfAlias, entityIdOfName, putEntity, readEntity } from './entities.ts';
export { readRules } from './factors/factor-records.ts';
export { readGroup } from './groups.ts';
export { type EntityRecord, identityArea, identityKind, TOKEN_MOUNT } from './identity-records.ts';
export { IdentitySource } from './identity-source.ts';
export { foldedName } from './names.ts';
export { isRedirectAddress } from './redirect-address.ts';
export type { Algorithm } from './signing-algorithms.ts';
