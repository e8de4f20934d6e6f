import type { KeyPairType } from '../../../formats/key-pairs/index.ts';
import { invalidRequest, type Payload } from '../../../lib/index.ts';
import {
  changedFields,
  changeOf,
  defineOperation,
  longPageFields,
  type Operation,
  type ReadsMount,
  revision,
  steeringFields,
} from '../../../vault/index.ts';
import { recordNames, roleField } from '../common-fields.ts';
import { keyTypeOf, signingCa, TTL_MS_MAX } from './certificates.ts';
import { configDefaults } from './config-operations.ts';
import {
  CONFIG,
  configs,
  endings,
  find,
  kinds,
  type Role,
  requireRole,
  requireScope,
  roles,
} from './records.ts';
import { inScope, listing, listNames, SCOPE_PATH } from './scope-operations.ts';
import { capitalized, flagNameOf, servedNames } from './served-operations.ts';

export const ROLE_PATH = `${SCOPE_PATH}/role/{role}`;
export const inRole = { ...inScope, role: roleField } as const;

/** Vault's roles can also allow these, so their flags are stored. */
const UNSERVED = [
  'rekeyKeyPair',
  'sign',
  'signatureVerify',
  'mac',
  'macVerify',
  'rngRetrieve',
  'rngSeed',
];

const roleFlag = (about: string) => ({ type: 'bool', httpUnset: 'left-out', about }) as const;
const singleFlags = Object.fromEntries([
  ...servedNames
    .filter((name) => flagNameOf(name) === capitalized(name))
    .map(capitalized)
    .map((name) => [`operation${name}`, roleFlag(`Allows ${name}`)] as const),
  ...UNSERVED.map(capitalized).map(
    (name) =>
      [`operation${name}`, roleFlag('Only stored, because the operation is not served')] as const,
  ),
]);
const flagFields = {
  operationAll: roleFlag('Allows all operations'),
  operationNone: roleFlag('Allows no operation'),
  ...singleFlags,
} as const;
const replaceField = {
  replaceExisting: roleFlag('Import may replace objects'),
} as const;
const certificateFields = {
  ca: {
    type: 'string',
    max: 128,
    httpUnset: 'left-out',
    about: 'The generated CA that signs; empty: the default CA',
  },
  tlsClientKeyType: {
    type: 'string',
    max: 8,
    httpUnset: 'left-out',
    about: '"ec" or "rsa"; empty: as in the settings',
  },
  tlsClientKeyBits: {
    type: 'uint32',
    httpUnset: 'left-out',
    about: "The key's size; 0: as in the settings",
  },
  tlsClientTtlMs: {
    type: 'uint64',
    max: TTL_MS_MAX,
    httpUnset: 'left-out',
    about: "The certificate's TTL; 0: as in the settings",
  },
} as const;

export function roleOperations(): readonly Operation[] {
  const atRole = {
    engine: 'kmip',
    pathTemplate: ROLE_PATH,
    request: inRole,
    response: { revision },
  } as const;
  return [
    defineOperation({
      ...atRole,
      name: 'kmip.putRole',
      setting: {
        defaults: (role) => ({
          operationNone: !['operationAll', ...Object.keys(singleFlags)].some((name) => role[name]),
        }),
      },
      summary: 'Creates or changes a role, which decides what its clients may do',
      capability: 'create-or-update',
      exists: (storage, mount, { scope, role }) =>
        find(roles, { storage, mount }, scope, role) !== undefined,
      http: {
        fixed: {
          deactivated_object_operations: {
            is: [],
            or: [''],
            why: "a role's operations apply to objects in every state",
          },
        },
      },
      request: {
        ...inRole,
        ...changeOf(certificateFields),
        ...changeOf(flagFields),
        ...changeOf(replaceField),
      },
      run: {
        kind: 'write',
        handle(c, request) {
          requireScope(c, request.scope);
          const path = [request.scope, recordNames.check(request.role)];
          const before = roles.read(c, ...path);
          const operations = changedFlags(request, before?.operations ?? []);
          const mayImport = ['operationImport', 'operationAll'].some((name) =>
            operations.includes(name),
          );
          const role: Role = {
            ...changedFields(certificateFields, request, before),
            operations,
            ...(mayImport &&
              (request.replaceExisting ?? before?.mayReplace) && { mayReplace: true }),
          };
          certificateSettings(c, role);
          if (role.ca !== '') signingCa(c, role.ca);
          roles.write(c, path, role);
          return {};
        },
      },
    }),
    defineOperation({
      ...atRole,
      name: 'kmip.getRole',
      summary: 'Reads a role',
      capability: 'read',
      response: { revision, ...certificateFields, ...flagFields, ...replaceField },
      run: {
        kind: 'read',
        handle(c, { scope, role }) {
          const { operations, mayReplace = false, ...settings } = requireRole(c, scope, role);
          const flags = Object.fromEntries(operations.map((name) => [name, true]));
          return {
            ...settings,
            ...flags,
            operationNone: operations.length === 0,
            replaceExisting: mayReplace,
          };
        },
      },
    }),
    defineOperation({
      ...atRole,
      name: 'kmip.deleteRole',
      summary: 'Deletes a role, and revokes its credentials',
      capability: 'delete',
      request: { ...inRole, ...steeringFields },
      run: {
        kind: 'write',
        handle(c, { scope, role }) {
          if (find(roles, c, scope, role) === undefined) return {};
          roles.delete(c, scope, role);
          endings.write(c, [scope, role], { atMs: c.nowMs });
          c.storage.deleteBelow(c.mount.area(kinds.credential), [scope, role]);
          return {};
        },
      },
    }),
    defineOperation({
      ...listing,
      name: 'kmip.listRoles',
      summary: 'Lists the roles of a scope',
      pathTemplate: `${SCOPE_PATH}/role`,
      request: { ...inScope, ...longPageFields },
      run: {
        kind: 'read',
        handle: (c, request) => listNames(c, kinds.role, [request.scope], request),
      },
    }),
  ];
}

/** The key type and TTL of a role's certificates. @throws StrongroomError `request.invalid` */
export function certificateSettings(
  c: ReadsMount,
  role: Role,
): { readonly type: KeyPairType; readonly ttlMs: number } {
  const config = configs.read(c, CONFIG) ?? configDefaults;
  const type = role.tlsClientKeyType || config.defaultTlsClientKeyType;
  const inheritedBits =
    type === config.defaultTlsClientKeyType ? config.defaultTlsClientKeyBits : 0;
  return {
    type: keyTypeOf(type, role.tlsClientKeyBits || inheritedBits),
    ttlMs: role.tlsClientTtlMs || config.defaultTlsClientTtlMs,
  };
}

/** Merges flags, because Terraform sends only those that have changed. Setting single flags replaces `operationAll`. */
function changedFlags(request: Payload, before: readonly string[]): readonly string[] {
  const set = Object.keys(flagFields).filter((name) => request[name] === true);
  if (set.some((name) => !(name in singleFlags))) {
    if (set.length === 1) return set.filter((name) => name === 'operationAll');
    throw invalidRequest(
      'Invalid request: "operation_all" and "operation_none" cannot be combined with other operations',
    );
  }
  const singles = Object.keys(singleFlags);
  const remaining = singles.filter((name) => request[name] !== false);
  if (!before.includes('operationAll'))
    return remaining.filter((name) => set.includes(name) || before.includes(name));
  if (set.length > 0 || request['operationAll'] === false) return set;
  if (remaining.length === singles.length) return before;
  // Otherwise, taking away Get or Register would leave another operation that does the same.
  return remaining.filter(
    (name) =>
      name !== 'operationExport' &&
      (name !== 'operationImport' || remaining.includes('operationRegister')),
  );
}
