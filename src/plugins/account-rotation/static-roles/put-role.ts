import { invalidRequest, type Payload } from '../../../lib/index.ts';
import {
  asDuty,
  changedFields,
  changeOf,
  defineOperation,
  type MessageSpec,
  type MountRef,
  type Operation,
  requireNotHeld,
  revision,
  type WritesMount,
} from '../../../vault/index.ts';
import { isUnchangedAfter, rotationContinues } from '../account-server.ts';
import { checkCanary } from '../canary/canary-fields.ts';
import { afterField, requesterIn } from '../order/describe-order.ts';
import { putAfter } from '../order/named-rotations.ts';
import { firstAccount, wakeOf } from '../rotating-account.ts';
import { beforeNewPlan, checkPlan, isPlanned, nextRotationMs, planOf } from '../rotation-plan.ts';
import { passwordWarnings, warningsField } from './password-warnings.ts';
import type { StaticRoleEngine } from './static-role-engine.ts';
import type { StaticRoleSettings } from './static-roles.ts';

const password = {
  type: 'string',
  max: 4096,
  sensitive: true,
  isTyped: true,
  about: "Current password of the account, so that it needn't be rotated at once",
} as const;

/** Creates or changes a static role. The password of a new role is rotated before the request succeeds. */
export function putRole<Settings extends StaticRoleSettings, Role extends Settings>(
  engine: StaticRoleEngine<Settings, Role>,
): Operation {
  const { roles, order, rotator, skipImportRotation } = engine;
  const { request, fields, kinds } = roles.options;
  return defineOperation({
    ...roles.putFace({
      setting: {
        rotated: { fields: ['password'] },
        credentials: { fields: ['password'], boundTo: {} },
        transient: ['skipImportRotation'],
        rotatesNow: (values, current) =>
          current || values['password'] || values['skipImportRotation']
            ? undefined
            : "the account's password",
      },
      summary:
        'Creates or updates a static role, whose password the vault rotates now and on a schedule',
    }),
    request: {
      ...request,
      ...changeOf({ ...fields, ...afterField }),
      skipImportRotation,
      password,
    },
    response: { revision, warnings: warningsField },
    run: {
      kind: 'procedure',
      async handle(c, input) {
        const { mount } = c;
        const name = roles.spelled(input.name);
        const after = input.after?.items;
        const { result: change } = await c.transact((storage) => {
          const before = roles.read({ storage, mount }, name);
          const merged = mergedSettings<Settings>(fields, input, before);
          const isScheduled =
            isPlanned(merged) || (after ?? order.after(storage, { mount, name })).length > 0;
          const unchecked = { name, before, settings: merged };
          return {
            name,
            before,
            settings: engine.check({ storage, mount }, unchecked, isScheduled),
          };
        });
        await checkPlan(planOf(change.settings));
        checkCanary(change.settings, invalidRequest);
        const skipsRotation =
          change.before !== undefined || input.password !== '' || input.skipImportRotation;
        const { role, rotatesNow } = await engine.prepare(c, change, skipsRotation);
        const key = roles.options.accountKey(name, role);

        const { result: rotation } = await c.transact(async (storage) => {
          const at = { storage, mount, namespace: c.namespace.uuid };
          if (rotatesNow) requireNotHeld(storage, mount);
          engine.claim(at, name, role, change.before);
          roles.write(at, name, role);
          await putAfter(order, requesterIn(c, storage), { mount, name }, after);
          const account =
            roles.accounts.read(at, key) ?? firstAccount(role.username, input.password);
          const dueAtMs = await nextRotationMs(
            planOf(role),
            account.rotatedAtMs || c.nowMs,
            c.nowMs,
          );
          const planned = { ...account, dueAtMs };
          roles.accounts.write(at, [key], planned, wakeOf(planned));
          const hasNewPassword =
            rotatesNow || (change.before === undefined && input.password !== '');
          return hasNewPassword ? engine.account(at, key)?.rotation('requested') : undefined;
        });
        const warnings = engine.warnings?.(role) ?? [];
        if (rotation === undefined) return warnings.length === 0 ? {} : { warnings };
        if (!rotatesNow)
          return { warnings: [...warnings, ...(await passwordWarnings(c, rotation, undefined))] };

        try {
          await rotator.rotate(asDuty(c, mount), rotation);
        } catch (error) {
          // The server may have accepted the new password, so the role has to stay: it has the only copy.
          if (!isUnchangedAfter(error))
            throw rotationContinues(`Static role ${JSON.stringify(name)}`, error);
          await c.transact((storage) => {
            // The role stays if a concurrent request has created and rotated it successfully.
            if ((rotation.read(storage)?.rotatedAtMs ?? 0) > 0) return;
            deleteDependents(engine, { storage, mount }, name, role);
            storage.delete(mount.area(kinds.staticRole), [name]);
          });
          throw error;
        }
        const found = await engine.warningsAfterCreation?.(c, name, role);
        const refusals = await passwordWarnings(c, rotation, engine.refusalHint?.(role));
        return { warnings: [...refusals, ...(found ?? [])] };
      },
    },
  });
}

/** Merges a request into the stored settings. The cast is safe, because an engine's `fields` declare its `Settings`. */
function mergedSettings<Settings extends StaticRoleSettings>(
  fields: MessageSpec,
  request: Payload,
  before: StaticRoleSettings | undefined,
): Settings {
  const stored: object | undefined = beforeNewPlan(before, request);
  const merged: object = changedFields(fields, request, stored);
  return merged as Settings;
}

/** Deletes the records that belong to a static role, but not the role itself. */
export function deleteDependents<Settings extends StaticRoleSettings, Role extends Settings>(
  engine: StaticRoleEngine<Settings, Role>,
  at: WritesMount & { readonly mount: MountRef },
  name: string,
  role: Role,
): void {
  const { roles, order } = engine;
  const key = roles.options.accountKey(name, role);
  order.forget(at.storage, { mount: at.mount, name });
  roles.accounts.delete(at, key);
  roles.trials.delete(at, key);
  engine.release(at, role);
}
