import { invalidRequest } from '../../../lib/index.ts';
import {
  asDuty,
  defineOperation,
  type Operation,
  type ProcedureContext,
  pluginError,
  revision,
} from '../../../vault/index.ts';
import { endTrial, goBack, stopTrial } from '../canary/password-trials.ts';
import { requesterIn, requirePredecessorsRotated } from '../order/describe-order.ts';
import { rotationWithTrial, trialOf } from './managed-account.ts';
import { passwordWarnings, warningsField } from './password-warnings.ts';
import type { StaticRoleEngine } from './static-role-engine.ts';
import type { StaticRoleSettings } from './static-roles.ts';

/** The operations that rotate the password of a static role now, and that take back a password during its trial. */
export function rotateOperations<Settings extends StaticRoleSettings, Role extends Settings>(
  engine: StaticRoleEngine<Settings, Role>,
): readonly Operation[] {
  const { roles, order, rotator, help } = engine;
  const { engine: type, request } = roles.options;
  const face = { pathTemplate: '{mount}/rotate-role/{name}', engine: type, response: { revision } };
  const underWay = (why: string) => pluginError(`${type}.rotation-under-way`, why);

  async function requireRole(c: ProcedureContext, name: string) {
    const { result } = await c.transact((storage) => {
      const at = { storage, mount: c.mount, namespace: c.namespace.uuid };
      const role = roles.read(at, name);
      const managed = role && engine.account(at, roles.options.accountKey(name, role));
      const trial = managed && trialOf(roles.trials, managed);
      if (!role || !managed || !trial) throw invalidRequest(engine.unknownRole.rotate(name));
      return { role, managed, trial };
    });
    return result;
  }

  return [
    defineOperation({
      ...face,
      name: `${type}.rotateRole`,
      summary: help.rotate,
      capability: 'update',
      request: { ...request, endsFormer: { type: 'bool', about: help.endsFormer } },
      response: { revision, warnings: warningsField },
      run: {
        kind: 'procedure',
        async handle(c, { name, endsFormer: isLeaked }) {
          const { role, managed, trial } = await requireRole(c, name);
          const ref = { mount: c.mount, name: roles.spelled(name) };
          // A leaked password is rotated at once, regardless of the rotation order and of a trial.
          await c.transact(async (storage) => {
            if (!isLeaked && trial.account.read(storage)?.next === undefined)
              await requirePredecessorsRotated(order, requesterIn(c, storage), ref, underWay);
            if (trial.readTrial(storage) === undefined) return;
            if (!isLeaked)
              throw underWay(
                'Cannot rotate the password yet: a canary trial is running; wait for it to finish, or withdraw the new password',
              );
            endTrial(storage, trial, c.nowMs);
          });
          const rotation = isLeaked
            ? managed.rotation('leaked')
            : rotationWithTrial(roles.trials, managed, 'requested');
          await rotator.rotate(asDuty(c, c.mount), rotation);
          // The first rotation switched to the other account. The second one replaces the leaked password.
          if (isLeaked && engine.hasTwoAccounts?.(role))
            await rotator.rotate(asDuty(c, c.mount), rotation);
          return { warnings: await passwordWarnings(c, rotation, engine.refusalHint?.(role)) };
        },
      },
    }),
    defineOperation({
      ...face,
      name: `${type}.takeBackRole`,
      summary:
        'Withdraws a new password that only some consumers have: all consumers get the old one again',
      capability: 'delete',
      request,
      run: {
        kind: 'procedure',
        async handle(c, { name }) {
          const { trial } = await requireRole(c, name);
          await c.transact((storage) => {
            if (!stopTrial(storage, trial))
              throw underWay(
                'Cannot withdraw the new password: no canary trial is running; rotate the role to get another password',
              );
          });
          await goBack(asDuty(c, c.mount), trial, rotator);
          return {};
        },
      },
    }),
  ];
}
