import { invalidRequest } from '../../../lib/index.ts';
import {
  lifeTimeWarnings,
  type MessageOf,
  type MessageSpec,
  type Operation,
} from '../../../vault/index.ts';
import { lifetimeFields, recordNames } from '../common-fields.ts';
import { engineRoles, remainingLeases } from '../engine-roles.ts';
import { type CredentialFields, checkCredential, credentialFields } from './credential.ts';
import { kinds } from './records.ts';
import { statementsField } from './statement-fields.ts';
import { checkNames, placeholderWarnings } from './statements.ts';
import { requireFree } from './static-role-records.ts';
import { storeStatements } from './stored-statements.ts';

const fields = {
  dbName: { type: 'string', max: 128, about: 'The connection' },
  creationStatements: statementsField(
    'Statements that create a user; {{name}}, {{password}} and {{expiration}} are filled in',
  ),
  revocationStatements: statementsField('Statements that revoke the user; none: the default'),
  rollbackStatements: statementsField('Statements that roll back a failed creation'),
  renewStatements: statementsField('Statements that renew the user; none: the default'),
  defaultTtlMs: { type: 'uint64', about: 'Default TTL; 0: as set for the mount' },
  maxTtlMs: lifetimeFields.maxTtlMs,
  ...credentialFields,
} as const satisfies MessageSpec;

/** A role, with the ids of the statements that its leases need. */
export interface Role extends MessageOf<typeof fields>, CredentialFields {
  readonly revocationId: string;
  readonly renewalId: string;
}

export const roles = engineRoles<Role>('database', kinds.role, {
  names: recordNames,
  readableFields: fields,
  setting: { refersTo: { dbName: 'database.putConnection' } },
});

/** The operations for database roles. A write keeps the values of settings that it leaves out. */
export function roleOperations(): readonly Operation[] {
  return [
    roles.merge({
      summary: 'Creates or updates a role for dynamic credentials',
      fields,
      checked(wanted, { c, name }) {
        const role = checkCredential(wanted);
        if (role.dbName === '') throw invalidRequest('database name is required');
        checkNames([
          ...role.creationStatements,
          ...role.revocationStatements,
          ...role.rollbackStatements,
          ...role.renewStatements,
        ]);
        requireFree(c, 'role', name);
        return {
          ...role,
          revocationId: storeStatements(c, role.revocationStatements),
          renewalId: storeStatements(c, role.renewStatements),
        };
      },
      warnings: ({ mount }, role) => [
        ...lifeTimeWarnings(mount, role),
        ...placeholderWarnings('renew_statements', role.renewStatements),
        ...placeholderWarnings('revocation_statements', role.revocationStatements),
      ],
    }),
    ...roles.others({ deleteWarnings: remainingLeases }),
  ];
}
