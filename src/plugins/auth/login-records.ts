import {
  grantRule,
  type Label,
  mappingRule,
  NamedRecords,
  type ReadsMount,
  type RecordKind,
  storeOf,
  wrongCredentials,
} from '../../vault/index.ts';
import { mountField, nameField, roleNames } from './names.ts';
import { policiesOf } from './token-settings.ts';

type Options<Role extends object> = ConstructorParameters<typeof NamedRecords<Role>>[0];

/** Declares the roles of an auth method, by default at `auth/MOUNT/role/NAME`. */
export function loginRoles<Role extends object>(
  type: string,
  kind: number,
  options: Partial<Options<Role>> & Pick<Options<Role>, 'readableFields'>,
): NamedRecords<Role> {
  return new NamedRecords<Role>({
    type,
    what: 'Role',
    path: 'auth/{mount}/role/{name}',
    request: { mount: mountField, name: nameField },
    names: roleNames,
    store: storeOf(kind),
    ...options,
  });
}

/** The role of a login or renewal. @throws StrongroomError `auth.wrong-credentials` */
export function roleOf<Role extends object>(
  roles: NamedRecords<Role>,
  c: ReadsMount,
  name: string,
): Role {
  const role = roles.read(c, name);
  if (role === undefined) throw wrongCredentials('There is no such role');
  return role;
}

/** A kind of record that decides who can log in. */
export function configKind(
  number: number,
  label: Label = ['login configuration', 'config'],
): RecordKind {
  return { number, inRestore: { revocation: grantRule(label) }, exportedTo: 'all' };
}

/** A kind of record that also grants policies. */
export function grantKind(number: number, label: Label = ['role', 'role/{name}']): RecordKind {
  return { ...configKind(number, label), policiesOf };
}

/** A kind of record whose policies add up with those of others at a login. */
export function mappingKind(number: number, ...rule: Parameters<typeof mappingRule>): RecordKind {
  return { ...grantKind(number), inRestore: { revocation: mappingRule(...rule) } };
}
