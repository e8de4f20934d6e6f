import type { MessageSpec } from '../../../vault/index.ts';
import { describeOrder } from '../order/describe-order.ts';
import { followerWarnings } from '../order/follower-warnings.ts';
import { backgroundJobs } from './background-jobs.ts';
import { inventoryOf, passwordsInForce } from './inventory.ts';
import { deleteDependents, putRole } from './put-role.ts';
import { readLogin } from './read-login.ts';
import { rotateOperations } from './rotate-role.ts';
import type { StaticRoleEngine } from './static-role-engine.ts';
import type { StaticRoleSettings } from './static-roles.ts';
import { watchedLogins } from './watched-logins.ts';

/** Builds everything that an engine's plug-in needs for its static roles. */
export function staticRoleSupport<
  Settings extends StaticRoleSettings,
  Role extends Settings,
  LoginFields extends MessageSpec,
>(engine: StaticRoleEngine<Settings, Role, LoginFields>) {
  const { roles, order } = engine;
  const readAndDelete = roles.others({
    delete: engine.help.delete,
    describe: async (role, c, name) => ({
      ...Object.fromEntries(
        Object.entries(role).filter(([field]) => field in roles.options.fields),
      ),
      lastRotationAtMs: roles.find(c, name)?.account.rotatedAtMs ?? 0,
      ...(await describeOrder(order, c, { mount: c.mount, name })),
    }),
    deleteWarnings: async (c, name) => [
      ...(await followerWarnings(order, c, { mount: c.mount, name })),
      ...(engine.deleteWarnings?.(c, name) ?? []),
    ],
    dropped(c, name, role) {
      engine.beforeDelete?.(c, name, role);
      deleteDependents(engine, c, name, role);
    },
  });
  return {
    operations: [putRole(engine), ...readAndDelete, readLogin(engine), ...rotateOperations(engine)],
    jobs: backgroundJobs(engine),
    inventory: inventoryOf(roles, order),
    inForce: passwordsInForce(roles),
    watching: watchedLogins(roles),
  };
}
