import { equalBytes, invalidRequest, newUuid } from '../../../lib/index.ts';
import {
  changedFields,
  defineOperation,
  encodeRecord,
  type MessageOf,
  type Operation,
  REPLICATED_SECRET_IDS,
  type ReadContext,
  type WriteContext,
} from '../../../vault/index.ts';
import { checkNetworks } from '../bound-addresses.ts';
import { settingsFrom } from '../token-settings.ts';
import * as messages from './messages.ts';
import { kinds, ROLE, type Role, roles } from './records.ts';

const defaults = { bindSecretId: true };

/** Operations on roles, which define who can log in and what their tokens can do. */
export function roleOperations(): readonly Operation[] {
  return [
    roles.put({
      summary: 'Creates a role, or changes the given settings',
      requestFields: messages.roleChange,
      defaults,
      changed(c, request, before, name) {
        const roleId = request.roleId || (before?.roleId ?? newUuid(c.random));
        const role = changedRole(request, before && marked(c, before), roleId);
        indexRoleId(c, name, roleId, before);
        return role;
      },
      warnings: (_c, _role, _name, { localSecretIds }) =>
        localSecretIds === true ? [REPLICATED_SECRET_IDS] : [],
    }),
    ...roles.others({
      delete: 'Deletes a role with its secret ids; existing tokens stay valid',
      describe(role, c) {
        const {
          roleId: _,
          localSecretIds = false,
          bindLoginToTokenCidrs,
          ...rest
        } = marked(c, role);
        // Vault has no such setting, so programs that copy or compare roles see it only where somebody has set it.
        return { ...rest, localSecretIds, ...(bindLoginToTokenCidrs && { bindLoginToTokenCidrs }) };
      },
      dropped(c, name, { roleId }) {
        c.storage.delete(c.mount.area(kinds.roleId), [roleId]);
        dropSecretIds(c, name);
      },
      droppedDamaged: dropSecretIds,
    }),
    ...roleIds(),
  ];
}

export function dropSecretIds(
  { storage, mount }: Pick<WriteContext, 'storage' | 'mount'>,
  role: string,
): void {
  storage.delete(mount.area(kinds.importedKey), [role]);
  storage.deleteBelow(mount.area(kinds.secretId), [role]);
  storage.deleteBelow(mount.area(kinds.accessor), [role]);
}

/** Adds the meaning that a role takes from its mount, because restores and exports copy the role without the mount. */
export function marked({ mount }: Pick<ReadContext, 'mount'>, role: Role): Role {
  return { ...role, bindLoginToTokenCidrs: role.bindLoginToTokenCidrs ?? mount.hasRolesOf020 };
}

/** Applies a request to a role. Settings that the request lacks stay unchanged. */
export function changedRole(
  request: Partial<MessageOf<typeof messages.roleChange>>,
  before: Role | undefined,
  roleId: string,
): Role {
  const own = changedFields(messages.roleFields, request, before, defaults);
  if (before !== undefined && (before.localSecretIds ?? false) !== own.localSecretIds)
    throw invalidRequest('local_secret_ids can only be modified during role creation');
  const networks = checkNetworks(own.secretIdBoundCidrs);
  return requireBound({
    ...settingsFrom(request, before),
    ...own,
    secretIdBoundCidrs: networks,
    bindLoginToTokenCidrs:
      request.bindLoginToTokenCidrs ??
      (before === undefined ? false : before.bindLoginToTokenCidrs),
    roleId,
  });
}

/** @throws StrongroomError `request.invalid` */
export function requireBound(role: Role): Role {
  const networks = [...role.secretIdBoundCidrs, ...(role.tokenBoundCidrs ?? [])];
  if (role.bindSecretId || networks.length > 0) return role;
  throw invalidRequest(
    'at least one constraint should be enabled on the role: bind it to a secret id or to networks, or anybody who knows its role id can log in',
  );
}

/** Maps a role id to its role. No two roles can have the same id. @throws StrongroomError `request.invalid` */
function indexRoleId(
  { storage, mount }: WriteContext,
  name: string,
  roleId: string,
  before: Role | undefined,
): void {
  if (before?.roleId === roleId) return;
  const area = mount.area(kinds.roleId);
  if (roleId === '' || roleId !== roleId.trim() || /\p{Cc}/u.test(roleId))
    throw invalidRequest(
      'invalid role_id: a login could not send it, because it is empty, has a control character, or a space at an end',
    );
  const entry = encodeRecord({ name });
  // A damaged role leaves its entry behind, and its successor may take the same id.
  if (!equalBytes(storage.get(area, [roleId]) ?? entry, entry))
    throw invalidRequest('role_id already in use');
  if (before !== undefined) storage.delete(area, [before.roleId]);
  storage.put(area, [roleId], entry);
}

function roleIds(): readonly Operation[] {
  const shared = { pathTemplate: `${ROLE}/role-id`, auth: 'approle' } as const;
  return [
    defineOperation({
      ...shared,
      name: 'approle.getRoleId',
      summary: 'Returns the role id of a role',
      capability: 'read',
      request: messages.roleRequest,
      response: messages.roleIdResponse,
      run: {
        kind: 'read',
        handle: (c, { role }) => ({ roleId: roles.require(c, role).roleId }),
      },
    }),
    defineOperation({
      ...shared,
      name: 'approle.putRoleId',
      summary: 'Changes the id of a role; the old id becomes invalid',
      capability: 'update',
      request: messages.putRoleIdRequest,
      response: messages.change,
      run: {
        kind: 'write',
        handle(c, { role, roleId }) {
          const before = roles.require(c, role);
          indexRoleId(c, roles.spelled(role), roleId, before);
          roles.write(c, role, { ...marked(c, before), roleId });
          return {};
        },
      },
    }),
  ];
}
