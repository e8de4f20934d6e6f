import { invalidRequest } from '../../../lib/index.ts';
import { defineOperation, type Operation, pluginError } from '../../../vault/index.ts';
import * as messages from './messages.ts';
import { ROLE, type Role, roles } from './records.ts';
import { changedRole, marked, requireBound } from './roles.ts';

type RoleField = Exclude<keyof Role, 'roleId'> & keyof typeof messages.roleChange;

type RoleFieldRequest = Readonly<Record<'mount' | 'role' | 'field', string>>;

/** Two names of one setting, the older one last. */
const NETWORK_FIELDS = ['secret-id-bound-cidrs', 'bound-cidr-list'] as const;

/** The settings of a role that have their own path, by the last part of that path. */
const fields: ReadonlyMap<string, RoleField> = new Map([
  ['policies', 'tokenPolicies'],
  ['bind-secret-id', 'bindSecretId'],
  ['secret-id-num-uses', 'secretIdNumUses'],
  ['secret-id-ttl', 'secretIdTtlMs'],
  ...NETWORK_FIELDS.map((name) => [name, 'secretIdBoundCidrs'] as const),
  ['token-bound-cidrs', 'tokenBoundCidrs'],
  ['token-num-uses', 'tokenNumUses'],
  ['token-ttl', 'tokenTtlMs'],
  ['token-max-ttl', 'tokenMaxTtlMs'],
  ['local-secret-ids', 'localSecretIds'],
  ['period', 'tokenPeriodMs'],
]);

/** Each setting of a role has its own path, so a policy can allow access to a single setting. */
export function roleFieldOperations(): readonly Operation[] {
  const shared = {
    pathTemplate: `${ROLE}/{field}`,
    alsoAt: ({ mount, role, field }: RoleFieldRequest) =>
      fields.get(field) === 'secretIdBoundCidrs'
        ? NETWORK_FIELDS.map((one) => `auth/${mount}/role/${role.toLowerCase()}/${one}`)
        : [],
    auth: 'approle',
  } as const;
  /** The defaults of all settings. */
  const usual = changedRole({}, undefined, '');
  return [
    defineOperation({
      ...shared,
      name: 'approle.getRoleField',
      summary: 'Shows one setting of a role',
      capability: 'read',
      request: messages.roleFieldRequest,
      response: messages.roleFieldResponse,
      run: {
        kind: 'read',
        handle(c, request) {
          const field = fieldOf(request.field);
          return { [field]: roles.require(c, request.role)[field] ?? usual[field] };
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'approle.putRoleField',
      summary: 'Changes one setting of a role; other fields have no effect',
      capability: 'update',
      request: messages.putRoleFieldRequest,
      response: messages.change,
      run: {
        kind: 'write',
        handle(c, request) {
          const field = fieldOf(request.field);
          const before = marked(c, roles.require(c, request.role));
          if (request[field] === undefined) throw invalidRequest(`missing ${request.field}`);
          const change = { [field]: request[field] };
          roles.write(c, request.role, changedRole(change, before, before.roleId));
          return {};
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'approle.deleteRoleField',
      summary: 'Resets one setting of a role to its default',
      capability: 'delete',
      request: messages.roleFieldRequest,
      response: messages.change,
      run: {
        kind: 'write',
        handle(c, request) {
          const field = fieldOf(request.field);
          const role = { ...marked(c, roles.require(c, request.role)), [field]: usual[field] };
          roles.write(c, request.role, requireBound(role));
          return {};
        },
      },
    }),
  ];
}

/** @throws StrongroomError `approle.not-found` */
function fieldOf(name: string): RoleField {
  const found = fields.get(name);
  if (found !== undefined) return found;
  throw pluginError(
    'approle.not-found',
    'Cannot find the setting: roles have no setting of this name',
  );
}
