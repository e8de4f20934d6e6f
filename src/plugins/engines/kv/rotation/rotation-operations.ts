import { StrongroomError, utf8Bytes } from '../../../../lib/index.ts';
import {
  asDuty,
  changedFields,
  changeOf,
  defineOperation,
  folderSegments,
  type MountRef,
  message,
  moreField,
  newPassword,
  type Operation,
  type ProcedureContext,
  pageOf,
  type ReadsMount,
  resumeField,
  revision,
  type StorageView,
  setUpAfter,
  steeringFields,
  type WriteContext,
} from '../../../../vault/index.ts';
import {
  beforeNewPlan,
  followerWarnings,
  hasCanary,
  namedAfter,
  putAfter,
  requesterIn,
  requirePredecessorsRotated,
  rotationStatus,
} from '../../../account-rotation/index.ts';
import { warningsField } from '../../common-fields.ts';
import { resolveContent } from '../links/read-linked.ts';
import { refreshLinking } from '../links/refresh.ts';
import { requireUnlinked } from '../links/write-linked.ts';
import * as messages from '../messages.ts';
import { kinds, readConfig, Secret, secretNotFound, settingsInForce } from '../secret.ts';
import { writeVersion } from '../write-version.ts';
import { dataNow, markChanging, publish } from './changing-secret.ts';
import { KEY_PREFIX } from './http-hook.ts';
import { forgetRotation } from './move-rotation.ts';
import { rotateNow, takeBack } from './rotate-secret.ts';
import type { RotationDeps } from './rotation-context.ts';
import {
  checkKey,
  checkSettings,
  plannedAfter,
  refused,
  rotationFields,
} from './rotation-fields.ts';
import { firstOf, type RotationState, rotations, states, valuesOf } from './rotation-records.ts';
import { describeState, stateFields } from './rotation-state.ts';
import { defaultPasswordPolicy } from './secret-account.ts';

const location = messages.pathRequest;
const ROTATION = '{mount}/rotation/{path}';
/** The path that runs a rotation. It is separate, so that a policy can allow this without changes of settings. */
const ROTATE = '{mount}/rotate/{path}';
const KEY_BYTES = 32;

const never: RotationState = {
  login: { username: '', password: '' },
  rotatedAtMs: 0,
  dueAtMs: 0,
};

export function rotationOperations(deps: RotationDeps): readonly Operation[] {
  return [
    putRotation(deps),
    getRotation(deps),
    deleteRotation(deps),
    listRotations(deps),
    runRotation(deps),
    takeBackRotation(deps),
    getState(deps),
  ];
}

function putRotation({ hooks, random, order }: RotationDeps): Operation {
  return defineOperation({
    name: 'kv.putRotation',
    summary:
      'Sets the rotation of a secret. Because the hook sees the secret, this also needs `read` and `update` on it',
    pathTemplate: ROTATION,
    capability: 'create-or-update',
    engine: 'kv',
    exists: (storage, mount, { path }) => rotations.read({ storage, mount }, path) !== undefined,
    setting: {
      listedBy: 'kv.listRotations',
      transient: ['resume'],
      defaults: ({ hookFields = [] }) =>
        [hookFields].flat().length > 0 ? {} : { fields: ['password'] },
      // The key only signs, and the writer must be able to read the secret that the hook gets.
      credentials: { fields: ['hookKey'], boundTo: {} },
      refersTo: { passwordPolicy: 'policy.putPassword' },
    },
    request: {
      ...location,
      ...changeOf(rotationFields),
      hookKey: {
        type: 'string',
        max: 128,
        sensitive: true,
        about: `Signing key for the hook: "${KEY_PREFIX}" and base64; generated if absent`,
      },
      resume: resumeField,
    },
    response: {
      revision,
      hookKey: {
        type: 'string',
        sensitive: true,
        httpUnset: 'left-out',
        about: 'The key that the vault has created; shown only once',
      },
    },
    run: {
      kind: 'write',
      async handle(c, request) {
        const { path, hookKey } = request;
        c.secrets.require({ mount: c.mount, path }, { as: 'put' });
        c.secrets.read({ mount: c.mount, path }, 'read');
        const before = rotations.read(c, path);
        const merged = changedFields(rotationFields, request, beforeNewPlan(before, request));
        const usesDefaultField = merged.fields.length === 0 && merged.hookFields.length === 0;
        const settings = usesDefaultField ? { ...merged, fields: ['password'] } : merged;
        await checkSettings(settings);
        hooks.requireProgram(settings.hookProgram);
        if (hookKey !== '') checkKey(hookKey);
        // Generates a password as a test, so that a missing policy is reported now and not when the secret has to
        // change.
        newPassword(c, settings.passwordPolicy, defaultPasswordPolicy(settings.length));
        const secret = new Secret(c.storage, c.mount, path);
        const content = secret.readable(secret.record(), c.nowMs);
        if (content === undefined) throw secretNotFound();
        const { resolution } = resolveContent(c, path, content);
        requireUnlinked(resolution, [...settings.fields, ...settings.hookFields]);
        if (hasCanary(settings)) requireTwoVersions(c, path);
        const own = { mount: c.mount, name: path };
        const isOrdered = request.after !== undefined;
        await putAfter(order, c, own, request.after?.items);
        const isKeyNeeded = settings.hookUrl !== '';
        const known = hookKey || before?.hookKey || '';
        const isGenerated = isKeyNeeded && known === '';
        const generatedKey = isGenerated ? newKey(random.bytes(KEY_BYTES)) : '';
        const key = isKeyNeeded ? known || generatedKey : '';
        rotations.write(c, path, {
          ...settings,
          after: isOrdered ? [] : settings.after,
          hookKey: key,
          namespacePath: c.namespace.path,
          ...setUpAfter(
            c.caller,
            before?.hookUrl === settings.hookUrl ? before : undefined,
            request,
          ),
          ...(before?.asked === undefined ? {} : { asked: before.asked }),
        });
        const state = states.read(c, path) ?? never;
        const dueAtMs = await plannedAfter(settings, state.rotatedAtMs || c.nowMs, c.nowMs);
        // The new settings may fix a change that has failed, so it is retried now.
        const isBegun = state.next !== undefined || state.canary !== undefined;
        const wakeAtMs = isBegun ? 1 : firstOf(dueAtMs, state.former?.untilMs);
        states.write(c, path, { ...state, dueAtMs }, wakeAtMs);
        return { hookKey: generatedKey };
      },
    },
  });
}

/** Requires a secret with a canary to retain two versions, because most consumers read the previous one. */
function requireTwoVersions({ storage, mount }: WriteContext, path: string): void {
  const own = new Secret(storage, mount, path).requireRecord();
  if (settingsInForce(own, readConfig(storage, mount)).maxVersions < 2)
    throw refused('canary needs two versions of the secret: max_versions is 1');
}

function newKey(bytes: Uint8Array): string {
  return KEY_PREFIX + Buffer.from(bytes).toString('base64');
}

const getRotation = ({ order }: RotationDeps): Operation =>
  defineOperation({
    name: 'kv.getRotation',
    summary: 'Shows the rotation of a secret',
    pathTemplate: ROTATION,
    capability: 'read',
    engine: 'kv',
    request: location,
    response: {
      revision,
      ...rotationFields,
      paused: {
        type: 'bool',
        httpUnset: 'left-out',
        about: 'Whether an offboarding has paused its hook',
      },
    },
    run: {
      kind: 'read',
      async handle(c, { path }) {
        const found = rotations.read(c, path);
        if (found === undefined) throw rotationNotFound();
        const {
          hookKey: _,
          namespacePath: __,
          asked: ___,
          setUpBy: ____,
          isPaused,
          ...settings
        } = found;
        const after = await namedAfter(order, c.storage, { mount: c.mount, name: path });
        return { ...settings, after: after.map(({ name }) => name), paused: isPaused === true };
      },
    },
  });

const deleteRotation = ({ order }: RotationDeps): Operation =>
  defineOperation({
    name: 'kv.deleteRotation',
    summary: 'Removes the rotation of a secret',
    pathTemplate: ROTATION,
    capability: 'delete',
    engine: 'kv',
    request: {
      ...location,
      force: {
        type: 'bool',
        about:
          'Remove it even while two values may work, one of which then stays valid. A value that nobody has read yet is stored as the previous version',
      },
      ...steeringFields,
    },
    response: { revision, warnings: warningsField },
    run: {
      kind: 'write',
      async handle(c, { path, force }) {
        const state = states.read(c, path);
        const isUnderWay = (state?.next ?? state?.canary ?? state?.former) !== undefined;
        if (isUnderWay && !force)
          throw new StrongroomError(
            'kv.rotation-under-way',
            'Cannot delete the rotation: two values of the secret may still be valid; wait until one is retired, or use force and retire it yourself',
          );
        markChanging(c.storage, { mount: c.mount, path }, false);
        if (state?.canary !== undefined) refreshLinking(c, path);
        const warnings = await followerWarnings(order, c, { mount: c.mount, name: path });
        forgetRotation(order, c.storage, { mount: c.mount, path });
        if (state?.next !== undefined) storePendingValue(c, path, state);
        return { warnings };
      },
    },
  });

/**
 * Stores the pending value of an interrupted rotation as the secret's previous version, because it is unknown which
 * value works and only the vault has the new one.
 */
function storePendingValue(c: WriteContext, path: string, { next, answered }: RotationState): void {
  const location = { mount: c.mount, path };
  const before = dataNow(c.storage, location, c.nowMs);
  if (before === undefined || next === undefined) return;
  const { id, values } = valuesOf(next);
  const hookValues = answered?.id === id ? answered.values : {};
  const { version } = publish(c.storage, location, { id, values: { ...values, ...hookValues } }, c);
  writeVersion(c, path, utf8Bytes(before), version);
}

const listRotations = (deps: RotationDeps): Operation =>
  defineOperation({
    name: 'kv.listRotations',
    summary: 'Lists the secrets in a folder that have a rotation, with its state',
    pathTemplate: ROTATION,
    capability: 'list',
    engine: 'kv',
    http: { keyedBy: 'key' },
    request: messages.listRequest,
    response: {
      revision,
      items: {
        type: {
          list: {
            message: message('KvListedRotation', {
              key: {
                type: 'string',
                sensitive: true,
                about: 'The secret; a folder ends with "/" and has no other fields',
              },
              ...stateFields,
            }),
          },
        },
        about: 'Sorted unless `anyOrder` is set',
      },
      more: moreField,
    },
    run: {
      kind: 'read',
      async handle(c, request) {
        const folder = folderSegments(request.path, 'path');
        const area = c.mount.area(kinds.rotation);
        // The right to this path is enough, but names that a rule hides from a plain list stay hidden.
        const listed = { mount: c.mount, path: request.path };
        if (c.secrets.forbids(listed, { as: 'list' })) c.secrets.require(listed, { as: 'list' });
        const page = { ...pageOf(request), ...c.secrets.list(listed) };
        const { names, more } = await c.storage.list(area, folder, page);
        const items = names.map(async (key) =>
          key.endsWith('/')
            ? { key }
            : { key, ...(await stateAt(deps, c, [...folder, key].join('/'))) },
        );
        return { items: await Promise.all(items), more };
      },
    },
  });

function takeBackRotation(deps: RotationDeps): Operation {
  return defineOperation({
    name: 'kv.takeBackRotation',
    summary:
      'Withdraws a new value that only some consumers have: all consumers get the old one again',
    pathTemplate: ROTATE,
    capability: 'delete',
    engine: 'kv',
    makesNew: true,
    request: location,
    response: { revision, ...stateFields },
    run: {
      kind: 'procedure',
      async handle(c, { path }) {
        await takeBack(deps, asDuty(c, c.mount), path);
        return await stateNow(deps, c, path);
      },
    },
  });
}

async function stateNow(deps: RotationDeps, c: ProcedureContext, path: string) {
  const read = (storage: StorageView) =>
    stateAt(deps, { ...requesterIn(c, storage), mount: c.mount }, path);
  return (await c.transact(read, { answer: (result) => result })).result;
}

function runRotation(deps: RotationDeps): Operation {
  return defineOperation({
    name: 'kv.runRotation',
    summary: 'Rotates a secret now, and responds when the rotation has finished',
    pathTemplate: ROTATE,
    capability: 'update',
    engine: 'kv',
    // Marked as `makesNew`, so that writes to the secret don't have to wait for the hook, which may be slow.
    makesNew: true,
    request: {
      ...location,
      leaked: {
        type: 'bool',
        about:
          'The value has leaked: give all consumers the new one at once, then retire the old one',
      },
    },
    response: { revision, ...stateFields },
    run: {
      kind: 'procedure',
      async handle(c, { path, leaked }) {
        const { mount } = c;
        await c.transact(async (storage) => {
          if (rotations.read({ storage, mount }, path) === undefined) throw rotationNotFound();
          if (dataNow(storage, { mount, path }, c.nowMs) === undefined) throw secretNotFound();
          // Completing a change is always allowed, and a leaked secret changes regardless of the order.
          if (!leaked && states.read({ storage, mount }, path)?.next === undefined)
            await requirePredecessorsRotated(
              deps.order,
              requesterIn(c, storage),
              { mount, name: path },
              notYet,
            );
        });
        await rotateNow(deps, asDuty(c, c.mount), path, leaked);
        return await stateNow(deps, c, path);
      },
    },
  });
}

const getState = (deps: RotationDeps): Operation =>
  defineOperation({
    name: 'kv.getRotationState',
    summary: "Shows the state of a secret's rotation, and when the next rotation is due",
    pathTemplate: ROTATE,
    capability: 'read',
    engine: 'kv',
    request: location,
    response: { revision, ...stateFields },
    run: {
      kind: 'read',
      handle(c, { path }) {
        if (rotations.read(c, path) === undefined) throw rotationNotFound();
        return stateAt(deps, c, path);
      },
    },
  });

async function stateAt(
  { order }: RotationDeps,
  c: Parameters<typeof rotationStatus>[1] & ReadsMount & { readonly mount: MountRef },
  path: string,
) {
  const status = await rotationStatus(order, c, { mount: c.mount, name: path });
  return describeState(states.read(c, path) ?? never, status);
}

function notYet(why: string): StrongroomError {
  return new StrongroomError('kv.rotation-under-way', why);
}

function rotationNotFound(): StrongroomError {
  return new StrongroomError(
    'kv.rotation-not-found',
    'Cannot find the rotation: the secret has none',
  );
}
