import { invalidRequest } from '../../../lib/index.ts';
import {
  asDuty,
  defineOperation,
  type MessageSpec,
  NEEDS_WRITE,
  type Operation,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import { serverUnreachable } from '../account-server.ts';
import { accountFor } from '../canary/password-trials.ts';
import { planFields } from '../rotation-plan.ts';
import { rotationId, rotationWithTrial } from './managed-account.ts';
import type { StaticRoleEngine } from './static-role-engine.ts';
import type { StaticRoleSettings } from './static-roles.ts';

/** The fields of a static role's login that say when the password changes. */
export const changeTimeFields = {
  ttlMs: { type: 'uint64', about: 'Time until the next rotation' },
  lastRotationAtMs: {
    type: 'uint64',
    httpName: 'last_vault_rotation',
    about: 'Time of the last rotation',
  },
  ...planFields,
} as const satisfies MessageSpec;

/** Returns the login of a static role. If a rotation is under way or was interrupted, it is completed first. */
export function readLogin<Settings extends StaticRoleSettings, Role extends Settings>(
  engine: StaticRoleEngine<Settings, Role>,
): Operation {
  const { roles, order, rotator } = engine;
  const { engine: type, request, folders } = roles.options;

  /** Reads the account as this consumer sees it, which depends on a canary trial. */
  function read(c: Pick<ReadContext, 'storage' | 'mount' | 'consumer' | 'nowMs'>, name: string) {
    const found = roles.find(c, name);
    if (found === undefined) throw invalidRequest(engine.unknownRole.read(name));
    const { role, key, account, trial } = found;
    const ref = { mount: c.mount, name: roles.spelled(name) };
    const dueAtMs = order.likelyAtMs(c.storage, ref, account, c.nowMs);
    return { role, key, account: accountFor({ ...account, dueAtMs }, trial, role, c.consumer) };
  }

  function response(name: string, { role, account }: ReturnType<typeof read>, nowMs: number) {
    if (account.login.password === '' && account.next !== undefined)
      throw serverUnreachable(
        `Cannot return the password of ${JSON.stringify(name)}`,
        'its first rotation has not finished yet',
      );
    return {
      ...engine.loginResponse(role, account, nowMs),
      ttlMs: Math.max(0, account.dueAtMs - nowMs),
      lastRotationAtMs: account.rotatedAtMs,
      rotationPeriodMs: role.rotationPeriodMs,
      rotationSchedule: role.rotationSchedule,
      rotationWindowMs: role.rotationWindowMs,
    };
  }

  return defineOperation({
    name: `${type}.staticLogin`,
    summary: 'Returns the credentials of a static role, and the time of its next rotation',
    pathTemplate: `{mount}/${folders.logins}/{name}`,
    local: { by: 'mount' },
    capability: 'read',
    engine: type,
    request,
    response: { revision, ...engine.loginFields, ...changeTimeFields },
    run: {
      kind: 'read',
      handle(c, { name }) {
        const found = read(c, name);
        const { next, login } = found.account;
        // During a rotation, the server may already have a password that readers don't get yet.
        const isUnaffected = engine.hasTwoAccounts?.(found.role) === true && login.password !== '';
        return next === undefined || isUnaffected ? response(name, found, c.nowMs) : NEEDS_WRITE;
      },
      async procedure(c, { name }) {
        const { mount, consumer, nowMs } = c;
        const reread = async () =>
          (await c.transact((storage) => read({ storage, mount, consumer, nowMs }, name))).result;
        const { key } = await reread();
        await rotator.settled(rotationId(mount, key));
        const found = await reread();
        if (found.account.next === undefined) return response(name, found, c.nowMs);
        const { result: managed } = await c.transact((storage) =>
          engine.account({ storage, mount, namespace: c.namespace.uuid }, key),
        );
        // If the server doesn't answer, the previous password stays in use.
        const rotation = managed && rotationWithTrial(roles.trials, managed, 'scheduled');
        if (rotation !== undefined) await rotator.rotateWhenDue(asDuty(c, mount), rotation);
        return response(name, await reread(), c.nowMs);
      },
    },
  });
}
