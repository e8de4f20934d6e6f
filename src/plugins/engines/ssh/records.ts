import { NamedRecords, storeOf } from '../../../vault/index.ts';
import { mountField, recordNames, roleField } from '../common-fields.ts';
import { listedRole, type Role, readableRole } from './role-fields.ts';

/** The numbers of the SSH engine's kinds of records. They are stored on disk, so never change them. */
export const kinds = {
  /** Roles, by name. */
  role: 1,
  /** Signing keys, by id. */
  issuer: 2,
  /** Settings of the mount, each under its name. */
  config: 3,
  /** One-time passwords, by their hashes. */
  password: 4,
} as const;

export const roles = new NamedRecords<Role>({
  type: 'ssh',
  what: 'Role',
  isCreatedByEither: true,
  path: '{mount}/roles/{role}',
  request: { mount: mountField, role: roleField },
  names: recordNames,
  store: storeOf(kinds.role),
  readableFields: readableRole,
  listed: listedRole,
  setting: { restrictions: ['issuerRef'] },
});
