export { entityIdOfAlias, entityIdOfName, putEntity, readEntity } from './entities.ts';
export { readRules } from './factors/factor-records.ts';
export { readGroup } from './groups.ts';
export {
  type EntityRecord,
  identityArea,
  identityKind,
  isBlocked,
  TOKEN_MOUNT,
} from './identity-records.ts';
export { IdentitySource } from './identity-source.ts';
export { groupsAbove, identityOf } from './known-identity.ts';
export { foldedName } from './names.ts';
export type { OuterMember } from './outer-members.ts';
export { isRedirectAddress } from './redirect-address.ts';
export type { Algorithm } from './signing-algorithms.ts';
