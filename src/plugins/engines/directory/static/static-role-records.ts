import { accountKey } from '../../../../formats/ldap-names/index.ts';
import { type MessageOf, type MessageSpec } from '../../../../vault/index.ts';
import { canaryFields, planFields, StaticRoles } from '../../../account-rotation/index.ts';
import { mountField, recordNames } from '../../common-fields.ts';
import { roleField } from '../names.ts';
import type { OwnedAccount } from '../owners.ts';
import { kinds } from '../records.ts';

const staticFields = {
  username: { type: 'string', max: 256, about: 'The existing account' },
  dn: { type: 'string', max: 2048, about: 'Its distinguished name; "": search for the username' },
  ...planFields,
  ...canaryFields,
} as const satisfies MessageSpec;

export type StaticSettings = MessageOf<typeof staticFields>;

export interface StaticRole extends StaticSettings {
  /** The distinguished name that was found when the role was created; "" if it was not looked up. */
  readonly foundAt: string;
}

export const staticRoles = new StaticRoles<StaticRole>({
  engine: 'directory',
  folders: { roles: 'static-role', logins: 'static-cred' },
  kinds,
  request: { mount: mountField, name: roleField },
  names: recordNames,
  fields: staticFields,
  accountKey: (_, { username }) => accountKey(username),
});

export function entryOf({ username, dn, foundAt }: StaticRole): OwnedAccount {
  return { username, dn: dn || foundAt };
}
