import { changedFields, NamedRecords, storeOf } from '../../../vault/index.ts';
import { mountField, recordNames, roleField } from '../common-fields.ts';
import { partsOf } from './names.ts';
import { listedRole, type Role, readableRole, roleFields } from './role-fields.ts';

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

const omittedByTerraform = [
  'defaultCriticalOptions',
  'allowedCriticalOptions',
  'allowedUserKeyLengths',
  'excludeCidrList',
];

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
  setting: {
    restrictions: ['issuerRef', 'ttlMs', 'maxTtlMs', ...omittedByTerraform],
    omittedByTerraform,
    lapsing(current, request) {
      const stored = changedFields(roleFields, current, undefined);
      const { maxTtlMs } = changedFields(roleFields, request, undefined);
      // A list that names a default option lets requests replace it.
      const isWidening = partsOf(stored.allowedCriticalOptions).some(
        (name) => name === '*' || name in stored.defaultCriticalOptions,
      );
      return [
        ...(isWidening ? ['allowedCriticalOptions'] : []),
        ...(maxTtlMs > 0 && stored.ttlMs > maxTtlMs ? ['ttlMs'] : []),
      ];
    },
  },
});
