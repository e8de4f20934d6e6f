import { invalidRequest } from '../../../lib/index.ts';
import {
  type MessageOf,
  type MessageSpec,
  MountRecords,
  type ReadsMount,
} from '../../../vault/index.ts';
import { canaryFields, planFields, StaticRoles } from '../../account-rotation/index.ts';
import { mountField, recordNames, roleField } from '../common-fields.ts';
import { credentialFields } from './credential.ts';
import { kinds } from './records.ts';
import { statementsField } from './statement-fields.ts';

const staticFields = {
  dbName: { type: 'string', max: 128, about: 'The connection' },
  username: { type: 'string', max: 512, about: 'The existing account' },
  otherUsername: {
    type: 'string',
    max: 512,
    httpUnset: 'left-out',
    about:
      'A second account with the same permissions. The two alternate, so that each password works until the rotation after the next one',
  },
  ...planFields,
  ...canaryFields,
  canaryCa: {
    type: 'string',
    max: 64 * 1024,
    about: 'CA certificate for canary_url in PEM; "": the system\'s CAs',
  },
  rotationStatements: statementsField('Statements that rotate the password; none: the default'),
  ...credentialFields,
} as const satisfies MessageSpec;

export type StaticRole = MessageOf<typeof staticFields>;

export const staticRoles = new StaticRoles<StaticRole>({
  refersTo: { dbName: 'database.putConnection' },
  engine: 'database',
  folders: { roles: 'static-roles', logins: 'static-creds' },
  kinds,
  request: { mount: mountField, name: roleField },
  names: recordNames,
  fields: staticFields,
  accountKey: (name) => name,
});

/** The static role of each account, because only one role may change a password. */
export const owners = new MountRecords<{ readonly role: string }>(kinds.accountOwner);

const dynamicRoles = new MountRecords(kinds.role);

/**
 * Rejects a name that a role of the other kind already has, because policies and people refer to a role by its name
 * alone.
 * @throws StrongroomError `request.invalid`
 */
export function requireFree(c: ReadsMount, kind: 'role' | 'static role', name: string): void {
  const other =
    kind === 'role'
      ? staticRoles.read(c, name) !== undefined
      : dynamicRoles.read(c, name) !== undefined;
  if (other) throw invalidRequest('Role and Static Role names must be unique');
}
