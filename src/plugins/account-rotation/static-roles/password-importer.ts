import type { Importer } from '../../../vault/index.ts';
import { nextRotationMs, planOf } from '../rotation-plan.ts';
import type { StaticRoleSettings, StaticRoles } from './static-roles.ts';

/** Takes the current password of a static role from another vault. Its schedule goes on from the last rotation. */
export function passwordImporter<Role extends StaticRoleSettings>(
  roles: StaticRoles<Role>,
): Importer<{ readonly password: string; readonly rotatedAtMs: number }> {
  return {
    // Writing the role plans its next rotation, and the role may have been deleted and written again.
    isAlwaysStored: true,
    async put(c, name, { password, rotatedAtMs }) {
      const role = roles.require(c, name);
      const dueAtMs = await nextRotationMs(planOf(role), rotatedAtMs || c.nowMs, c.nowMs);
      const account = { login: { username: role.username, password }, rotatedAtMs, dueAtMs };
      // The leader finds a deadline that lies long in the past only in its next full search.
      roles.writeAccount(c, name, account, dueAtMs > c.nowMs ? dueAtMs : Math.min(dueAtMs, 1));
    },
    // The password is deleted with its role.
    remove() {},
  };
}
